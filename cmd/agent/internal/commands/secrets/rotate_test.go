package secrets

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/remote"
	"muster/internal/wholefile"
	"muster/profiles"
)

// An entry of certs.json that names no authority never has Former set, so a certificate can stop working although it is
// not listed.
func TestRotateFinish_PromisesNothingAboutUnlistedCertificates(t *testing.T) {
	got := formerCertificates(control.Secret{Phase: control.SecretNext}, []control.Certificate{{Name: "web"}},
		agenttest.Now)
	if strings.Contains(got, "No listed") || !strings.Contains(got, "copy of a board's own certificate") {
		t.Error(got)
	}
}

func TestFinishTellsReissuesFromRestarts(t *testing.T) {
	got := formerCertificates(control.Secret{Phase: control.SecretNext}, []control.Certificate{
		{Name: "coredns", Board: "pi-2", Kept: true, Former: true},
		{Name: "coredns", Board: "pi-2", Kept: true},
		{Name: "coredns", Board: "pi-1", Kept: true},
		{Name: "removed", Board: "pi-1", Kept: true, Ended: true},
		{Name: "revoked", Board: "pi-1", Kept: true, Revoked: true},
		{Name: "web", Board: "pi-1", Former: true},
	}, agenttest.Now)
	reissues, restarts, _ := strings.Cut(got, "need a restart")
	if strings.Contains(reissues, "coredns") || !strings.Contains(reissues, "web") ||
		!strings.HasSuffix(restarts, ":\n  coredns on pi-1, pi-2") {
		t.Error(got)
	}
}

func TestTheEndOfASecretNamesTheApplicationsToRestart(t *testing.T) {
	settled := withSecrets("ours0000", "", control.SecretSettled)
	for _, c := range []struct {
		command string
		before  control.Status
		named   bool
	}{
		{"rotate --finish", withSecrets("former00", "ours0000", control.SecretNext), true},
		{"expel pi-12", withSecrets("former00", "", control.SecretSettled), true},
		{"expel pi-1", withSecrets("former00", "", control.SecretSettled), false}, // the application's own board
	} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{},
			Statuses: []control.Status{c.before}, After: []control.Status{settled}})
		code, out, errs := a.Do(t, strings.Fields(c.command+" --yes")...)
		_, advice, _ := strings.Cut(out, "restart it now")
		if code != exit.Done || strings.Contains(advice, "\n  web on pi-1\n") != c.named {
			t.Errorf("%s: exit %d: %s%s", c.command, code, out, errs)
		}
	}
}

func TestNewProfileReplacesOnlyADefaultOne(t *testing.T) {
	old, next := clitest.WriteProfile(t, "lab"), clitest.WriteProfile(t, "lab")
	for profile, want := range map[cli.OptionalFlag]string{
		{Text: old}:              "\n  mv " + next + " " + old + "\n",
		{Text: old, Given: true}: "Use " + next,
		{Text: next}:             "Use " + next,
	} {
		a := newTestApp(t)
		a.Laptop = cli.Laptop{Fleet: new(remote.Fleet), ProfileFlag: profile, Profile: new(profiles.Profile)}
		if err := groupOf(a).useNewProfile(&secretFile{path: next}); err != nil ||
			!strings.Contains(a.Out.String(), want) {
			t.Errorf("%+v: %q lacks %q", profile, a.Out, want)
		}
	}
}

func TestRotateStop_SaysWhenItCameTooLate(t *testing.T) {
	for phase, want := range map[string]int{control.SecretSettled: exit.Done, control.SecretBoth: exit.Refused} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir,
			&agenttest.Agent{Statuses: []control.Status{withSecrets("former00", "rotated0", control.SecretComing)},
				After: []control.Status{withSecrets("former00", "", phase)}})
		if code, out, errs := a.Do(t, "rotate", "--stop", "--yes"); code != want {
			t.Errorf("%s: exit %d, want %d: %s%s", phase, code, want, out, errs)
		}
	}
}

func TestAProfileWithASecretFileIsNotRewritten(t *testing.T) {
	for secretFile, rewritten := range map[string]bool{"": true, "lab.secret": false} {
		secret, _ := profiles.NewSecret(nil)
		a := newTestApp(t)
		a.Laptop = cli.Laptop{Fleet: new(remote.Fleet),
			ProfileFlag: cli.OptionalFlag{Text: clitest.WriteProfile(t, "lab")},
			Profile:     &profiles.Profile{Cluster: "lab", Secret: secret, SecretFile: secretFile}}
		if f, err := groupOf(a).chooseSecretFile(cli.OptionalFlag{}, "rotate"); err != nil ||
			(f.replaces != "") != rewritten {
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
		f := &secretFile{path: clitest.WriteProfile(t, "lab"), profile: p, replaces: "profile.yaml"}
		if err := f.dropIfOvertaken(withSecrets(c.present, c.next, c.phase)); err != nil ||
			wholefile.Exists(f.path) != c.kept {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
