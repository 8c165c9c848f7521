package containers

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/internal/testbuild"
)

// TestCardsProfile checks, without boards, that the recipe overwrites no profile or key, and that its profiles stay valid
// when the user uncomments the remaining defaults.
func TestCardsProfile(t *testing.T) {
	boards.Require(t, Needed())
	t.Parallel()
	agent, err := testbuild.Agent()
	if err != nil {
		t.Fatal(err)
	}
	o := cardOwner{recipe: strings.ReplaceAll(setupPages(t), "$ agent init", "$ agent init --no-passphrase")}
	for name, c := range map[string]struct{ typed, want []string }{
		"PostgreSQL": {o.commands(cardsSetup)[:1], []string{":8008/read-only"}},
		"k3s":        {o.commands(k3sSetup)[:1], []string{"checks: []", "gossip_port: 7947"}},
	} {
		t.Run(name, func(t *testing.T) {
			home, bin := t.TempDir(), t.TempDir()
			if err := os.Symlink(agent, filepath.Join(bin, "agent")); err != nil {
				t.Fatal(err)
			}
			types := func(succeeds bool, commands ...string) string {
				t.Helper()
				// Without a network of its own, "agent init" would look for fleets on that of the host.
				cmd := exec.CommandContext(t.Context(), "unshare", "--net", "bash", "-ec", strings.Join(commands, "\n"))
				cmd.Dir, cmd.Env = home, []string{"HOME=" + home, "PATH=" + bin + ":/usr/bin:/bin"}
				out, err := cmd.CombinedOutput()
				if (err == nil) != succeeds {
					t.Fatalf("%q: error %v, want success %t: %s", commands, err, succeeds, out)
				}
				return strings.TrimSpace(string(out))
			}
			types(true, c.typed...)

			// A setting is accepted, and the command then fails only because there are no boards.
			types(true, "code=0", "MUSTER_PROFILE=$(echo */muster.yaml) "+changeASetting+
				" --yes --board 127.0.0.1 || code=$?", "test $code = 3")

			types(true, "sha256sum */muster.yaml* .config/muster/* >sums")
			types(false, c.typed[0])
			types(true, "sha256sum --check sums")

			shown := types(true, "agent profile show */muster.yaml")
			for _, want := range append(c.want, types(true, "tail -n 1 .config/muster/owner.pub")) {
				if !strings.Contains(shown, want) {
					t.Errorf("the profile lacks %q:\n%s", want, shown)
				}
			}
			types(true, `sed -i -E 's/^( *)#([a-z_]+:)/\1\2/' */muster.yaml`, "grep '^  probation:' */muster.yaml",
				"agent profile check */muster.yaml")
		})
	}
}
