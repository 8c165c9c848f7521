package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
)

// runMake runs the project's Makefile as a user would, without the settings of a make that runs this test.
func runMake(t *testing.T, args ...string) (string, error) {
	t.Helper()
	boards.RequirePrograms(t, map[string]string{"make": "make"})
	// This also tells go test that a cached result depends on the file.
	if _, err := os.Stat("../../Makefile"); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "make", append([]string{"-s", "-C", "../.."}, args...)...)
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", boards.RequireEnv+"=")
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestEverySuiteIsStrict(t *testing.T) {
	help, err := runMake(t, "help")
	if err != nil {
		t.Fatalf("%v: %s", err, help)
	}
	suites := slices.DeleteFunc(regexp.MustCompile(`(?m)^\S+`).FindAllString(help, -1), func(target string) bool {
		// make -n would run the recipes of install, test and test-all. The unit tests may skip.
		return slices.Contains([]string{"install", "test", "test-all", "unit", "race"}, target)
	})
	commands := commandsOf(t, suites...)
	strict := regexp.MustCompile(boards.RequireEnv + `=1 go run \S+/testreport run - go test `)
	if n := len(strict.FindAllString(commands, -1)); n < 40 {
		t.Errorf("only %d commands run tests", n)
	}
	for line := range strings.Lines(strict.ReplaceAllString(commands, "")) {
		if strings.Contains(line, "go test ") {
			t.Errorf("this passes even if no test can run; use $(GOTEST): %s", line)
		}
	}
}

func TestSuiteFailsWithoutItsPrograms(t *testing.T) {
	path := t.TempDir()
	for _, name := range []string{"go", "grep"} {
		program, err := exec.LookPath(name)
		if err == nil {
			err = os.Symlink(program, filepath.Join(path, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	emulator := "apt-get install mount qemu-user-static"
	if os.Geteuid() != 0 {
		emulator = "needs root"
	}
	for target, want := range map[string]string{
		"arm64": emulator, "race": "apt-get install gcc", "upgrade-short": "apt-get install git",
	} {
		if out, err := runMake(t, target, "PATH="+path); err == nil || !strings.Contains(out, want) {
			t.Errorf("make %s: %v, want a failure with %q:\n%s", target, err, want, out)
		}
	}
}
