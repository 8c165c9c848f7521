package identity

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
)

// TestStaleData_RestoredWithEtcdutl restores all voters by etcd's own guide, and then follows the hint. One board keeps
// its owner.json, as it does if only the folder "member" is exchanged.
func TestStaleData_RestoredWithEtcdutl(t *testing.T) {
	const file, data = "/run/lab.db", fleet.StateDir + "etcd"
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Eventually("a key is written", f.Accepts(c.Leader, "key", "saved"))
	f.Must(c.Leader, "agent", "snapshot", "save", file)
	snapshot, err := c.Leader.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var peers []string
	for _, b := range f.Boards() {
		f.StopAgent(b)
		peers = append(peers, b.Hostname+"="+fleet.PeerURL(b))
	}
	for _, b := range f.Boards() {
		b.WriteFile(file, snapshot, 0o600)
		f.Must(b, "mv", data, data+".old")
		f.Must(b, "agent", "etcdutl", "snapshot", "restore", file, "--data-dir", data, "--name", b.Hostname,
			"--initial-cluster", strings.Join(peers, ","), "--initial-advertise-peer-urls", fleet.PeerURL(b))
	}
	f.Must(f.Board(3), "cp", "-p", data+".old/owner.json", data)
	for _, b := range f.Boards() {
		f.Start(b)
	}

	f.Await("all name the way out", f.Boards(), outside.Reports("clusters/restored-by-hand"),
		outside.Advises("agent yield", "agent recover --from"))
	b := f.Board(1)
	f.AwaitAnswer(b, "claim --yes", 5, "would not start etcd", "agent recover --from FILE")
	mustNotMislead := func(want string) {
		t.Helper()
		said := f.AwaitAnswer(b, "doctor", 1, want)
		t.Log(said)
		for _, wrong := range []string{"power on that", "voters are powered on", "are back", "SD card", "agent claim"} {
			if strings.Contains(said, wrong) {
				t.Errorf("doctor says %q", wrong)
			}
		}
	}
	mustNotMislead("agent recover --from FILE")

	for _, b := range f.Boards() {
		f.Must(b, "agent", "yield", "--yes")
	}
	f.AwaitOutput(b, "status", "no longer has data on any known board")
	mustNotMislead("agent recover --from")
	f.Must(b, "agent", "recover", "--yes", "--from", file)
	f.Await("the fleet is whole", f.Boards(), outside.Settled(3, 0))
	f.MustHold(f.Board(3), "key", "saved")
}
