package bootstrap

import "testing"

func TestHolderRefusal(t *testing.T) {
	settled := Epoch{Secret: "present0"}
	open := settled.WithNext("next0000")
	for name, c := range map[string]struct {
		secrets       Secrets
		present, next bool // may send commands
	}{
		"one secret":           {Secrets{Epoch: settled}, true, false},
		"a rotation":           {Secrets{Epoch: open}, true, true},
		"a stopped rotation":   {Secrets{Epoch: open.WithNext("")}, true, false},
		"an expulsion":         {Secrets{Epoch: open, Only: []string{"a"}}, false, true},
		"its last phase":       {Secrets{Epoch: open.Further().Further(), Only: []string{"a"}}, false, true},
		"the former has ended": {Secrets{Epoch: open.Further().Further().Further()}, false, true},
		"no fleet":             {},
	} {
		for secret, want := range map[string]bool{"present0": c.present, "next0000": c.next, "another0": false, "": false} {
			if refusal := HolderRefusal(c.secrets, secret); (refusal.ID == "") != want {
				t.Errorf("%s, secret %q: refusal %q, want admitted %t", name, secret, refusal.Text(), want)
			}
		}
	}
}
