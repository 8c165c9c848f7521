package releases

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testbuild"
)

const (
	// releases has a directory for each release, with the cards of three boards and fleet.json.
	releases = "../../../releases"
	// appsDir has the certificates of the applications "valid" and "revoked" on the first board.
	appsDir = "/var/lib/apps/"
)

// storedFleet is fleet.json: what a release itself said of its fleet just before the power was cut.
type storedFleet struct {
	Cluster, Token, InitialCluster string
	Generation                     uint64
	Members                        []string
	Keys                           []storedKey
	Boards                         []storedBoard
	Extras                         *storedExtras    // nil for the first release, which had none of them
	Rollouts                       []storedRollouts `json:",omitempty"` // by board; from 263c44d on
	Host                           *storedHost      `json:",omitempty"` // from 0.2.0 on
}

type storedKey struct {
	Key     []byte `json:"key"`
	Value   []byte `json:"value"`
	Created int64  `json:"create_revision"`
	Changed int64  `json:"mod_revision"`
	Version int64  `json:"version"`
	Lease   int64  `json:"lease"`
}

type storedBoard struct {
	ID, Life string
	Archive  []string // checksum and path of every file
}

type storedExtras struct {
	Secret       string // its name, after a rotation
	BoardKeys    []string
	Snapshots    []storedSnapshot // of the first board
	Access       storedAccess
	Certificates []storedCertificate
	Events       []storedEvent // of the first board
}

type storedAccess struct {
	On    bool
	Users []struct {
		Name   string
		Grants []struct {
			Prefix      string
			Read, Write bool
		}
	}
}

type storedCertificate struct {
	Name, Serial string
	Revoked      bool
}

type storedSnapshot struct {
	Name, Cluster, SHA256 string
	Revision              int64
}

type storedEvent struct {
	Number uint64
	Text   string
}

// TestReleasedDataOpens starts today's agent on the cards that each release left behind.
func TestReleasedDataOpens(t *testing.T) {
	t.Parallel()
	entries, err := os.ReadDir(releases)
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !e.IsDir() })
	if err != nil || len(entries) == 0 {
		t.Fatalf("no releases in %s: %v", releases, err)
	}
	for _, release := range entries {
		t.Run(release.Name(), func(t *testing.T) {
			read := func(name string) []byte {
				data, err := os.ReadFile(filepath.Join(releases, release.Name(), name))
				if err != nil {
					t.Fatal(err)
				}
				return data
			}
			var want storedFleet
			if err := json.Unmarshal(read("fleet.json"), &want); err != nil {
				t.Fatal(err)
			}
			f := fleet.New(t, len(want.Boards))
			for _, b := range f.Boards() {
				b.WriteFile("/run/card.tar.gz", read(b.Hostname+".tar.gz"), 0o600)
				f.Must(b, "tar", "-xzf", "/run/card.tar.gz", "-C", "/")
				// The lab's disks may lie in memory, and the first release did not have this key.
				f.Must(b, "sh", "-c", `grep -q ^accept_data_loss "$0" || echo "accept_data_loss: true" >> "$0"`,
					"/etc/muster/profile.yaml")
			}
			f.Must(f.Board(1), "sh", "-c", fleet.FakeSensors)
			for _, b := range f.Boards() {
				b.Start("run")
			}
			got := readStored(f, want.Extras != nil)
			if want.Rollouts != nil {
				got.Rollouts = readRollouts(f)
			}
			if want.Host != nil {
				got.Host = readHost(f)
			}
			if x := got.Extras; x != nil {
				// Today's agent adds events, and may add snapshots.
				x.Events = x.Events[:min(len(x.Events), len(want.Extras.Events))]
				x.Snapshots = x.Snapshots[max(len(x.Snapshots)-len(want.Extras.Snapshots), 0):]
			}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("today's agent finds\n%s\nthe release had\n%s", got, want)
			}
			for _, b := range f.Boards() {
				mustHaveReadAll(f, b)
				for _, entry := range fleet.Archived(b) {
					f.Must(b, "agent", "salvage", entry)
				}
			}
			f.Etcdctl(f.Board(1), "put", "written", "today")
			f.MustNeverHaveHeld(f.Boards()...)
			f.SameData(f.Board(1))
		})
	}
}

