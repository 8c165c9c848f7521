package output

import (
	"reflect"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/internal/quote"
)

func TestPrintable_LeavesItsArgumentAlone(t *testing.T) {
	with := func(text string) control.Status {
		s := agenttest.Healthy()
		s.Cluster.Leader, s.Members[0].PeerURLs = &text, []string{text}
		return s
	}
	given := with(agenttest.ControlCharacters)
	if got := Escaped(given); !reflect.DeepEqual(got, with(quote.Text(agenttest.ControlCharacters))) ||
		!reflect.DeepEqual(given, with(agenttest.ControlCharacters)) {
		t.Errorf("%+v became %+v", given, got)
	}
}
