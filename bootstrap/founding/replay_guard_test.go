package founding

import "testing"

// TestPlanCountsOnceALivingBoardShowsIt: a recording of former days, played again, does not bind boards that were
// emptied.
func TestPlanCountsOnceALivingBoardShowsIt(t *testing.T) {
	former, other := Plan{Cluster: "lab", Token: "former"}, Plan{Cluster: "lab", Token: "other"}
	shown := ""
	shows := func(digest string) bool { return digest == shown }
	var h Hearsay
	for range 2 * maxHearsay {
		if h.Hear(Message{Type: TypeChosen, Plan: &former}, Record{}, shows) {
			t.Fatal("a plan that nobody shows counts")
		}
	}
	h.Hear(Message{Type: TypeChosen, Plan: &other}, Record{}, shows)
	if due := h.Due(Record{}, shows); len(due) != 0 || len(h.waiting) != 2 {
		t.Fatalf("%d count, %d wait; want 0 and 2", len(due), len(h.waiting))
	}
	shown = former.Digest()
	if due := h.Due(Record{}, shows); len(due) != 1 || !due[0].Plan.Equal(former) || len(h.waiting) != 1 {
		t.Errorf("a living board shows it: %d count, %d wait; want 1 and 1", len(due), len(h.waiting))
	}
	if !h.Hear(Message{Type: TypeChosen, Plan: &former}, Record{}, shows) {
		t.Error("a plan that a living board shows waits")
	}
}

// TestOnlyToldPlansWait: whoever took part in a founding does not wait for gossip to show its outcome, and nothing but
// a told plan waits at all.
func TestOnlyToldPlansWait(t *testing.T) {
	plan := Plan{Cluster: "lab", Token: "new"}
	nobody := func(string) bool { return false }
	accepted := Record{Accepted: &Accepted{Plan: plan}}
	for name, c := range map[string]struct {
		m Message
		r Record
	}{
		"a plan that was accepted here": {Message{Type: TypeChosen, Plan: &plan}, accepted},
		"a proposal":                    {Message{Type: TypeAccept, Plan: &plan}, Record{}},
		"a promise":                     {Message{Type: TypePromise}, Record{}},
	} {
		var h Hearsay
		if !h.Hear(c.m, c.r, nobody) || len(h.waiting) != 0 {
			t.Errorf("%s waits", name)
		}
	}
}
