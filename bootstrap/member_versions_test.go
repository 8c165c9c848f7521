package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/founding"
	"muster/internal/problem"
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
			"etcd 3.8, but this version of Muster includes etcd 3.7"},
		{"etcd-version another major version", stopped, wrote("4.0.0", 7), Hold, "a downgrade is not possible"},
		{"etcd-version newer data looks damaged", stopped, wrote("3.8.0", 7, func(s *State) {
			s.Disk.State, s.Disk.Why = DiskDamaged, "unknown record"
		}), Hold, "a downgrade is not possible"},
		{"etcd-version only the log has the newer version", stopped, wrote("3.7.0", 7, func(s *State) {
			s.Etcd.Fault = FaultDowngrade
		}), Hold, "was upgraded to a newer etcd"},
		{"etcd-version the seat is lost meanwhile", stopped, wrote("3.8.0", 7, unlisted), Hold, "downgrade"},
		{"etcd-version a skipped version", stopped, wrote("3.7.0", 9), Hold, "cannot skip a minor version"},
		{"etcd-version given up on request", stopped, wrote("3.8.0", 7, func(s *State) { s.Request = RequestYield }), ArchiveData,
			"Moving any data to the archive"},
		{"leave with newer data, once the seat is gone", stopped, wrote("3.8.0", 7, unlisted, func(s *State) {
			s.Disk.Intent.Do = IntentLeave
		}), ArchiveData, "completes leaving"},
		{"restart one minor version up", stopped, wrote("3.7.0", 8), Start, "is using the data on its disk"},
		{"restart before the founders agreed on a version", stopped, wrote("3.0.0", 7), Start,
			"is using the data on its disk"},
		{"restart from a snapshot of etcd 3.4", stopped, wrote("3.4.0", 7, func(s *State) { s.Plan.Generation = 2 }),
			Start, "is using the data on its disk"},
		{"etcd-version too old for a seat", emptyBeside, beside(7, 8, 8), Hold, "3.7 is too old to join"},
		{"etcd-version too new for a seat", emptyBeside, beside(9, 7, 8), Hold, "more than one minor version ahead"},
		{"join/standby while one voter is as old", emptyBeside, beside(7, 7, 8), Wait, "is a standby"},
		{"join/standby one version ahead", emptyBeside, beside(8, 7, 7), Wait, "is a standby"},
		{"join/standby beside a voter that does not tell", emptyBeside, beside(7, 0, 8), Wait, "is a standby"},
	}
}

