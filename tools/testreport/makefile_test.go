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

// commandsOf returns what make would run for the targets.
func commandsOf(t *testing.T, targets ...string) string {
	t.Helper()
	out, err := runMake(t, append(targets, "-n", "GO=go")...)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.ReplaceAll(out, "\\\n", " ")
}

func variable(t *testing.T, name string) []string {
	t.Helper()
	return strings.Fields(strings.TrimPrefix(commandsOf(t, "--eval", "list: ; echo $("+name+")", "list"), "echo"))
}

// TestEverySuiteIsInATierAndStrict finds a target that no check would run, or that passes on a machine without root.
func TestEverySuiteIsInATierAndStrict(t *testing.T) {
	help, err := runMake(t, "help")
	if err != nil {
		t.Fatalf("%v: %s", err, help)
	}
	tiers := append(variable(t, "RELEASE_CHECK"), variable(t, "SUITES")...)
	// The unit tests may skip, and the Makefile explains record-release.
	exempt := []string{"test", "unit", "race", "record-release"}
	checkNothing := []string{"picture", "bench", "scale", "large-fleet", "size"}
	tests, suites := regexp.MustCompile(`testreport (run|scenarios) `), 0
	for _, target := range regexp.MustCompile(`(?m)^\S+`).FindAllString(help, -1) {
		if slices.Contains(exempt, target) {
			continue
		}
		for line := range strings.Lines(commandsOf(t, target)) {
			if !tests.MatchString(line) && !strings.Contains(line, "go test ") {
				continue
			}
			if suites++; !tests.MatchString(line) || !strings.Contains(line, boards.RequireEnv+"=1 ") {
				t.Errorf("make %s passes even if no test can run; use $(GOTEST): %s", target, line)
			}
			if !slices.Contains(tiers, target) && !slices.Contains(checkNothing, target) {
				t.Errorf("make %s is in no tier", target)
			}
		}
	}
	if suites < 30 {
		t.Errorf("only %d commands run tests", suites)
	}
}

// TestRaceLeavesNoPackageOut also checks that a release uses the race detector for more packages than a commit.
func TestRaceLeavesNoPackageOut(t *testing.T) {
	units := variable(t, "UNITS")
	for setting, racesAll := range map[string]bool{"MUSTER_LONG=": false, "MUSTER_LONG=1": true} {
		var raced, all []string
		for line := range strings.Lines(commandsOf(t, "race", setting)) {
			if !strings.Contains(line, " -skip ") {
				continue
			}
			for _, word := range strings.Fields(line[strings.LastIndex(line, "'"):])[1:] {
				dir := strings.TrimPrefix(word, "./")
				if all = append(all, dir); strings.Contains(line, " -race ") {
					raced = append(raced, dir)
				}
			}
		}
		if !slices.Equal(slices.Sorted(slices.Values(all)), slices.Sorted(slices.Values(units))) {
			t.Errorf("%s: make race tests %v, want each of %v once", setting, all, units)
		}
		if !slices.Contains(raced, "discovery") || slices.Contains(raced, "agent/doctor") != racesAll {
			t.Errorf("%s: the race detector runs on %v", setting, raced)
		}
	}
}

// A search records a pass of the whole suite, which a release then relies on.
func TestSearchRefusesAPartOfASuite(t *testing.T) {
	for _, setting := range []string{"RUN=PostgreSQL", "RECIPE=go.md", "STEPS=restart", "RELEASED=1"} {
		name, _, _ := strings.Cut(setting, "=")
		if out, err := runMake(t, "search", "-n", setting); err == nil || !strings.Contains(out, name) {
			t.Errorf("make search %s: %v, want a refusal that names %s:\n%s", setting, err, name, out)
		}
	}
	commandsOf(t, "search", "SEARCHES=sim", "SEED=7", "SEEDS=1000000", "RUN=.")
}

func TestSuiteFailsWithoutItsPrograms(t *testing.T) {
	path := t.TempDir()
	for _, name := range []string{"go", "sed"} {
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
		"arm64": emulator, "race": "apt-get install gcc",
	} {
		if out, err := runMake(t, target, "PATH="+path); err == nil || !strings.Contains(out, want) {
			t.Errorf("make %s: %v, want a failure with %q:\n%s", target, err, want, out)
		}
	}
}
