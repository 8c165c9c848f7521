package agent

import (
	"reflect"
	"testing"

	"muster/agent/endpoint"
	"muster/bootstrap"
)

// TestClientsGoWhereTheyAreServed says which members the local endpoint may use, for one other board beside this one,
// whose own member has no leader.
func TestClientsGoWhereTheyAreServed(t *testing.T) {
	const at = "10.0.0.2:2379"
	others, leaving := endpoint.Members{Others: []string{at}}, endpoint.Members{Leaving: []string{at}}
	none, foreign := endpoint.Members{}, endpoint.Members{Foreign: []string{at}}
	for name, c := range map[string]struct {
		change func(*bootstrap.Peer)
		want   endpoint.Members
	}{
		"a healthy member":                    {func(*bootstrap.Peer) {}, others},
		"one that restarts soon":              {func(p *bootstrap.Peer) { p.Restarts = true }, leaving},
		"one that leaves the cluster":         {func(p *bootstrap.Peer) { p.State = bootstrap.Leave }, leaving},
		"one that is not seen":                {func(p *bootstrap.Peer) { p.Alive = false }, none},
		"one without a leader":                {func(p *bootstrap.Peer) { p.Healthy = false }, none},
		"one that serves only with passwords": {func(p *bootstrap.Peer) { p.Healthy, p.ShutOut = false, true }, others},
		"one of another cluster":              {func(p *bootstrap.Peer) { p.Cluster = "old" }, foreign},
		"one of another cluster that is off":  {func(p *bootstrap.Peer) { p.Cluster, p.Alive = "old", false }, none},
		"one whose cluster is not known":      {func(p *bootstrap.Peer) { p.Cluster = "" }, none},
	} {
		p := bootstrap.Peer{Alive: true, Healthy: true, Cluster: "lab", ClientURL: "https://" + at}
		c.change(&p)
		got, urls := serving(bootstrap.State{Observation: bootstrap.Observation{Peers: []bootstrap.Peer{p}}}, "lab",
			"https://10.0.0.1:2379")
		if !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
		if known := len(c.want.Others)+len(c.want.Leaving) > 0; known != (len(urls) == 1) {
			t.Errorf("%s: the agent itself asks %q", name, urls)
		}
	}
}

func TestClientsOfABoardThatLeavesMoveToo(t *testing.T) {
	const own = "10.0.0.1:2379"
	for row, want := range map[bootstrap.Row]endpoint.Members{
		bootstrap.Restart: {Own: own},
		bootstrap.Leave:   {Leaving: []string{own}},
	} {
		s := bootstrap.State{Row: row}
		s.Etcd.ShutOut = true // the shortest way to a member that serves
		if got, _ := serving(s, "lab", "https://"+own); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, want %+v", row, got, want)
		}
	}
}
