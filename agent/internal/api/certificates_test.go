package api

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
)

func TestBoardsThatMayAcceptARevokedCertificate(t *testing.T) {
	reported := func(refused *int) control.Reports {
		return control.Reports{Boards: []control.Report{{Board: "b", Name: "pi-2", Refused: refused}}}
	}
	voter := bootstrap.Member{ID: "2", Name: "stock", Started: true}
	online, offline := []bootstrap.Peer{{Alive: true}}, []bootstrap.Peer{{}}
	for name, c := range map[string]struct {
		peers   []bootstrap.Peer
		member  bootstrap.Member
		reports control.Reports
		want    string
	}{
		"it has confirmed":                 {online, voter, reported(new(2)), ""},
		"it has more revocations":          {online, voter, reported(new(3)), ""},
		"it could not store them":          {online, voter, reported(new(1)), "pi-2"},
		"it does not say":                  {online, voter, reported(nil), "pi-2"},
		"it is silent":                     {online, voter, control.Reports{Silent: []string{"pi-2"}}, "pi-2"},
		"alive in the view, but not asked": {online, voter, control.Reports{}, "pi-2"},
		"a voter is off or cut off":        {offline, voter, control.Reports{}, "pi-2"},
		"a voter's board was never seen":   {nil, voter, control.Reports{}, "stock"},
		"a standby is off":                 {offline, bootstrap.Member{ID: "1"}, control.Reports{}, ""},
		"a learner has not started":        {offline, bootstrap.Member{ID: "2", Learner: true}, control.Reports{}, ""},
	} {
		v := &View{}
		v.State.Disk.Member = "1"
		for _, p := range c.peers {
			v.Peers = append(v.Peers, bootstrap.Peer{ID: "b", Name: "pi-2", Member: "2", Alive: p.Alive})
		}
		v.State.Peers = v.Peers
		got := v.unconfirmed([]bootstrap.Member{{ID: "1", Started: true}, c.member}, c.reports, 2)
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
