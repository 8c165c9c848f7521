package main

import (
	"strings"
	"testing"

	"muster/cmd/agent/internal/exit"
)

func TestVersionFlagAndLinkedCommit(t *testing.T) {
	version, commit = "1.2.3+5.g0123456789ab", "0123456789abcdef"
	t.Cleanup(func() { version, commit = "", "" })
	_, command, _ := newTestApp(t).Do(t, "version")
	code, flag, errs := newTestApp(t).Do(t, "--version")
	if code != exit.Done || flag != command || !strings.HasPrefix(flag, "agent  "+version+"\ncommit "+commit+"\n") {
		t.Errorf("exit %d: %s%s\nthe verb prints:\n%s", code, flag, errs, command)
	}
}

func TestVersionAndCompletion(t *testing.T) {
	_, out, _ := newTestApp(t).Do(t, "version")
	for _, want := range []string{"agent  " + release, "etcd   3.", "go     go1.", "arch   linux/"} {
		if !strings.Contains(out, want) {
			t.Errorf("version lacks %q:\n%s", want, out)
		}
	}
	for shell, want := range map[string]string{"bash": "__start_agent", "zsh": "#compdef agent",
		"fish": "complete -c agent"} {
		code, out, errs := newTestApp(t).Do(t, "completion", shell)
		if code != exit.Done || errs != "" || !strings.Contains(out, want) {
			t.Errorf("%s: exit %d, stderr %q", shell, code, errs)
		}
	}
}

func TestCompletionUnderTheSecondName(t *testing.T) {
	for shell, want := range map[string]string{"bash": "-F __start_muster muster", "zsh": "#compdef muster",
		"fish": "complete -c muster"} {
		a := newTestApp(t)
		a.CalledAs = "muster"
		if code, out, errs := a.Do(t, "completion", shell); code != exit.Done || !strings.Contains(out, want) {
			t.Errorf("%s: exit %d, stderr %q", shell, code, errs)
		}
	}
}
