package output

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/internal/wording"
)

func TestWords(t *testing.T) {
	standby := agenttest.Healthy()
	standby.Board.Role, standby.Members = "standby", nil
	learner := agenttest.Healthy()
	learner.Board.Role, learner.Members[1].Learner = "learner", true
	for want, s := range map[string]control.Status{
		"This board has no profile": agenttest.NoProfile(),
		"This board is a standby of cluster lab (id 4886a0bd2ae03355). The cluster has quorum": standby,
		"This board is a learner of cluster lab (id 4886a0bd2ae03355), 2 voters, 1 learner, 1 standby. " +
			"The cluster has quorum": learner,
		"No quorum: writes have stopped until machine-2 or machine-3 is back. In addition, no leader " +
			"for 40 s: " +
			"machine-2 and machine-3 do not answer": agenttest.QuorumLost(),
	} {
		if got := BoardProgress(s); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestProgressCountsPhasesAndKeepsNames(t *testing.T) {
	s := agenttest.Healthy()
	s.Board.Name, s.Fleet.Secret = "attic", control.Secret{Phase: control.SecretBoth, WaitsFor: []string{"pi-2"}}
	if got := OperationProgress(s, wording.Reader{}); !strings.HasPrefix(got, "Changing the secret (phase "+
		"2/3): ") || !strings.HasSuffix(got, "pi-2") {
		t.Error(got)
	}
	for _, clause := range []string{"", "attic is offline", "pi-2 is offline", "etcd is starting",
		"restore.db: damaged"} {
		if got := Capitalized(clause, s); got != clause {
			t.Error(got)
		}
	}
}
