package integration

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// mustOutlastACut cuts the power, and wants the files below dir as they were. No program runs afterwards.
func mustOutlastACut(f *fleet.Fleet, b *boards.Board, dir string) {
	f.T.Helper()
	const list = `find "$0" -printf '%p %U:%G %m\n' | sort; find "$0" -type f -exec cksum {} + | sort`
	before := f.Must(b, "sh", "-c", list, dir)
	b.PowerCut()
	b.PowerOn()
	if after := f.Must(b, "sh", "-c", list, dir); after != before {
		f.T.Errorf("before the power cut:\n%s\nafter it:\n%s", before, after)
	}
}

// The state directory has a disk of its own, so that its syncs save nothing on the medium.
func TestCut_AfterACopyToTheMedium(t *testing.T) {
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerCut()
	b.GiveCard()
	b.GiveDisk(512)
	b.PowerOn()
	const medium = "/var/lib/stick"
	f.Must(b, "mkdir", medium)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: medium})
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	f.Must(b, "agent", "snapshot", "save")
	mustOutlastACut(f, b, medium)
	f.Must(b, "sh", "-c", "gzip --test "+medium+"/"+b.Hostname+"/*-2.db.gz")
}

func TestCut_AfterTheProxyHasKeptItsState(t *testing.T) {
	f := fleet.New(t, 2)
	f.Board(2).PowerCut()
	f.Board(2).GiveCard()
	f.Board(2).PowerOn()
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, f.Board(1))
	h := newProxyHost(f, c.Leader)
	h.start("--state-dir", "/var/lib/proxy/state")
	f.Eventually("the proxy has kept the voter", func(ctx context.Context) error {
		if kept, _, _ := h.Exec(ctx, "sh", "-c", "cat /var/lib/proxy/state/*.json"); !strings.Contains(kept, c.Leader.Address()) {
			return fmt.Errorf("it has kept %q", kept)
		}
		return nil
	})
	h.stop()
	mustOutlastACut(f, h.Board, "/var/lib/proxy")
}

// The only voter has no other board to get its keys from.
func TestCut_AroundADefragmentation(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerCut()
	b.GiveCard()
	b.PowerOn()
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	client, value := localClient(f, b), strings.Repeat("x", largeValue)
	const keys, data = 40, "/var/lib/muster/etcd"
	for n := range keys {
		if _, err := client.Put(t.Context(), distinctKey(n), value); err != nil {
			t.Fatal(err)
		}
	}
	const online, offline = "agent etcdctl defrag --command-timeout 1m", "agent etcdutl defrag --data-dir " + data
	const copying = " >/dev/null 2>&1 & until set -- " + data + `/member/snap/db.tmp.*; [ -e "$1" ]; do kill -0 $! || exit; done`
	for _, script := range []string{online + copying, online, offline + copying, offline} {
		f.Etcdctl(b, "put", "last", script)
		if strings.HasPrefix(script, offline) {
			f.StopAgent(b)
		}
		f.Must(b, "bash", "-c", script)
		b.PowerCut()
		b.PowerOn()
		f.Start(b)
		f.Await("back after "+script, f.Boards(), outside.Settled(1, 0))
		f.MustHold(b, "last", script)
		f.MustHold(b, distinctKey(0), value)
		f.MustHold(b, distinctKey(keys-1), value)
	}
	f.MustKeep(0, b)
}
