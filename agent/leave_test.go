package agent

import (
	"strings"
	"testing"
	"time"

	"muster/agent/internal/api"
	"muster/agent/internal/rollouts"
	"muster/bootstrap"
	"muster/internal/problem"
)

// The member list is read every few seconds, so it may still have a board that has just left.
func TestLeaveIsNotRefusedByAStaleMemberList(t *testing.T) {
	for name, c := range map[string]struct {
		fresh   []bootstrap.Member
		refusal string
	}{
		"it has left":      {fresh: []bootstrap.Member{{ID: "1"}, {ID: "2"}}},
		"it is still down": {[]bootstrap.Member{{ID: "1"}, {ID: "2"}, {ID: "3", Name: "c"}}, "c is not healthy"},
	} {
		t.Run(name, func(t *testing.T) {
			a := &Agent{fleet: idleFleet(t), rollouts: &rollouts.Service{}}
			s := &a.board.state
			s.Now, s.Disk = time.Now(), bootstrap.Disk{State: bootstrap.DiskMember, Cluster: "c1", Member: "1"}
			s.Peers = []bootstrap.Peer{{ID: "b", Cluster: "c1", Member: "2", Alive: true, Healthy: true}}
			s.Cluster = bootstrap.Cluster{AsOf: s.Now.Add(-2 * time.Second), ID: "c1",
				Members: []bootstrap.Member{{ID: "1"}, {ID: "2"}, {ID: "3", Name: "c"}}}
			answer := make(chan problem.Problem, 1)
			a.handleRequest(api.Request{Kind: bootstrap.RequestLeave, Answer: answer})
			if len(answer) > 0 {
				t.Fatalf("answered by the old list: %q", (<-answer).Text())
			}
			if len(a.fleet.monitor.Refresh) == 0 {
				t.Error("the list is not read again")
			}
			s.Now = time.Now().Add(time.Minute)
			s.Cluster.AsOf, s.Cluster.Members = s.Now, c.fresh
			for _, o := range a.requests.waiting() {
				a.handleRequest(o)
			}
			if len(answer) == 0 {
				t.Fatal("no answer by the new list")
			}
			if got := (<-answer).Text(); (got == "") != (c.refusal == "") || !strings.Contains(got, c.refusal) {
				t.Errorf("got %q, want %q", got, c.refusal)
			}
		})
	}
}
