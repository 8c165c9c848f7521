package sshinstall

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestFeedSecretBelowSudo(t *testing.T) {
	// This sudo takes the password "word" if it has the option -S.
	const program = "#!/bin/sh\n[ $1 = -n ] || { read -r line && [ $line = word ] || exit; shift 3; }\nshift\nexec \"$@\" 3<&-\n"
	for _, password := range []string{"", "word"} {
		temporary := t.TempDir()
		t.Setenv("TMPDIR", temporary)
		s, _ := localShell(t, map[string]string{"bin/sudo": program})
		h := &host{shell: s, sudo: &sudo{password}}
		if err := h.sudo.enter(t.Context(), s); err != nil {
			t.Fatal(err)
		}
		secret := strings.Repeat("'$(x) \\n %s\n\n", 20000) // more than a pipe holds
		_, err := h.feedSecret(t.Context(), "sha256sum; exit 5", secret)
		if failed, ok := errors.AsType[*scriptError](err); !ok || failed.code != 5 ||
			!strings.HasPrefix(failed.said, sum(secret)) {
			t.Errorf("password %q: %v", password, err)
		}
		if said, err := s.run(t.Context(), "flag works true"); said != "works" || err != nil {
			t.Errorf("afterwards: %q, %v", said, err)
		}
		s.close()
		if left, _ := os.ReadDir(temporary); len(left) > 0 {
			t.Errorf("the session has left %v", left)
		}
	}
}

func TestPasswordIsNotRunIfSudoFails(t *testing.T) {
	s, root := localShell(t, map[string]string{"bin/sudo": "#!/bin/sh\nexit 1\n"})
	err := (&sudo{"touch " + root + "/ran"}).enter(t.Context(), s)
	if _, missing := os.Stat(root + "/ran"); err == nil || missing == nil {
		t.Errorf("the user's shell has gone on: %v", err)
	}
}
