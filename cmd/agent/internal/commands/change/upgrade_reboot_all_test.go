package change

import (
	"encoding/base64"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
)

// signingHome makes a home with a signing key and packages, which are named after their versions. It returns the key.
func signingHome(t *testing.T) string {
	t.Chdir(t.TempDir())
	for _, version := range []string{"1.0", "1.1", "1.2"} {
		clitest.MustWrite(t, version, signedtest.Deb("muster", version, "arm64"))
		clitest.MustWrite(t, version+"-pc", signedtest.Deb("muster", version, "amd64"))
	}
	_, line, _ := newTestApp(t).OnLaptop(t, "owner new --no-passphrase")
	return strings.Trim(strings.TrimPrefix(line, "owner_keys: "), "[\"]\n")
}

// fleetRunning has one online board with the first version, and an offline one for each further version.
func fleetRunning(t *testing.T, key string, versions ...string) (*clitest.Harness, *fakeStarter) {
	a := newTestApp(t)
	a.Environ = append(a.Environ, "HOME=.")
	var s control.Status
	for i := range versions {
		s.Boards = append(s.Boards, control.BoardSeen{Alive: i == 0, Version: &versions[i]})
	}
	f := &fakeStarter{Agent: &agenttest.Agent{Statuses: []control.Status{s}}, key: key,
		after: control.Report{Name: "b1",
			Following: &control.Following{Package: agenttest.Now.Unix(), Reboot: agenttest.Now.Unix()}},
		before: control.Report{Name: "b1", Version: versions[0], Following: &control.Following{Arch: "arm64"},
			Settings: map[string]string{"owner_keys": key}}}
	f.serve(t, a)
	return a, f
}

func TestUpgradeAll(t *testing.T) {
	key := signingHome(t)
	for _, step := range []struct {
		runs, command string
		code          int
		says, signs   string
	}{
		{"1.0", "upgrade 1.1", exit.BadUsage, "no copy of muster_1.0_arm64.deb", ""},
		{"1.0", "upgrade 1.1 --from 1.1", exit.BadUsage, "both version 1.1", ""},
		{"1.0", "upgrade 1.1-pc", exit.BadUsage, "each architecture", ""},
		{"1.0", "upgrade 1.1 --from 1.0", exit.Done, "upgrade 1 board from 1.0 to 1.1", "1.1 1.0"},
		{"1.1", "upgrade 1.1", exit.Done, "already run version 1.1", ""},
		{"1.1", "upgrade 1.1 1.2", exit.BadUsage, "different versions", ""},
		{"1.1", "upgrade 1.2", exit.Done, "finished", "1.2 1.1"},
		{"1.1 1.0 0.9", "upgrade 1.2", exit.Done, "finished", "1.2 1.1 1.0"},
		{"1.2", "upgrade 1.1", exit.BadUsage, "to downgrade", ""},
		{"1.0", "upgrade 1.1 1.1-pc --from 1.0 1.0-pc", exit.Done, "finished", "1.1 1.1 1.0 1.0"},
		{"1.0", "reboot", exit.Done, "reboot 1 board, one at a time (", "reboot"},
	} {
		a, f := fleetRunning(t, key, strings.Fields(step.runs)...)
		code, out, errs := a.Do(t, strings.Fields(step.command+" --all --yes")...)
		var signs []string
		if e := f.seen.Load(); e != nil {
			request, err := signed.Verify(*e, []string{key}, "lab")
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range request.Packages {
				signs = append(signs, p.Version)
			}
			if signs == nil {
				signs = []string{string(request.Kind)}
			}
		}
		if code != step.code || !strings.Contains(out+errs, step.says) ||
			!slices.Equal(signs, strings.Fields(step.signs)) ||
			f.started.Load() != (signs != nil) {
			t.Errorf("%+v: exit %d, signed %q: %s%s", step, code, signs, out, errs)
		}
	}
}

func TestUpgradeAllSignsNoPackageThatHasChanged(t *testing.T) {
	key := signingHome(t)
	newTestApp(t).OnLaptop(t, "rollout sign --cluster lab --new 1.1 --from 1.0")
	kept, _ := filepath.Glob(".local/share/muster/packages/lab/*_1.1_arm64.deb")
	if len(kept) != 1 {
		t.Fatalf("kept %q", kept)
	}
	other := strings.Replace(string(signedtest.Deb("muster", "1.1", "arm64")), "..YZ", "!.YZ", 1)
	clitest.MustWrite(t, kept[0], []byte(other))
	a, f := fleetRunning(t, key, "1.1")
	if code, _, errs := a.Do(t, "upgrade", "1.2", "--all", "--yes"); code != exit.BadUsage || f.seen.Load() != nil ||
		!strings.Contains(errs, "add --from") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

func TestNoSignatureLeavesWithoutConfirmation(t *testing.T) {
	a, f := fleetRunning(t, signingHome(t), "1.0")
	viewer, terminal := clitest.OpenTerminal(t)
	a.Stdin, a.Stderr = terminal, terminal
	if _, err := viewer.WriteString("n\n"); err != nil {
		t.Fatal(err)
	}
	if code, _, _ := a.Do(t, "reboot", "--all"); code != exit.Failed || f.seen.Load() != nil || f.started.Load() {
		t.Errorf("exit %d, and the board has seen %v", code, f.seen.Load())
	}
}

func TestOtherMistakesAreReportedBeforeThePassphraseIsNeeded(t *testing.T) {
	key := signingHome(t)
	// Only the header of an encrypted key is needed, and a real one takes seconds to derive.
	locked := append([]byte("EdScB2"), make([]byte, 152)...)
	clitest.MustWrite(t, "locked.key", []byte(base64.StdEncoding.EncodeToString(locked)))
	for _, c := range []struct{ runs, command, says string }{
		{"", "upgrade 1.1 --from 1.0", "--profile"},
		{"", "reboot", "--profile"},
		{"1.0", "upgrade 1.1", "add --from"},
		{"1.1", "upgrade 1.1", "already run version 1.1"},
		{"1.0", "reboot", "cannot ask for the passphrase"},
	} {
		a := newTestApp(t)
		if c.runs != "" {
			a, _ = fleetRunning(t, key, c.runs)
		}
		_, out, errs := a.Do(t, strings.Fields(c.command+" --all --yes --key locked.key")...)
		if !strings.Contains(out+errs, c.says) {
			t.Errorf("%+v: %s%s", c, out, errs)
		}
	}
}
