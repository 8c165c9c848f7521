package adoption

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestAdopt_GrownByLearners: etcd up to 3.5.19 leaves a promoted member a learner in its database. The log also has a
// learner that the server rejected, and one that was removed. With few entries between snapshots the member list comes
// from a snapshot file, otherwise from the log alone.
func TestAdopt_GrownByLearners(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	for name, flags := range map[string]string{"log": "", "snapshot file": "--snapshot-count 7"} {
		t.Run(name, func(t *testing.T) {
			h := newHandMade(t, "3.5.2")
			first := h.all[0]
			h.install(first, h.all[:1], flags)
			h.ctl(first, "put", "early", "1")
			addLearner := func(name, url string) (id string) {
				return strings.Fields(h.ctl(first, "member", "add", name, "--learner", "--peer-urls", url))[1]
			}
			h.ctl(first, "member", "remove", addLearner("typo", "http://"+first.Address()+":1"))
			for i, b := range h.all[1:] {
				id := addLearner(fmt.Sprint("machine-", b.Index), plainURL(b, 2380))
				h.begin(first, fmt.Sprintf("etcdctl --endpoints %s member add second --learner --peer-urls http://%s:2",
					plainURL(first, 2379), first.Address())).ends(1)
				h.install(b, h.all[:i+2], flags+" --initial-cluster-state existing")
				h.ctl(first, "member", "promote", id)
			}
			h.serves(h.all...)
			w := writeByHand(h.Fleet, h.all)
			h.adoptAll()
			h.adopted()
			w.Stop()
			h.MustHold(h.all[2], "early", "1")
		})
	}
}

// TestAdopt_RestoredFromASnapshot: etcdctl 3.4 leaves the members of the former cluster in the database. etcd 3.4 also
// moves its database's index only with a write, so the v2 requests of the last starts lie beyond it.
func TestAdopt_RestoredFromASnapshot(t *testing.T) {
	testtier.Extended(t)
	etcdctl := stockProgram(t, "etcdctl-3.4")
	h := newHandMade(t, "3.4").found("")
	h.ctl(h.all[0], "put", "early", "1")
	h.serves(h.all...)
	h.ctl(h.all[0], "snapshot", "save", home+"/old.db")
	snapshot, err := h.all[0].ReadFile(home + "/old.db")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range h.all {
		b.PowerCut()
	}
	for _, b := range h.all {
		b.PowerOn()
		b.WriteFile(home+"/old.db", snapshot, 0o600)
		b.WriteFile(home+"/etcdctl", etcdctl, 0o755)
		h.Must(b, "sh", "-c", "cd "+home+" && rm -r data.etcd && ./etcdctl snapshot restore old.db "+
			"--initial-cluster-token restored "+identity(b, h.all))
	}
	h.runScript(h.all...)
	h.serves(h.all...)
	h.ctl(h.all[0], "lease", "grant", "3600")
	h.restartOldServer(h.all[1])
	h.adoptAll()
	h.adopted()
	h.MustHold(h.all[1], "early", "1")
	if leases := h.Etcdctl(h.all[2], "lease", "list"); strings.HasPrefix(leases, "found 0") {
		t.Errorf("the lease is gone: %s", leases)
	}
}

func (h *handMade) restartOldServer(b *boards.Board) {
	h.T.Helper()
	b.PowerCut()
	h.runScript(b)
	h.serves(h.all...)
}

// TestAdopt_NeverWritten: the database of such a cluster with etcd 3.4 has no index at all. One member keeps its log
// elsewhere, and one has its data directory on a mount point.
func TestAdopt_NeverWritten(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.4")
	h.all[1].PowerOn()
	h.Must(h.all[1], "sh", "-c", "cd "+home+" && mkdir -m 700 disk data.etcd && mount --bind disk data.etcd")
	h.install(h.all[0], h.all, "--wal-dir logs")
	h.install(h.all[1], h.all, "")
	h.install(h.all[2], h.all, "")
	h.serves(h.all...)
	h.adoptAll()
	h.adopted()
}

// TestAdopt_StoppedMembers: all servers were killed under load, and each board is adopted by its data directory.
func TestAdopt_StoppedMembers(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.5.35").found("")
	w := writeByHand(h.Fleet, h.all)
	for _, b := range h.all {
		b.PowerCut()
	}
	for _, b := range h.all {
		b.PowerOn()
		h.begin(b, adoptCommand+" --data-dir "+home+"/data.etcd").ends(0)
		h.Start(b)
	}
	h.adopted()
	w.Stop()
}

// TestAdopt_ConfigurationFileOf34: the built-in etcd rejects "logger: capnslog". The server does not listen on
// 127.0.0.1, and the guide's snapshot works all the same.
func TestAdopt_ConfigurationFileOf34(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.4")
	h.all, h.profile.Boards, h.profile.Voters = h.all[:1], 1, 1
	b := h.all[0]
	b.WriteFile(fleet.ProfilePath, h.profile.YAML(), 0o600)
	b.WriteFile(home+"/etcd.yaml", fmt.Appendf(nil, "name: pi1\ndata-dir: %s/data\nlisten-peer-urls: %[2]s\n"+
		"listen-client-urls: %[3]s\ninitial-advertise-peer-urls: %[2]s\nadvertise-client-urls: %[3]s\n"+
		"initial-cluster: pi1=%[2]s\nlogger: capnslog\n", home, plainURL(b, 2380), plainURL(b, 2379)), 0o644)
	b.StartCommand(home+"/etcd", "--config-file", home+"/etcd.yaml")
	h.ctl(b, "put", "early", "1")
	h.begin(b, "agent adopt --profile "+fleet.ProfilePath+" --check").ends(0, "This member can be adopted")
	h.begin(b, "agent adopt --profile "+fleet.ProfilePath+" --check --snapshot "+home+"/old.db").
		ends(0, "This member can be adopted", "note: the old server keeps more history")
	saved := h.Must(b, "sha256sum", home+"/old.db")
	h.ctl(b, "put", "later", "2")
	h.begin(b, "agent adopt --profile "+fleet.ProfilePath+" --check --snapshot "+home+"/old.db").ends(2, "already exists")
	if now := h.Must(b, "sha256sum", home+"/old.db"); now != saved {
		t.Error("the earlier snapshot was overwritten")
	}
	h.Must(b, "agent", "snapshot", "verify", home+"/old.db")
	h.adoptAll()
	h.Eventually("it takes writes", h.Accepts(b, "adopted", "yes"))
	h.MustHold(b, "early", "1")
}

// TestAdopt_CardsFromOneImage: the agent ran once on the card that the others were copied from. The adopted data is
// each board's own all the same, and must not count as a clone's.
func TestAdopt_CardsFromOneImage(t *testing.T) {
	testtier.Extended(t)
	h := newHandMade(t, "3.5.35")
	first := h.all[0]
	first.Start("run")
	h.Await("the agent is idle", h.all[:1], outside.InState("idle/no-profile"))
	h.StopAgent(first)
	record, err := first.ReadFile(fleet.StateDir + "board.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range h.all[1:] {
		b.WriteFile(fleet.StateDir+"board.json", record, 0o600)
	}
	h.found("").adoptAll()
	h.adopted()
}
