package decision

import (
	"strings"
	"testing"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// storing gives the cluster a database of so many bytes, with a quota of 64 MiB.
func storing(size int64) edit {
	return func(c *scene) {
		d := bootstrap.Database{Size: size, Quota: 64 << 20}
		if c.State.Disk.Member != "" {
			c.State.Space.Database = d
			return
		}
		c.Database, c.State.Disk.State, c.State.Etcd.Proc = d, bootstrap.DiskEmpty, bootstrap.ProcStopped
	}
}

// hadPassed is a board that runs an edition which has failed since.
var hadPassed = all(wants(edition), applied, failed(edition, "s2"))

func TestBoardDeclinesAQuotaBelowTheData(t *testing.T) {
	for way, to := range map[string]edit{"forward": wants(edition), "back": hadPassed} {
		for _, self := range []string{"v1", "s1"} {
			for size, want := range map[int64]bool{0: false, 15 << 20: false, 16 << 20: true} {
				d := Decide(given(self, to, storing(size), func(c *scene) { c.Fit.Quota = 16 << 20 }))
				if got := d.Store != nil && d.Store.Declines(); got != want {
					t.Errorf("%s, with %d bytes, %s declines: %v", way, size, self, got)
				}
			}
		}
	}
}

func TestBoardTakesAQuotaBelowALooseFile(t *testing.T) {
	for _, requested := range []bool{false, true} {
		d := Decide(given("v1", wants(edition), storing(40<<20), func(c *scene) {
			c.Fit.Quota, c.State.Space.InUse, c.State.Want.SpaceByOrder = 16<<20, 5<<20, requested
		}))
		if declines := d.Store != nil && d.Store.Declines(); declines != requested {
			t.Errorf("space only on request %v: declines %v", requested, declines)
		}
	}
}

func TestVoterThatFailsKeepsAQuotaThatTheDataNeeds(t *testing.T) {
	widened := rollout.Overlay{Edition: rollout.Edition{Text: "etcd.quota: 64MiB"}}
	goesBack := all(holds(rollout.Back, edition), func(c *scene) { c.Fit.Former, c.Fit.Widened = 16<<20, widened })
	for _, tt := range []struct {
		name  string
		edit  edit
		keeps bool
	}{
		{"the data has outgrown the former one", storing(24 << 20), true},
		{"the data fits", storing(15 << 20), false},
		{"the quota may be what has broken its member", all(storing(24<<20), noQuorum), false},
		{"writes are refused already", all(storing(24<<20), full), false},
	} {
		d := Decide(given("v1", goesBack, tt.edit))
		if got := d.Store != nil && d.Store.Applied == widened; got != tt.keeps {
			t.Errorf("%s: it keeps the quota: %v", tt.name, got)
		}
	}
}

func TestVoterThatIsCutOffKeepsAQuotaThatTheDataMayNeed(t *testing.T) {
	widened := rollout.Overlay{Edition: rollout.Edition{Text: "etcd.quota: 64MiB"}}
	cutOff := all(holds(rollout.Checking, edition), noQuorum, off("v2", "v3"), storing(1<<20), after(gate.Timeout),
		func(c *scene) { c.Fit.Former, c.Fit.Widened, c.Settings = 16<<20, widened, "same" })
	for _, tt := range []struct {
		name  string
		edit  edit
		keeps bool
	}{
		{"all other voters have it", all(), true},
		{"they have the former one", func(c *scene) { c.Settings = "new" }, false},
		{"its etcd does not run", func(c *scene) { c.State.Etcd.Proc = bootstrap.ProcStopped }, false},
		{"its etcd has not opened the database", func(c *scene) { c.State.Space.Quota = 0 }, false},
		{"its etcd has crashed", func(c *scene) { c.EtcdCrashes = 1 }, false},
		{"it is the only voter", members(1), false},
		{"the quota was not raised", func(c *scene) { c.Fit.Former = 0 }, false},
	} {
		r := Decide(given("v1", cutOff, tt.edit)).Store
		if got := r.Applied == widened; got != tt.keeps || r.Trial.Phase != rollout.Back {
			t.Errorf("%s: it keeps the quota: %v, in phase %s", tt.name, got, r.Trial.Phase)
		}
	}
}

func TestBoardSaysWhyItDoesNotGoBack(t *testing.T) {
	f := given("v1", hadPassed, storing(24<<20), func(c *scene) { c.Fit.Quota = 16 << 20 })
	f.Record = *Decide(f).Store
	all := f.Warnings(f.Progress(Decide(f)))
	if text := all[len(all)-1].Text(); !strings.Contains(text, "keeps settings revision 1") ||
		!strings.Contains(text, "16 MiB") || strings.Contains(text, "failed") {
		t.Errorf("the warning is %q", text)
	}
}

func TestNoSeatWithAnOutgrownQuota(t *testing.T) {
	runsWith := func(mib int64) edit { return func(c *scene) { c.Fit.Running = mib << 20 } }
	offered := func(c *scene) { c.State.Row = bootstrap.JoinSeated }
	for _, tt := range []struct {
		name     string
		edit     edit
		declines bool
	}{
		{"the data fits", all(storing(15<<20), runsWith(16)), false},
		{"the data has outgrown it", all(storing(24<<20), runsWith(16)), true},
		{"the size is unknown", all(storing(0), runsWith(16)), false},
		{"the members have no more", all(storing(64<<20), runsWith(64)), false},
		{"writes are refused already", all(storing(24<<20), runsWith(16), full), false},
		{"a seat does not force the way back", all(hadPassed, storing(24<<20), runsWith(64), func(c *scene) {
			c.Fit.Quota, c.Record.Declined = 16<<20, rollout.Declined{Change: rollout.Edition{}.Change(), Round: requested.Round}
		}), false},
	} {
		f := given("s1", tt.edit, offered)
		f.Fit.Finished = f.Record.Journal.Finished().Change().ID
		if u := f.Unready(); u.Declines != tt.declines || (u.Why != "") != tt.declines ||
			(u.Remedy.Cause == problem.AwaitsQuota.Code) != tt.declines {
			t.Errorf("%s: %+v", tt.name, u)
		}
		if d := Decide(f); d.Store != nil {
			t.Errorf("%s: the board stores %+v", tt.name, d.Store)
		}
	}
}
