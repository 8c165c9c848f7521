package api

import (
	"slices"
	"testing"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// While such a board is on, access control stays off and a revocation is incomplete.
func TestBoardsThatAreBehind(t *testing.T) {
	board := func(name string, refused *int) control.Report { return control.Report{Name: name, Refused: refused} }
	b := []string{"b"}
	for name, c := range map[string]struct {
		reports control.Reports
		refused int
		want    []string
	}{
		"all know":      {control.Reports{Boards: []control.Report{board("a", new(2)), board("b", new(3))}}, 2, nil},
		"one is silent": {control.Reports{Boards: []control.Report{board("a", new(0))}, Silent: b}, 0, b},
		"one is older":  {control.Reports{Boards: []control.Report{board("a", new(0)), board("b", nil)}}, 0, b},
		"one is late":   {control.Reports{Boards: []control.Report{board("a", new(2)), board("b", new(1))}}, 2, b},
		"one is off":    {control.Reports{Boards: []control.Report{board("a", new(0))}, Gone: b}, 0, nil},
	} {
		if got := unconfirmed(c.reports, c.refused); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestOlderBoardIsNeitherSilentNorWaitedFor(t *testing.T) {
	s, v := NewServer(&peer.Router{}), &View{Dir: t.TempDir()}
	v.State.Peers = []bootstrap.Peer{{ID: "b", Name: "pi-2", Version: "0.1", Alive: true}}
	s.Publish(v)
	go func() { (<-s.RollCalls) <- []string{"b"} }()
	r, err := s.Reports(t.Context())
	if err != nil || !slices.Equal(r.Older, []string{"pi-2"}) || len(r.Silent)+len(r.Gone) > 0 {
		t.Errorf("%+v, %v", r, err)
	}
	if got := unconfirmed(r, 0); !slices.Contains(got, "pi-2") {
		t.Errorf("it counts as having confirmed: %q", got)
	}
}

func TestMembersThatMayAcceptARevokedCertificate(t *testing.T) {
	serves := &etcd.Status{}
	for name, c := range map[string]struct {
		peers          []bootstrap.Peer
		reports        control.Reports
		status         *etcd.Status
		running, older []string
	}{
		"on, and answers for itself": {peers: []bootstrap.Peer{{Answers: true, Alive: true}}, status: serves,
			reports: control.Reports{Boards: []control.Report{{Board: "b"}}}},
		"already named as silent": {peers: []bootstrap.Peer{{Answers: true}}, status: serves,
			reports: control.Reports{Silent: []string{"pi-2"}}},
		"already named as older": {peers: []bootstrap.Peer{{Alive: true}}, status: serves,
			reports: control.Reports{Older: []string{"pi-2"}}},
		"alive in the view, but not asked": {peers: []bootstrap.Peer{{Answers: true, Alive: true}}, status: serves,
			running: []string{"pi-2"}},
		"off":                         {peers: []bootstrap.Peer{{Answers: true}}},
		"off, and never seen":         {},
		"off, with the first release": {peers: []bootstrap.Peer{{}}, older: []string{"pi-2"}},
		"cut off from gossip": {peers: []bootstrap.Peer{{Answers: true}}, status: serves,
			running: []string{"pi-2"}},
		"a stock etcd": {status: serves, running: []string{"stock"}},
	} {
		for i := range c.peers {
			p := &c.peers[i]
			p.ID, p.Name, p.Member, p.Version = "b", "pi-2", "2", "0.1"
		}
		v := &View{Peers: c.peers}
		v.State.Disk.Member, v.State.Peers = "1", c.peers
		answer := clusterAnswer{each: []*etcd.Status{serves, c.status}, list: etcd.MemberList{Members: []etcd.Member{
			{Member: bootstrap.Member{ID: "1", Started: true}},
			{Member: bootstrap.Member{ID: "2", Name: "stock", Started: true}}}}}
		running, older := v.unreachedMembers(answer, c.reports)
		if !slices.Equal(running, c.running) || !slices.Equal(older, c.older) {
			t.Errorf("%s: running %q, older %q", name, running, older)
		}
	}
}
