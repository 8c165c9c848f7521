package main

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/wholefile"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/remote"
	"muster/profiles"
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
		a.laptop = laptop{fleet: new(remote.Fleet), profile: profile, own: new(profiles.Profile)}
		if err := a.useNewProfile(&secretFile{path: next}); err != nil || !strings.Contains(a.out.String(), want) {
			t.Errorf("%+v: %q lacks %q", profile, a.out, want)
		}
	}
}

func TestProgressCountsPhasesAndKeepsNames(t *testing.T) {
	s := healthy()
	s.Board.Name, s.Fleet.Secret = "attic", control.Secret{Phase: control.SecretBoth, WaitsFor: []string{"pi-2"}}
	if got := orderWords(s); !strings.HasPrefix(got, "Changing the secret (phase "+
		"2/3): ") || !strings.HasSuffix(got, "pi-2") {
		t.Error(got)
	}
	for _, clause := range []string{"", "attic is offline", "pi-2 is offline", "etcd is starting", "restore.db: damaged"} {
		if got := capitalized(clause, s); got != clause {
			t.Error(got)
		}
	}
}

func TestRotateStop_SaysWhenItCameTooLate(t *testing.T) {
	for phase, want := range map[string]int{control.SecretSettled: exit.Done, control.SecretBoth: exit.Refused} {
		a := newTestApp(t)
		serveFake(t, a.runDir, &fakeAgent{status: []control.Status{withSecrets("former00", "rotated0", control.SecretComing)},
			after: []control.Status{withSecrets("former00", "", phase)}})
		if code, out, errs := a.do(t, "rotate", "--stop", "--yes"); code != want {
			t.Errorf("%s: exit %d, want %d: %s%s", phase, code, want, out, errs)
		}
	}
}

func TestAProfileWithASecretFileIsNotRewritten(t *testing.T) {
	for secretFile, rewritten := range map[string]bool{"": true, "lab.secret": false} {
		secret, _ := profiles.NewSecret(nil)
		a := newTestApp(t)
		a.laptop = laptop{fleet: new(remote.Fleet), profile: optional{text: writeProfile(t, "lab")},
			own: &profiles.Profile{Cluster: "lab", Secret: secret, SecretFile: secretFile}}
		if f, err := a.chooseSecretFile(optional{}, "rotate"); err != nil || (f.replaces != "") != rewritten {
			t.Errorf("%q: %+v, %v", secretFile, f, err)
		}
	}
}

func TestOnlyASecretThatCannotComeIntoUseIsDropped(t *testing.T) {
	secret, _ := profiles.NewSecret(nil)
	p := &profiles.Profile{Cluster: "lab", Secret: secret}
	for _, c := range []struct {
		present, next, phase string
		kept                 bool
	}{
		{"former00", "", control.SecretSettled, true},
		{"former00", "another0", control.SecretComing, true},
		{"former00", p.SecretName(), control.SecretNext, true},
		{p.SecretName(), "another0", control.SecretNext, true},
		{"former00", "another0", control.SecretNext, false},
	} {
		f := &secretFile{path: writeProfile(t, "lab"), profile: p, replaces: "profile.yaml"}
		if err := f.dropIfOvertaken(withSecrets(c.present, c.next, c.phase)); err != nil || wholefile.Exists(f.path) != c.kept {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
