package bootstrap

import (
	"testing"
	"time"
)

func TestAlarmOutlastsASilentMember(t *testing.T) {
	for name, c := range map[string]struct {
		quorum        Quorum
		others, warns bool
	}{
		"nobody can tell":         {QuorumUnknown, false, true},
		"another member has none": {QuorumUnknown, true, false},
		"its own member has none": {QuorumHeld, false, false},
	} {
		s := noSpace().later(0).later(time.Second, func(s *State) {
			s.Etcd.Alarms, s.Etcd.Quorum = 0, c.quorum
			if !c.others {
				s.Peers = nil
			}
		})
		if s.Warns("alarm/space") != c.warns {
			t.Errorf("%s: warnings %+v", name, s.Warnings)
		}
	}
}

func TestCopyDoesNotCallItsOriginalDown(t *testing.T) {
	for _, healthy := range []bool{true, false} {
		s := voter()
		s.Etcd, s.Peers, s.Cluster = Etcd{Proc: ProcStopped}, nil, Cluster{}
		s.Disk.Members = list("a").Members
		s.Shadow, s.ShadowSays = "10.0.0.9", Peer{Cluster: ownCluster(s), Healthy: healthy}
		if m := Assess(s, RollCall{}).Margin; m.Halted() == healthy {
			t.Errorf("the original is healthy: %v; margin %q", healthy, m)
		}
	}
}

func TestCopyUnderItsNewIDKnowsNothingOfItsOriginal(t *testing.T) {
	s := voter()
	s.Etcd, s.Peers, s.Cluster, s.Copied = Etcd{Proc: ProcStopped}, nil, Cluster{}, true
	s.Disk.Members = list("a").Members
	if m := Assess(s, RollCall{}).Margin; m.Halted() {
		t.Errorf("margin %q", m)
	}
}

func TestDataIsNotLostBeforeTheBoardHasLooked(t *testing.T) {
	for looked, lost := range map[time.Duration]bool{time.Second: false, peerScanTime: true} {
		s := seenFrom("e")
		s.Here = s.Now.Add(-looked)
		for i := range s.Peers {
			p := &s.Peers[i]
			p.Alive, p.Life, p.Data, p.Member, p.Cluster = true, "new", false, "", ""
		}
		if _, says := allDataLost(s); says != lost {
			t.Errorf("after %v: all data is lost: %v", looked, says)
		}
	}
}

func TestFenceOfAFormerClusterStopsNoWrites(t *testing.T) {
	for _, own := range []bool{true, false} {
		s := voter()
		if s.Cluster.Fenced = true; !own {
			s.Cluster.ID = "01d"
		}
		if why := writeRefusal(s); (why != "") != own {
			t.Errorf("the fenced cluster is its own: %v; refusal %q", own, why)
		}
	}
}

func TestATwinsMetadataDoesNotShowItsVoterDown(t *testing.T) {
	for _, c := range []struct {
		state        Row
		twin, halted bool
	}{{Restart, false, true}, {Restart, true, false}, {Moved, false, false}} {
		s := seenFrom("e")
		s.Cluster = list("a")
		s.Cluster.AsOf = t0.Add(-time.Minute)
		for i := range s.Peers {
			p := &s.Peers[i]
			p.Role, p.Healthy, p.State, p.Twin = "none", false, c.state, c.twin
		}
		if m := Assess(s, RollCall{Asked: true}).Margin; m.Halted() != c.halted {
			t.Errorf("%+v: margin %q", c, m)
		}
	}
}

func TestABoardThatLostItsSeatShowsNoStrain(t *testing.T) {
	for disk, want := range map[DiskState]LoadSigns{DiskMember: NearKeys, DiskEmpty: 0} {
		s := State{Strain: Strain{Signs: NearKeys}}
		s.Now, s.Disk.State = t0, disk
		if got := s.watchStrain().Strain.Signs; got != want {
			t.Errorf("disk %v: signs %b, want %b", disk, got, want)
		}
	}
}

func TestAVoterThatHasLeftIsNoLostData(t *testing.T) {
	for state, lost := range map[Row]bool{Leave: false, PlanKnowsMeNot: true} {
		s := seenFrom("e")
		s.Cluster = list("a", "b")
		s.Here = s.Now.Add(-time.Minute)
		for i := range s.Peers {
			p := &s.Peers[i]
			if p.Healthy = false; p.ID == "b" {
				*p = Peer{ID: p.ID, Name: p.Name, Life: "new", Alive: true, Role: "none", State: state}
			}
		}
		if o := Assess(s, RollCall{Asked: true}).Outage; (o.Cause == CauseData) != lost {
			t.Errorf("%s: %+v", state, o)
		}
	}
}

func TestAMemberWithoutAnAddressIsNotProbed(t *testing.T) {
	s := seenFrom("e")
	s.Peers[0].PeerURL, s.Peers[0].ClientURL = "", ""
	ports := PortsToTry(s)
	for port := range ports {
		if port.Board == s.Peers[0].ID {
			t.Errorf("it probes %+v", port)
		}
	}
	if len(ports) == 0 {
		t.Error("it probes no other member either")
	}
}
