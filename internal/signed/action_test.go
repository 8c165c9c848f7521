package signed_test

import (
	"strings"
	"testing"

	"muster/internal/problem"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
)

var seen = signed.Target{Board: "a1", Life: "l1", Data: signed.Data{Cluster: "c1", Member: "m1"}, Boot: "b1", Nonce: "n1"}

func TestAction_AppliesOnlyToWhatTheOwnerSaw(t *testing.T) {
	const all = "reboot hostname leave yield claim"
	for name, c := range map[string]struct {
		change  func(*signed.Target)
		refused string
	}{
		"unchanged":                {func(*signed.Target) {}, ""},
		"another board":            {func(b *signed.Target) { b.Board = "a2" }, all},
		"a second time":            {func(b *signed.Target) { b.Nonce = "n2" }, all},
		"no nonce was drawn":       {func(b *signed.Target) { b.Nonce = "" }, all},
		"a clone, or a later boot": {func(b *signed.Target) { b.Boot = "b2" }, all},
		"flashed again, rejoined":  {func(b *signed.Target) { b.Life = "l2" }, all},
		"another member's data":    {func(b *signed.Target) { b.Data.Member = "m2" }, "leave yield claim"},
		"another cluster's data":   {func(b *signed.Target) { b.Data.Cluster = "c2" }, "leave yield claim"},
	} {
		for verb := range strings.FieldsSeq(all) {
			now := seen
			c.change(&now)
			got := signed.Action{Verb: signed.Verb(verb), Target: seen}.Refusal(now)
			if want := strings.Contains(c.refused, verb); (got.ID != "") != want {
				t.Errorf("%s, %s: refusal %q, want one: %v", name, verb, got.Fault, want)
			}
		}
	}
}

func TestVerifyAction(t *testing.T) {
	owner := signedtest.NewOwner(t)
	keys := []string{owner.Public}
	reboot := signed.Action{Verb: signed.Reboot, Cluster: "lab", Target: seen}
	good := owner.SignAction(reboot)
	if a, err := signed.VerifyAction(good, keys, "lab"); err != nil || a.Verb != signed.Reboot || a.Target != seen {
		t.Fatalf("%+v, %v", a, err)
	}
	if _, err := signed.Verify(good, keys, "lab"); err == nil {
		t.Error("the reboot of one board passes for that of all boards")
	}
	edited := func(from, to string) string { return strings.Replace(good.Text, from, to, 1) }
	for want, e := range map[string]signed.Envelope{
		"is not in this board's":  signedtest.NewOwner(t).SignAction(reboot),
		"does not match":          {Text: edited("a1", "a2"), Signature: good.Signature},
		"malformed":               {Text: good.Text},
		"signed for cluster shop": owner.SignText(edited(`"lab"`, `"shop"`)),
		"too new":                 owner.SignText(edited(`"format": 1`, `"format": 2`)),
		"does not name a command": owner.Sign(signedtest.Reboot(7)),
		"does not name a board":   owner.SignText(edited(`"n1"`, `""`)),
		"invalid arguments":       owner.SignText(edited(`"reboot"`, `"hostname"`)),
	} {
		if _, err := signed.VerifyAction(e, keys, "lab"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		} else if hint := problem.Of(err).Remedy.String(); strings.Contains(hint, "upgrade") {
			t.Errorf("the hint for %q is about upgrades: %s", err, hint)
		}
	}
	if _, err := signed.VerifyAction(good, nil, "lab"); err == nil {
		t.Error("accepted without owner_keys")
	}
}
