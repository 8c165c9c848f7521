package bootstrap

import (
	"testing"
)

func TestEpochs(t *testing.T) {
	e := Epoch{Secret: formerSecret}.WithNext(comingSecret)
	if e.Next != rotation1 || !e.Open() || e.Coming() != comingSecret || e.Trusts() != formerSecret {
		t.Fatalf("%+v", e)
	}
	if off := e.WithNext(""); off.Open() || off.Next <= e.Next {
		t.Errorf("called off: %+v", off)
	} else if again := off.WithNext("00000000"); again.Next <= off.Next || !again.Open() {
		t.Errorf("another rotation after it: %+v", again)
	}
	seen := []Epoch{e}
	for range 3 {
		e = e.Further()
		seen = append(seen, e)
	}
	if e != (Epoch{Secret: comingSecret}) {
		t.Errorf("the last phase leads to %+v", e)
	}
	for i, a := range seen {
		for k, b := range seen {
			if phases, related := a.ahead(b); !related || phases != k-i {
				t.Errorf("%v sees %v ahead by %d, %v; want %d", a, b, phases, related, k-i)
			}
		}
	}
	if _, related := e.ahead(Epoch{Secret: "cccccccc"}); related {
		t.Error("another fleet's secret is related")
	}
}