func TestStandbyWhoseEtcdCannotJoinIsNoSpare(t *testing.T) {
	for name, c := range map[string]struct {
		a, dead, c, standby int
		spare               bool
	}{
		"the same version":                 {8, 8, 8, 8, true},
		"its version is unknown":           {8, 8, 8, 0, true},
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

func newerRows() []row {
	newer := func(s *State) { s.peer("c").Format, s.peer("c").Version = metadataFormat+1, "9.0" }
	const say = "a newer version of Muster on c (9.0) sends gossip metadata"
	return []row{
		{"newer-version a file", stopped, func(s *State) { s.Self.Newer = "board.json: written by a newer version" },
			Hold, "board.json: written by a newer version"},
		{"newer-version no seat is taken away", voter, func(s *State) { gone(s); newer(s) }, Hold, say},
		{"newer-version no plan is proposed", empty, func(s *State) {
			s.Peers, s.Settled = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}, t0
			newer(s)
		}, Hold, say},
		{"restart beside newer metadata", stopped, func(s *State) { s.Cluster = list("a", "b", "c"); newer(s) }, Start,
			"is using the data on its disk"},
		{"restart/asked for the upgrade beside newer metadata", voter, func(s *State) {
			s.Cluster.Members, s.Restart = s.Cluster.Members[:1], RestartRequest{Since: t0, Why: "upgraded"}
			newer(s)
		}, RestartAgent, ""},
		{"seat/replace of a newer board that is gone", voter, func(s *State) {
			gone(s)
			s.peer("b").Format = metadataFormat + 1
		}, Remove, ""},
	}
}

func TestNewerMetadataIsReadAsFarAsPossible(t *testing.T) {
	p, err := DecodeMetadata([]byte(`{"$":2,"b":"00000000000000a1","n":"pi","v":"9.0","w":"another type","h":true}`))
	if err != nil || p.ID != "00000000000000a1" || p.Format != 2 || !p.Healthy {
		t.Fatalf("%+v, %v", p, err)
	}
	s := voter()
	p.Alive = true
	s.Peers = append(s.Peers, p)
	if s = Fold(s, s.Observation); !s.Warns("newer-version") || !strings.Contains(s.Warnings[0].Text(), "pi (9.0)") {
		t.Errorf("warnings: %+v", s.Warnings)
	}
}

func TestMetadataShowsItsFormat(t *testing.T) {
	if b, err := EncodeMetadata(Metadata(voter(), Own{}), room); err != nil || !strings.Contains(string(b), `"$":1`) {
		t.Errorf("%s, %v", b, err)
	}
}

// Package discovery reads the key by itself, here and in 0.6.0. It lists a board without the key as alive on hearsay.
func TestMetadataAsksForLivenessChallenges(t *testing.T) {
	if b, err := EncodeMetadata(Metadata(voter(), Own{}), room); err != nil || !strings.Contains(string(b), `"5":true`) {
		t.Errorf("%s, %v", b, err)
	}
}

func TestStandbyWhoseStoredPlanHasNoBallotIsASpare(t *testing.T) {
	whole := *plan()
	whole.Ballot = founding.Ballot{Counter: 1, Board: "a", Life: "a1"}
	for name, c := range map[string]struct {
		leader           *founding.Plan
		members, standby string
		spares           int
	}{
		"the standby lost the ballot": {&whole, whole.Digest(), plan().Digest(), 1},
		"the leader lost it":          {plan(), whole.Digest(), whole.Digest(), 1},
		"another plan":                {plan(), whole.Digest(), "5e", 0},
	} {
		s := voter()
		s.Plan, s.peer("b").Plan, s.peer("d").Plan = c.leader, c.members, c.standby
		if got := standbys(s); len(got) != c.spares {
			t.Errorf("%s: %d spares", name, len(got))
		}
	}
}

func TestAnOldBoardIsNotReliedOnForSnapshots(t *testing.T) {
	s := voter()
	s.peer("d").Version = "0.1"
	if place := KeeperPlace(s, 1); place != 0 {
		t.Errorf("place %d beside a standby that keeps no snapshots", place)
	}
}

func TestAnOldBoardIsPresentButNoMember(t *testing.T) {
	for version, old := range map[string]bool{"0.5.0": true, "0~dev.5": true, "0.6.0": false, "0.6.0+7.gabc": false, "": false} {
		s := voter()
		s.peer("d").Version = version
		if spares := standbys(s); (len(spares) == 0) != old {
			t.Errorf("%q: standbys %v", version, spares)
		}
		warned := slices.DeleteFunc(Fold(s, s.Observation).Warnings, func(w problem.Problem) bool { return w.ID != "version/too-old" })
		if (len(warned) == 1) != old || old && !strings.Contains(warned[0].Text(), "on d ("+version+")") {
			t.Errorf("%q: warnings %+v", version, warned)
		}
		if s.peer("d").Alive = false; Fold(s, s.Observation).Warns("version/too-old") {
			t.Errorf("%q: a board that is off causes a warning", version)
		}

		s = empty()
		s.Peers = []Peer{peer("b", 2), peer("c", 3), with(peer("d", 4), func(p *Peer) { p.Version = version })}
		if a := Decide(s); a.Do != Propose || slices.Contains(a.Boards, "d") == old || Founders(s.Observation) != 4 {
			t.Errorf("%q: %+v", version, a)
		}
		s.forget("c")
		if waits := Decide(s).Do == Wait; waits != old || Fold(s, s.Observation).Warns("version/too-old") != old {
			t.Errorf("%q as the third board: %+v", version, Decide(s))
		}
	}
}
