package main

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// notInReleaseCheck has the targets that run tests and are no stage of the release check, each with the reason.
var notInReleaseCheck = map[string]string{
	"unit":           "race runs the same tests",
	"boards-short":   "part of boards",
	"upgrade-short":  "part of upgrade",
	"record-release": "writes the record of a release",
	"picture":        "writes the README's picture",
	"bench":          "prints figures",
	"crowd":          "prints figures",
	"scale":          "prints figures",
	"size":           "prints figures",
}

// runsTwice has the tests that two stages of the release check run, each with the reason.
var runsTwice = map[string]string{
	"bootstrap/etcd TestRemakeLosesNothing": "race has four rounds with the race detector, chaos has fifty without",
}

// inRelease makes the Makefile behave as it does within a release check.
const inRelease = "TREE=any"

func releaseStages(t *testing.T) []string {
	t.Helper()
	out, err := runMake(t, inRelease, "--eval", "list: ; @echo $(FIRST) $(WAITERS) $(WORKERS) $(LAST_ONES)", "list")
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.Fields(out)
}

// commandsOf returns what make would run. It would run recipes that call make even with -n, so the shell does nothing.
func commandsOf(t *testing.T, args ...string) string {
	t.Helper()
	out, err := runMake(t, append(args, "-n", "SHELL=true", "MAKE=true", "GO=go")...)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.ReplaceAll(out, "\\\n", " ")
}

func TestReleaseCheckHasEverySuite(t *testing.T) {
	stages := releaseStages(t)
	for _, stage := range []string{"lint", "race", "api", "cross"} { // these call no go test themselves
		if !slices.Contains(stages, stage) {
			t.Errorf("%s is no stage", stage)
		}
	}
	if len(slices.Compact(slices.Sorted(slices.Values(stages)))) != len(stages) {
		t.Errorf("a stage runs twice: %v", stages)
	}
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	excused := maps.Clone(notInReleaseCheck)
	for _, rule := range regexp.MustCompile(`(?m)^([a-z0-9-]+):.*((?:\n\t.*)+)`).FindAllStringSubmatch(string(makefile), -1) {
		if target := rule[1]; regexp.MustCompile(`\$\((GOTEST|UNITTEST|WORLDS|FUZZ)\)`).MatchString(rule[2]) {
			if delete(excused, target); slices.Contains(stages, target) == (notInReleaseCheck[target] != "") {
				t.Errorf("%s must be either a stage of the release check or in notInReleaseCheck", target)
			}
		}
	}
	for target := range excused {
		t.Errorf("notInReleaseCheck names %s, which runs no tests", target)
	}
}

// testsByPackage reads the names of all tests from the source.
func testsByPackage(t *testing.T) map[string][]string {
	t.Helper()
	tests, root := map[string][]string{}, os.DirFS("../..")
	declared := regexp.MustCompile(`(?m)^func (Test\w*)\(\w+ \*testing\.T\)`)
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && slices.Contains([]string{".git", "bin", "dist", "testdata"}, d.Name()) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(root, name)
		for _, m := range declared.FindAllStringSubmatch(string(text), -1) {
			tests[path.Dir(name)] = append(tests[path.Dir(name)], m[1])
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return tests
}

// selects reports whether the arguments of a go test choose a test.
func selects(args []string, pkg, test string) bool {
	matches := func(flag string, without bool) bool {
		i := slices.Index(args, flag)
		if i < 0 {
			return without
		}
		return regexp.MustCompile(strings.Trim(args[i+1], "'")).MatchString(test)
	}
	return (slices.Contains(args, "./"+pkg) || slices.Contains(args, "muster/"+pkg)) &&
		matches("-run", true) && !matches("-skip", false)
}

// TestReleaseCheckRunsEachTestOnce holds the packages, -run and -skip of all stages against the tests in the source.
func TestReleaseCheckRunsEachTestOnce(t *testing.T) {
	units, err := runMake(t, "--eval", "list: ; @echo $(UNITS)", "list")
	if err != nil {
		t.Fatalf("%v: %s", err, units)
	}
	// race calls unit.
	commands := commandsOf(t, append(releaseStages(t), inRelease, "unit", "RACE=-race", "UNITS="+strings.TrimSpace(units))...)
	calls := regexp.MustCompile(` go test [^;\n]*`).FindAllString(commands, -1)
	tests := testsByPackage(t)
	if len(tests) < 50 {
		t.Errorf("only %d packages have tests", len(tests))
	}
	for pkg, names := range tests {
		for _, test := range names {
			by := slices.DeleteFunc(slices.Clone(calls), func(call string) bool { return !selects(strings.Fields(call), pkg, test) })
			want := 1
			if runsTwice[pkg+" "+test] != "" {
				want = 2
			}
			if len(by) != want {
				t.Errorf("%s %s is chosen %d times, want %d: %.200q", pkg, test, len(by), want, by)
			}
		}
	}
}