// mustHaveReadAll fails if an agent of the board gave up on a file or a message. It would go on without most of them.
func mustHaveReadAll(f *fleet.Fleet, b *boards.Board) {
	f.T.Helper()
	gaveUp := regexp.MustCompile(`.*(damaged|cannot be read|unreadable|cannot read|could not decode|` +
		`could not read \S+\.json|will fetch|ignoring the saved list).*`)
	if found := gaveUp.FindString(b.Log()); found != "" {
		f.T.Errorf("board %d: %s", b.Index, found)
	}
}

// TestRecordRelease lets the agent of a release build a fleet with a past, and saves its cards. See `make record-release`.
func TestRecordRelease(t *testing.T) {
	release := os.Getenv("MUSTER_RECORD")
	if release == "" {
		t.Skip("run by make record-release")
	}
	program, err := os.ReadFile(testbuild.Before(t))
	if err != nil {
		t.Fatal(err)
	}
	agent, path := releasedAgent{release, program}, filepath.Join(t.TempDir(), "agent")
	agent.write(t, path, 1)
	f, _, reinstall := fleet.NewBetween(t, path, 3)
	first := f.Board(1)
	profile := f.NewProfile("--cluster", "lab", "--boards", "3")
	f.Must(first, "agent", "owner", "new", "--key", "/tmp/owner.key", "--no-passphrase")
	profile = fmt.Appendf(regexp.MustCompile(`(?m)^rollout:$`).ReplaceAll(profile, nil),
		"rollout: {healthy_for: 1s}\nowner_keys:\n- %s\n", f.Must(first, "sh", "-c", "tail -n 1 /tmp/owner*.pub"))
	f.Must(first, "sh", "-c", fleet.FakeSensors+" && "+fleet.VoltageDip)
	f.Join(profile, f.Boards()...)
	f.Await("founded", f.Boards(), outside.Settled(3, 0))
	for _, key := range []string{"app/a", "app/b", "app/a", "gone", "other/ü"} {
		f.Etcdctl(first, "put", key, "value of "+key)
	}
	f.Etcdctl(first, "del", "gone")
	lease := strings.Fields(f.Etcdctl(first, "lease", "grant", "86400"))[1]
	f.Etcdctl(first, "put", "--lease", lease, "leased", "for a day")
	before := f.RemoveMember(f.Board(3), false)
	f.AwaitMembers("back as a new member", first, fleet.VotersAre(3), fleet.NewMember(f.Board(3), before))
	f.Await("its old data is in the archive", f.Boards(), outside.Settled(3, 0))
	f.MustHaveArchived(f.Board(3), 0, "removed")

	recordRollouts(f, agent, func(n int) {
		agent.write(t, path, n)
		reinstall()
	})
	f.ChangeSecret(first, "rotate", "--yes")
	f.ChangeSecret(first, "rotate", "--finish", "--yes")
	f.Await("the secret is changed", f.Boards(), outside.Settled(3, 0), outside.SecretIs("settled"))
	f.Must(first, "agent", "access", "on")
	for _, name := range []string{"valid", "revoked"} {
		f.Must(first, "agent", "cert", "issue", name, "--role", "app/:rw", "--out", appsDir+name)
	}
	f.Must(first, "agent", "cert", "revoke", "revoked")
	f.Must(first, "agent", "snapshot", "save")
	stored := readStored(f, true)
	stored.Rollouts = readRollouts(f)
	f.Must(first, "agent", "hostname", first.Hostname)
	stored.Host = readHost(f)
	f.Eventually("the events are on the disk", func(context.Context) error {
		text, err := first.ReadFile(fleet.StateDir + "events.jsonl")
		if n := strings.Count(string(text), "\n"); err != nil || n < len(stored.Extras.Events) {
			return fmt.Errorf("%d lines, %v", n, err)
		}
		return nil
	})
	write := func(name, data string) {
		if err := os.WriteFile(filepath.Join(releases, release, name), []byte(data), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, b := range f.Boards() {
		b.PowerCut()
	}
	for _, b := range f.Boards() {
		b.PowerOn()
		// etcd fills its logs with 64 MB of zeros in advance. The probation's program is a copy of the agent.
		write(b.Hostname+".tar.gz", f.Must(b, "sh", "-c", "cd / && tar -cz --sparse --hole-detection=raw "+
			"--exclude=var/lib/dpkg --exclude=var/lib/muster-upgrade/probation etc/machine-id etc/muster var/lib/*"))
	}
	write("fleet.json", stored.String())
}

// readStored waits until the fleet runs, and asks it for all that its cards hold.
func readStored(f *fleet.Fleet, extras bool) storedFleet {
	f.T.Helper()
	first := f.Board(1)
	views := f.Await("the fleet runs", f.Boards(), outside.Settled(3, len(f.Boards())-3))
	c := views[0].Cluster
	s := storedFleet{Cluster: *c.ID, Token: *c.Token, InitialCluster: *c.InitialCluster, Generation: *c.Generation}
	for _, m := range f.Members(first).Members {
		s.Members = append(s.Members, fmt.Sprintf("%x %s %v", m.ID, m.Name, m.PeerURLs))
	}
	slices.Sort(s.Members)
	for _, prefix := range []string{"app/", "gone", "leased", "other/"} {
		s.Keys = append(s.Keys, agentJSON[struct{ Kvs []storedKey }](f, "etcdctl", "get", "--prefix", prefix,
			"-w", "json").Kvs...)
	}
	for i, b := range f.Boards() {
		sums := f.Must(b, "sh", "-c", `cd "$0" && find . -path './archive/*' -type f -exec cksum {} + | sort -k 3`,
			fleet.StateDir)
		s.Boards = append(s.Boards, storedBoard{views[i].Board.ID, views[i].Board.Life,
			slices.Collect(strings.Lines(sums))})
	}
	if !extras {
		return s
	}
	x := &storedExtras{Secret: views[0].Fleet.Secret.Name,
		Access:       agentJSON[storedAccess](f, "access", "list", "-o", "json"),
		Certificates: agentJSON[[]storedCertificate](f, "cert", "list", "-o", "json"),
		Snapshots:    agentJSON[struct{ Here []storedSnapshot }](f, "snapshot", "list", "-o", "json").Here,
		Events:       agentJSON[[]storedEvent](f, "events", "-o", "json")}
	for _, snapshot := range x.Snapshots {
		f.Must(first, "agent", "snapshot", "verify", snapshot.Name)
	}
	for _, b := range f.Boards() {
		x.BoardKeys = append(x.BoardKeys, strings.TrimSpace(f.Must(b, "grep", `"seed"`, fleet.StateDir+"keys.json")))
		for name, accepted := range map[string]bool{"valid": true, "revoked": false} {
			if err := connectAs(f, name, b); (err == nil) != accepted {
				f.T.Errorf("board %d answers the %s certificate with: %v", b.Index, name, err)
			}
		}
	}
	s.Extras = x
	return s
}

// connectAs asks a board's member for its version with the certificate of an application.
func connectAs(f *fleet.Fleet, application string, b *boards.Board) error {
	dir := appsDir + application + "/"
	identity, err := fleet.TLSFrom(f.Board(1), dir+"ca.pem", dir+"cert.pem", dir+"key.pem")
	if err != nil {
		f.T.Fatal(err)
	}
	// Without gRPC, which would retry a refused connection until its time is up.
	client := http.Client{Timeout: fleet.CallLimit, Transport: &http.Transport{TLSClientConfig: identity,
		DisableKeepAlives: true, DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return f.Dial(net.Dialer{Timeout: fleet.CallLimit}, network, address)
		}}}
	resp, err := client.Get(fleet.ClientURLs([]*boards.Board{b})[0] + "/version")
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// agentJSON runs the agent on the first board and decodes what it prints.
func agentJSON[T any](f *fleet.Fleet, args ...string) (v T) {
	f.T.Helper()
	if err := json.Unmarshal([]byte(f.Must(f.Board(1), "agent", args...)), &v); err != nil {
		f.T.Fatalf("agent %s: %v", strings.Join(args, " "), err)
	}
	return v
}

func (s storedFleet) String() string {
	text, _ := json.MarshalIndent(s, "", "\t") // these types always encode
	return string(text) + "\n"
}
