package identity

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	snapshotFile = "/run/lab.db"
	etcdData     = fleet.StateDir + "etcd"
)

// restoreWithEtcdutl stops the voters, and restores a snapshot on some of them by etcd's own guide.
func restoreWithEtcdutl(t *testing.T, f *fleet.Fleet, c fleet.Roles, on ...*boards.Board) {
	t.Helper()
	f.Eventually("a key is written", f.Accepts(c.Leader, "key", "saved"))
	f.Must(c.Leader, "agent", "snapshot", "save", snapshotFile)
	snapshot, err := c.Leader.ReadFile(snapshotFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range c.Voters {
		f.StopAgent(b)
	}
	var peers []string
	for _, b := range on {
		peers = append(peers, b.Hostname+"="+fleet.PeerURL(b))
	}
	for _, b := range on {
		b.WriteFile(snapshotFile, snapshot, 0o600)
		f.Must(b, "mv", etcdData, etcdData+".old")
		f.Must(b, "agent", "etcdutl", "snapshot", "restore", snapshotFile, "--data-dir", etcdData, "--name", b.Hostname,
			"--initial-cluster", strings.Join(peers, ","), "--initial-advertise-peer-urls", fleet.PeerURL(b))
	}
}

func mustNotSay(t *testing.T, said string, wrong ...string) {
	t.Helper()
	t.Log(said)
	for _, words := range wrong {
		if strings.Contains(strings.Join(strings.Fields(said), " "), words) {
			t.Errorf("the output says %q", words)
		}
	}
}

// TestStaleData_RestoredWithEtcdutl restores all voters beside a standby, and then follows the hint. One board keeps
// its owner.json, as it does if only the folder "member" is exchanged.
func TestStaleData_RestoredWithEtcdutl(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	restoreWithEtcdutl(t, f, c, c.Voters...)
	f.Must(c.Voters[2], "cp", "-p", etcdData+".old/owner.json", etcdData)
	for _, b := range c.Voters {
		f.Start(b)
	}

	f.Await("all name the way out", c.Voters, outside.Reports("clusters/restored-by-hand"),
		outside.Advises("agent yield", "agent recover --from"))
	f.Await("the standby names the voters", c.Standbys, outside.Reports("quorum/voters-restored"))
	b := c.Voters[0]
	f.AwaitAnswer(b, "claim --yes", 5, "would not start etcd", "agent recover --from FILE")
	misleading := []string{"power on that", "voters are powered on", "are back", "SD card", "agent claim"}
	for _, asked := range []*boards.Board{b, c.Standbys[0]} {
		said := f.AwaitAnswer(asked, "doctor", 1, "belongs to another", "have a problem", "agent recover --from FILE")
		mustNotSay(t, said, append(misleading, "may still be accepting", "this board's data", "reports: No quorum")...)
	}

	for _, b := range c.Voters {
		f.Must(b, "agent", "yield", "--yes")
	}
	f.AwaitOutput(b, "status", "no longer has data on any known board", "agent recover --from FILE")
	mustNotSay(t, f.AwaitAnswer(b, "doctor", 1, "agent recover --from"), misleading...)
	f.Must(b, "agent", "recover", "--yes", "--from", snapshotFile)
	f.Await("the fleet is whole", f.Boards(), outside.Settled(3, 1))
	f.MustHold(c.Voters[2], "key", "saved")
}
