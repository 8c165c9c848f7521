package secrets

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// TestRotate_WhileClientsWrite changes the secret of five boards while three clients write. They have loaded their
// certificates before and never look again, like most programs.
func TestRotate_WhileClientsWrite(t *testing.T) {
	limits := testtier.Timed(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	before := f.Members(c.Leader)
	for _, command := range []struct {
		phase string
		args  []string
	}{{"next", []string{"rotate", "--yes"}}, {"settled", []string{"rotate", "--finish", "--yes"}}} {
		writers := []*fleet.Writer{f.Write(c.Voters...), f.Write(c.Voters...), f.Write(c.Voters...)}
		begin := time.Now()
		f.ChangeSecret(c.Standbys[0], command.args...)
		f.Await("all boards have followed", f.Boards(), outside.Settled(3, 2), outside.SecretIs(command.phase))
		t.Logf("%s after %v", command.phase, time.Since(begin).Round(100*time.Millisecond))
		for _, w := range writers {
			r := w.Stop()
			limits.AtMost("the longest gap in writes", r.Gap, fleet.PutLimit+time.Second)
			// A put may be in flight at each member that ends, from each of a writer's workers. The leader drops some
			// more before that, when it hands over.
			most := (len(c.Voters) + 1) * fleet.WriterTerms.Workers
			if limits.Apply() && r.Failed() > most {
				t.Errorf("%v; want at most %d to fail: %s", r, most, strings.Join(r.Errors, "; "))
			}
		}
	}
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(before))
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}

// TestRotate_PowerCutBetweenPhases cuts the mains, and brings every second board back one phase behind the others: in
// each phase they find each other in the same cluster, and the change goes on.
func TestRotate_PowerCutBetweenPhases(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	before := f.Members(c.Leader)
	f.ChangeSecret(c.Leader, "rotate", "--yes")
	f.Await("all use the next secret", f.Boards(), outside.SecretIs("next"))
	kept := map[*boards.Board][]byte{}
	for _, b := range f.Boards() {
		text, err := b.ReadFile(fleet.EpochFile)
		if err != nil {
			t.Fatal(err)
		}
		kept[b] = text
	}
	comeBack := func(what string, epochs ...func(*boards.Board) []byte) {
		t.Helper()
		for _, b := range f.Boards() {
			b.PowerCut()
		}
		for i, b := range f.Boards() {
			if epoch := epochs[i%len(epochs)]; epoch != nil {
				b.Edit(fleet.EpochFile, func([]byte) []byte { return epoch(b) })
			}
		}
		begin := time.Now()
		f.Return(f.Boards()...)
		c = f.AwaitRoles(what, f.Boards(), outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
		t.Logf("%s: all well after %v", what, time.Since(begin).Round(100*time.Millisecond))
	}
	in := func(phase int) func(*boards.Board) []byte {
		return func(b *boards.Board) []byte {
			// Without its checksum, which does not fit any more.
			text := regexp.MustCompile(`"sum": "[0-9a-f]+",`).ReplaceAll(kept[b], nil)
			return regexp.MustCompile(`"phase": \d`).ReplaceAll(text, fmt.Appendf(nil, `"phase": %d`, phase))
		}
	}
	// A board that loses its power while it holds the restart lock keeps the lock for another 90 s, and the others
	// wait.
	f = f.Within(fleet.Patience + 90*time.Second)
	comeBack("half of the boards do not understand the next secret yet", in(0), in(1))
	f.Await("all use it again", f.Boards(), outside.SecretIs("next"))
	comeBack("half of the boards do not use it yet", in(1), in(2))
	f.Await("all use it again", f.Boards(), outside.SecretIs("next"))
	f.ChangeSecret(c.Leader, "rotate", "--finish", "--yes")
	f.Await("the former one is given up", f.Boards(), outside.SecretIs("settled"))
	comeBack("half of the boards understand the former one still", nil, in(2))
	f.Await("nobody does any more", f.Boards(), outside.SecretIs("settled"))
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(before))
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}

// TestRotate_NamesTheCertificatesThatEnd follows doctor's advice between the two steps of a rotation.
func TestRotate_NamesTheCertificatesThatEnd(t *testing.T) {
	testtier.Extended(t)
	r := rollout.New(t, 2, func(p *fleet.Profile) { p.Voters = 1 })
	other := r.Standbys[0]
	for _, name := range []string{"laptop", "phone", "unused"} {
		r.Expect(r.Leader, 0, nil, "cert", "issue", name, "--out", "/tmp/"+name)
	}
	r.ChangeSecret(other, "rotate", "--yes")
	r.Await("all use the next secret", r.Boards(), outside.Settled(1, 1), outside.SecretIs("next"))
	doctor := func() string {
		out, _, _ := other.Run(t.Context(), "doctor")
		return strings.Join(strings.Fields(out), " ")
	}
	if out := doctor(); !strings.Contains(out, "agent cert issue laptop --out laptop") ||
		!strings.Contains(out, "agent cert revoke unused") {
		t.Fatal(out)
	}
	r.Expect(other, 0, nil, "cert", "issue", "laptop", "--out", "/tmp/laptop-new")
	r.Expect(other, 0, nil, "cert", "revoke", "unused")
	if out := doctor(); strings.Count(out, "WEAK the certificate of") != 1 || !strings.Contains(out, `application "phone"`) {
		t.Fatal(out)
	}
	out := r.Expect(other, 0, []string{"These certificates will stop working"}, "rotate", "--finish", "--yes")
	if !regexp.MustCompile(`working:\s+laptop, serial \w+: a newer one.*\s+phone, serial \w+: reissue it before you continue\s+The boards' own certificates`).
		MatchString(out) {
		t.Error("the list is wrong")
	}
}
