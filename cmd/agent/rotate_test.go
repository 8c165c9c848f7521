package main

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
)

// An older agent marks no certificate as made with the former secret, so no mark does not mean that none ends.
func TestRotateFinish_PromisesNothingWithoutMarks(t *testing.T) {
	got := formerCertificates(control.Secret{Phase: control.SecretNext}, []control.Certificate{{Name: "web"}}, testNow)
	if strings.Contains(got, "No listed") || !strings.Contains(got, "copy of a board's own certificate") {
		t.Error(got)
	}
}

func TestFinishDoesNotListWhatTheBoardsRenew(t *testing.T) {
	got := formerCertificates(control.Secret{Phase: control.SecretNext},
		[]control.Certificate{{Name: "patroni", Kept: true, Former: true}, {Name: "web", Former: true}}, testNow)
	if strings.Contains(got, "patroni") || !strings.Contains(got, "web") {
		t.Error(got)
	}
}

func TestNewProfileReplacesOnlyADefaultOne(t *testing.T) {
	old, next := writeProfile(t, "lab"), writeProfile(t, "lab")
	for profile, want := range map[optional]string{
		{text: old}:              "\n  mv " + next + " " + old + "\n",
		{text: old, given: true}: "Use " + next,
		{text: next}:             "Use " + next,
	} {
		a := newTestApp(t)
		a.laptop = laptop{fleet: new(remote.Fleet), profile: profile}
		if err := a.useNewProfile(&secretFile{path: next}); err != nil || !strings.Contains(a.out.String(), want) {
			t.Errorf("%+v: %q lacks %q", profile, a.out, want)
		}
	}
}

func TestProgressCountsPhasesAndKeepsNames(t *testing.T) {
	s := healthy()
	s.Board.Name, s.Fleet.Secret = "attic", control.Secret{Phase: control.SecretBoth, WaitsFor: []string{"pi-2"}}
	if got := orderWords(s); !strings.HasPrefix(got, "Changing the secret (2/3): ") || !strings.HasSuffix(got, "pi-2") {
		t.Error(got)
	}
	for _, clause := range []string{"", "attic is offline", "pi-2 is offline", "etcd is starting", "restore.db: damaged"} {
		if got := capitalized(clause, s); got != clause {
			t.Error(got)
		}
	}
}
