package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/program"
	"muster/internal/problem"
	"muster/internal/signed/signedtest"
)

// noPaths are the placeholders, and the flags without one, that never name a file.
var noPaths = strings.Fields(`ADDRESS ARGUMENT ATTEMPT BOARD COMMAND CONDITION HOST ID IP KEY N NAME PORT PREFIX
	PRE_REBOOT_COMMAND SNAPSHOT TEMPLATE TIME USER VALUE --cluster --identity --interface --name`)

// pathPlaces calls visit for each argument ("") and flag that is not known to be something else than a path.
func pathPlaces(cmd *cobra.Command, visit func(command, flag string)) {
	mayBePath := func(text string) bool {
		return slices.ContainsFunc(regexp.MustCompile(`[A-Z][A-Z_]*`).FindAllString(text, -1), func(word string) bool {
			return !slices.Contains(noPaths, word)
		})
	}
	if mayBePath(regexp.MustCompile(`--[a-z-]+ [A-Z]+`).ReplaceAllString(cmd.Use, "")) {
		visit(cli.CommandName(cmd), "")
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if slices.Contains([]string{"bool", "int", "int64", "duration", "word"}, f.Value.Type()) ||
			f.Name == "profile" &&
				!cmd.HasParent() {
			return
		}
		name, _ := pflag.UnquoteUsage(f)
		if mayBePath(name) || name == strings.ToLower(name) && !slices.Contains(noPaths, "--"+f.Name) ||
			name == "stringArray" || strings.Contains(f.Usage, " file") {
			visit(cli.CommandName(cmd), "--"+f.Name)
		}
	})
	for _, below := range cmd.Commands() {
		pathPlaces(below, visit)
	}
}

// TestDashes_CoverAllVerbs gives "-" to every path of every command.
func TestDashes_CoverAllVerbs(t *testing.T) {
	t.Chdir(t.TempDir())
	deb := filepath.Join(t.TempDir(), "a.deb")
	clitest.MustWrite(t, deb, signedtest.Deb("muster", "1.1", "arm64"))
	needs := map[string]string{
		"upgrade --key": deb + " --all --yes", "upgrade --profile": deb + " --all", "reboot --key": "--all --yes",
		"reboot --profile": "--all", "install --package": "pi", "install --profile": "pi",
		"cert issue --out": "web", "etcdctl --profile": "get a",
		"profile show --out": "--full " + clitest.WriteProfile(t, "lab"),
		"recover --from":     "--yes", "restore ": "--yes", "snapshot save --profile": "a.db", "upgrade --from": "a.deb",
		"rollout sign --key": "--cluster lab --reboot", "owner new --passphrase-file": "--key a.key",
		"profile set --profile":   "voters=3",
		"profile apply --profile": "a.yaml", "rollout start --profile": "a.rollout", "snapshot rm --profile": "0001",
		"cert issue --profile": "web", "cert revoke --profile": "web", "expel --profile": "pi --out a.yaml",
		"expel --out": "pi", "forget --profile": "pi", "salvage --profile": "--dismiss a",
		"leave --profile": "--board pi", "yield --profile": "--board pi", "claim --profile": "--board pi",
		"postgresql dump --profile": "a.sql.gz", "postgresql load --profile": "a.sql.gz --yes", "postgresql load ": "--yes",
		"hostname --profile": "a --board pi", "postgresql promote --profile": "pi",
	}
	pathPlaces(newTestApp(t).Root(), func(command, flag string) {
		place := command + " " + flag
		d, ok := program.DashOf(command, flag)
		if !ok {
			t.Errorf("%s: add it to dashes, or to noPaths", place)
			return
		}
		a, want := newTestApp(t), "is empty"
		switch {
		case flag == "--passphrase-file" && command != "owner new": // the same code, but it takes 1 GiB to get there
			return
		case flag == "--key" && command != "reboot" && slices.Contains(problem.SignedVerbs, command):
			return // the same code as for reboot, but a board has to answer first
		case d.Refusal != "":
			want = d.Refusal
		case d.Writes && d.NoTerminal != "":
			_, a.Stdout = clitest.OpenTerminal(t)
			want = "standard output is a terminal"
		case d.Writes:
			want = "secret: "
		}
		code, out, errs := a.Piped(t, "", place+" - "+needs[place])
		here, _ := os.ReadDir(".")
		there, _ := os.ReadDir(a.RunDir)
		if !strings.Contains(out+errs, want) || len(here)+len(there) > 0 || d.Refusal != "" && code != exit.BadUsage {
			t.Errorf("%s -: exit %d, made %v %v, want %q: %s", place, code, here, there, want, errs)
		}
	})
}

func TestDashes_Refusals(t *testing.T) {
	t.Chdir(t.TempDir())
	for line, want := range map[string]string{
		"snapshot verify - -":                             "given twice",
		"rollout sign --key - --passphrase-file -":        "given twice",
		"rollout sign --new a.deb -":                      "more than once",
		"rollout start -":                                 "standard input is used for the file",
		"restore -":                                       "standard input is used for the file",
		"join --foreground --exit-with-stdin --profile -": "cannot be used together",
		"--state-dir=- etcdctl get a":                     "a directory is required",
		"--profile - status":                              "standard input:1: ",
		"etcdctl snapshot save -":                         "only write to a file",
		"etcdctl snapshot save a.db --profile -":          "standard input:1: ",
		"etcdutl snapshot restore a.db --data-dir=-":      "only on files",
		"profile check ./-":                               "no such file",
	} {
		if code, _, errs := newTestApp(t).Piped(t, "no: 1", line); code != exit.BadUsage ||
			!strings.Contains(errs, want) {
			t.Errorf("%s: exit %d: %s", line, code, errs)
		}
	}
}

func TestFileArguments_RefuseWhatIsNoFile(t *testing.T) {
	t.Chdir(agenttest.ShortDir(t))
	if err := errors.Join(syscall.Mkfifo("fifo", 0o600), os.Mkdir("dir", 0o700)); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"restore --yes", "restore --check", "recover --yes --from",
		"recover --check --from",
		"snapshot verify", "etcdutl hashkv", "profile check", "profile show", "join --profile", "salvage"} {
		for _, path := range []string{"./fifo", "/dev/null", "./dir"} {
			t.Run(command+" "+path, func(t *testing.T) {
				a := newTestApp(t) // no agent answers: the file is refused before it is asked
				want := "not a regular file"
				if command == "salvage" {
					want = "specify an etcd data directory"
				}
				if strings.HasPrefix(command, "recover") && path == "./dir" {
					want = "there is no usable snapshot in or below ./dir"
				}
				code := a.Start(t.Context(), t, append(strings.Fields(command), path)...)()
				if code != exit.Failed || !strings.Contains(a.Err.String(), want) {
					t.Errorf("exit %d: %s", code, a.Err)
				}
			})
		}
	}
}
