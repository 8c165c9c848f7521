package change

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

func TestProfileNew(t *testing.T) {
	code, out, errs := newTestApp(t).Do(t, "profile", "new", "--cluster", "barn", "--boards", "5", "--voters", "5",
		"--seed", "10.0.0.211", "--seed", "barn.example:7000", "--hostname", "barn-{id}")
	if code != exit.Done || errs != "" {
		t.Fatalf("exit %d: %s", code, errs)
	}
	p, err := profiles.Parse("new", []byte(out))
	if err != nil {
		t.Fatal(err)
	}
	if p.Cluster != "barn" || p.Boards != 5 || p.Voters != 5 || len(p.Discovery.Seeds) != 2 ||
		p.Discovery.Seeds[1].Port != 7000 || p.Hostname != "barn-{id}" {
		t.Errorf("profile: %+v", p)
	}
	_, out, _ = newTestApp(t).Do(t, "profile", "new")
	if p, err = profiles.Parse("new", []byte(out)); err != nil || p.Cluster != "lab" {
		t.Errorf("by default: %+v, %v", p, err)
	}
}

func TestProfileNewRefusesWhatNoProfileTakes(t *testing.T) {
	code, out, errs := newTestApp(t).Do(t, "profile", "new", "--cluster", "-x", "--boards", "2", "--voters", "3")
	if code != exit.BadUsage || out != "" {
		t.Errorf("exit %d, stdout %q", code, out)
	}
	for _, want := range []string{`cluster: "-x" begins or ends`, "voters: ",
		"agent: profile new: cannot create a profile from these flags: 2 problems"} {
		if !strings.Contains(errs, want) {
			t.Errorf("stderr lacks %q:\n%s", want, errs)
		}
	}
}

func TestProfileCheck(t *testing.T) {
	path := clitest.WriteProfile(t, "lab")
	code, out, errs := newTestApp(t).Do(t, "profile", "check", path)
	if code != exit.Done || errs != "" || !strings.HasPrefix(out,
		path+": ok: cluster lab, 4 boards, 3 voters, bootstrap mode auto, fingerprint ") {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}

	bad := filepath.Join(t.TempDir(), "bad.yaml")
	if err := os.WriteFile(bad, []byte("clutser: lab\nboards: three\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, errs = newTestApp(t).Do(t, "profile", "check", bad)
	lines := strings.Split(strings.TrimSuffix(errs, "\n"), "\n")
	if code != exit.BadUsage || out != "" || len(lines) != 4 {
		t.Errorf("exit %d, stdout %q, stderr:\n%s", code, out, errs)
	}
	for _, line := range lines {
		if !strings.HasPrefix(line, bad+":") {
			t.Errorf("not FILE:LINE: %s", line)
		}
	}
}

func TestProfileShow(t *testing.T) {
	path := clitest.WriteProfile(t, "lab")
	p, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	a := newTestApp(t)
	if code, _, errs := a.Do(t, "profile", "show"); code != exit.Failed || !strings.Contains(errs,
		"this board has no profile") {
		t.Errorf("exit %d: %s", code, errs)
	}
	if _, err := a.Daemon.Place(filepath.Join(a.RunDir, "etc"), filepath.Join(a.RunDir, "state"), path); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"profile", "show"}, {"profile", "show", path}} {
		code, out, _ := a.Do(t, args...)
		if code != exit.Done || !strings.Contains(out, "gossip_port: 7946") ||
			strings.Contains(out, p.Secret.Reveal()) {
			t.Errorf("%q: exit %d:\n%s", args, code, out)
		}
	}
}

// TestProfileFullCanFoundAgain: the profile that is kept beside a snapshot must be able to start a fleet.
func TestProfileFullCanFoundAgain(t *testing.T) {
	path, out := clitest.WriteProfile(t, "lab"), filepath.Join(t.TempDir(), "kept.yaml")
	a := newTestApp(t)
	if code, text, _ := a.Do(t, "profile", "show", "--full", path); code != exit.BadUsage || text != "" {
		t.Errorf("into a pipe: exit %d: %s", code, text)
	}
	if code, _, errs := a.Do(t, "profile", "show", "--full", "--out", out, path); code != exit.Done {
		t.Fatalf("exit %d: %s", code, errs)
	}
	want, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := profiles.Load(out); err != nil || string(got.YAML(true)) != string(want.YAML(true)) {
		t.Errorf("the kept profile is not the fleet's: %v", err)
	}
}

func TestProfileFullOfALaterBoardCanFoundAgain(t *testing.T) {
	first, err := profiles.Load(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	later := filepath.Join(t.TempDir(), "later.yaml")
	clitest.MustWrite(t, later, first.JoinOnly().Portable())
	for _, file := range []string{"", later} {
		a := newTestApp(t)
		if _, err := a.Daemon.Place(a.RunDir+"/etc", a.RunDir+"/state", later); err != nil {
			t.Fatal(err)
		}
		_, out, errs := a.Do(t, strings.Fields("profile show --full --out - "+file)...)
		if got, err := profiles.Parse("", []byte(out)); err != nil || !got.Equal(first) {
			t.Errorf("file %q: the backup is not the profile of the first boards: %v %s", file, err, errs)
		}
	}
}

func TestProfileJoinOnlyKeepsTheSecretClose(t *testing.T) {
	path := clitest.WriteProfile(t, "lab")
	p, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	code, out, errs := newTestApp(t).Do(t, "profile", "show", path, "--join-only")
	if code != exit.BadUsage || out != "" ||
		!strings.Contains(errs, "standard output is not a terminal\n  hint: add --out FILE") {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}

	file := filepath.Join(t.TempDir(), "join.yaml")
	code, out, errs = newTestApp(t).Do(t, "profile", "show", path, "--join-only", "--out", file)
	if code != exit.Done || errs != "" || strings.Contains(out, p.Secret.Reveal()) {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}
	joins, err := profiles.Load(file)
	if err != nil || !joins.Equal(p.JoinOnly()) || joins.Founding != profiles.FoundingNever {
		t.Errorf("join-only profile: %v, %v", joins, err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}

	if err := os.WriteFile(file, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, errs = newTestApp(t).Do(t, "profile", "show", path, "--join-only", "--out", file)
	if kept, _ := os.ReadFile(file); code != exit.Failed || string(kept) != "mine" ||
		!strings.Contains(errs, "never overwritten") {
		t.Errorf("exit %d, file %q, stderr %q", code, kept, errs)
	}
	link := filepath.Join(t.TempDir(), "link.yaml")
	target := filepath.Join(t.TempDir(), "target")
	if err := os.Symlink(target, link); err != nil {
		t.Fatal(err)
	}
	newTestApp(t).Do(t, "profile", "show", path, "--join-only", "--out", link)
	if _, err := os.Stat(target); err == nil {
		t.Error("a link was followed")
	}
}

func TestProfileShowWarnsOfValuesThatAreNotInForce(t *testing.T) {
	installed := clitest.WriteProfile(t, "lab")
	for running, want := range map[string]bool{installed: false, clitest.WriteProfile(t, "lab"): true} {
		a := newTestApp(t)
		if _, err := a.Daemon.Place(filepath.Join(a.RunDir, "etc"), filepath.Join(a.RunDir, "state"),
			installed); err != nil {
			t.Fatal(err)
		}
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.RunsWith(t, running)}})
		if code, _, errs := a.Do(t, "profile", "show"); code != exit.Done ||
			strings.Contains(errs, "only when the agent restarts") != want {
			t.Errorf("exit %d: %q", code, errs)
		}
	}
}
