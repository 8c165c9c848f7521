package bootstrap

import (
	"slices"
	"testing"
	"time"
)

// minors gives board a and its peers b, c and d these minor versions of etcd.
func minors(s *State, a, b, c, d int) {
	s.Self.Etcd, s.peer("b").Etcd, s.peer("c").Etcd, s.peer("d").Etcd = a, b, c, d
}

// emptyBeside is board d, standing by beside the voters b and c.
func emptyBeside() State {
	s := empty()
	s.Self.ID, s.Self.Life, s.Self.PeerURL = "d", "d1", "https://10.0.0.4:2380"
	s.Plan, s.Cluster, s.Peers = plan(), list("a", "b", "c"), voter().Peers[:2]
	return s
}

func etcdVersionRows() []row {
	wrote := func(version string, own int, more ...func(*State)) func(*State) {
		return func(s *State) {
			s.Disk.Etcd, s.Self.Etcd, s.Cluster = version, own, list("a", "b", "c")
			for _, edit := range more {
				edit(s)
			}
		}
	}
	beside := func(own, b, c int) func(*State) {
		return func(s *State) { s.Self.Etcd, s.peer("b").Etcd, s.peer("c").Etcd = own, b, c }
	}
	unlisted := func(s *State) { s.Cluster.Members = s.Cluster.Members[1:] }
	return []row{
		{"etcd-version a downgrade", stopped, wrote("3.8.0", 7), Hold,
			"etcd 3.8, and this version of Muster has etcd 3.7"},
		{"etcd-version another major version", stopped, wrote("4.0.0", 7), Hold, "a downgrade is not possible"},
		{"etcd-version newer data looks damaged", stopped, wrote("3.8.0", 7, func(s *State) {
			s.Disk.State, s.Disk.Why = DiskDamaged, "unknown record"
		}), Hold, "a downgrade is not possible"},
		{"etcd-version only the log has the newer version", stopped, wrote("3.7.0", 7, func(s *State) {
			s.Etcd.Fault = FaultDowngrade
		}), Hold, "moved on to a newer etcd"},
		{"etcd-version the seat is lost meanwhile", stopped, wrote("3.8.0", 7, unlisted), Hold, "downgrade"},
		{"etcd-version a skipped version", stopped, wrote("3.7.0", 9), Hold, "cannot skip a minor version"},
		{"etcd-version given up by order", stopped, wrote("3.8.0", 7, func(s *State) { s.Order = OrderYield }), SetAside,
			"set aside"},
		{"leave with newer data, once the seat is gone", stopped, wrote("3.8.0", 7, unlisted, func(s *State) {
			s.Disk.Intent.Do = IntentLeave
		}), SetAside, "it has left"},
		{"restart one minor version up", stopped, wrote("3.7.0", 8), Start, "own data"},
		{"restart before the founders agreed on a version", stopped, wrote("3.0.0", 7), Start, "own data"},
		{"restart from a snapshot of etcd 3.4", stopped, wrote("3.4.0", 7, func(s *State) { s.Plan.Generation = 2 }),
			Start, "own data"},
		{"etcd-version too old for a seat", emptyBeside, beside(7, 8, 8), Hold, "3.7 is too old to join"},
		{"etcd-version too new for a seat", emptyBeside, beside(9, 7, 8), Hold, "more than one minor version ahead"},
		{"join/standby while one voter is as old", emptyBeside, beside(7, 7, 8), Wait, "stands by"},
		{"join/standby one version ahead", emptyBeside, beside(8, 7, 7), Wait, "stands by"},
		{"join/standby beside a voter that does not tell", emptyBeside, beside(7, 0, 8), Wait, "stands by"},
	}
}

func TestStandbyWhoseEtcdCannotJoinIsNoSpare(t *testing.T) {
	for name, c := range map[string]struct {
		a, dead, c, standby int
		spare               bool
	}{
		"the same version":                 {8, 8, 8, 8, true},
		"an older agent does not tell":     {8, 8, 8, 0, true},
		"too old":                          {8, 8, 8, 7, false},
		"as old as only the dead voter":    {8, 7, 8, 7, false},
		"as old as a voter that stays":     {8, 8, 7, 7, true},
		"a voter that stays does not tell": {8, 8, 0, 7, true},
		"two versions ahead":               {7, 7, 7, 9, false},
	} {
		s := voter()
		gone(&s)
		minors(&s, c.a, c.dead, c.c, c.standby)
		replaces := Decide(s).Do == Remove
		foretells := slices.ContainsFunc(Forecast(s).Next, func(step Step) bool { return step.At != time.Time{} })
		if replaces != c.spare || foretells != c.spare {
			t.Errorf("%s: the dead voter is removed: %t, its replacement foretold: %t", name, replaces, foretells)
		}
	}
}
