package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// sampleScenarios note each run in a file outside the checkout, where Go's cache does not look.
const sampleScenarios = `package sample

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster/integration/rig"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

func agent(t *testing.T) {
	os.WriteFile(filepath.Join(os.Getenv("RAN"), t.Name()), nil, 0o644)
	for range 1 + rand.N(10000) { // like a scenario's polls, which read the environment for each command
		os.Getenv("MUSTER_BEFORE")
	}
	path, err := testbuild.Agent()
	if err == nil {
		err = exec.Command(path).Run()
	}
	if err != nil || !rig.Works {
		t.Fatal(err)
	}
}

func TestPlain(t *testing.T) {
	agent(t)
	if _, err := testbuild.Program("another", "muster/cmd/agent"); err != nil {
		t.Error(err)
	}
}
func TestLong(t *testing.T)  { testtier.Long(t); agent(t) }
func TestTimed(t *testing.T) { agent(t); testtier.Timed(t).AtMost("it", 2, 1) }
func TestManual(t *testing.T) {
	agent(t)
	if text, _ := os.ReadFile("../../docs/README.md"); string(text) == "wrong" {
		t.Error("the manual is wrong")
	} else if string(text) == "right for now" {
		// Go stores no result that depends on a file of the last two seconds.
		exec.Command("sh", "-c", "printf wrong >../../docs/README.md; sleep 2.1").Run()
	}
}
`

// sampleCheckout makes a small checkout with the real testbuild and testtier the working directory.
func sampleCheckout(t *testing.T) (write func(name, text string)) {
	buildCache, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	root, age := t.TempDir(), time.Hour
	for _, pkg := range []string{"internal/testbuild", "internal/testtier"} {
		if err := os.CopyFS(filepath.Join(root, pkg), os.DirFS("../../"+pkg)); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(root)
	t.Setenv("GOCACHE", strings.TrimSpace(string(buildCache)))
	t.Setenv("PATH", os.Getenv("PATH")) // to have it restored
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	for _, name := range []string{testtier.LongEnv, testtier.ExtendedEnv, testtier.SpeedEnv, testbuild.SourcesEnv,
		testbuild.AgentEnv, testbuild.BeforeEnv} {
		t.Setenv(name, "")
	}
	write = func(name, text string) {
		age -= time.Second // Go stores no result that depends on a file of the last two seconds
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(name, time.Time{}, time.Now().Add(-age)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"agent/DESIGN.md", "bootstrap/x", "discovery/x", "packaging/postinst", "profiles/x",
		"releases/x", "systemd/x", "LICENSE", "go.sum", "tools/nfpm.mod", "tools/nfpm.sum", "docs/README.md"} {
		write(name, "")
	}
	write("go.mod", "module muster\ngo 1.25\n")
	write("cmd/agent/main.go", "package main\nfunc main() {}")
	write("integration/rig/rig.go", "package rig\nvar Works = true")
	write("integration/sample/sample_test.go", sampleScenarios)
	return write
}

// TestOnlyWhatHasChangedOrFailedRunsAgain runs the real go test, because the answer lies in its cache.
func TestOnlyWhatHasChangedOrFailedRunsAgain(t *testing.T) {
	write, ran := sampleCheckout(t), t.TempDir()
	t.Setenv("RAN", ran)
	const short = "TestManual TestPlain TestTimed"
	for _, step := range []struct {
		name, file, text, env string
		want                  string
		fails                 bool
	}{
		{name: "the first run", want: short},
		{name: "nothing has changed"},
		{name: "a document among the sources", file: "agent/DESIGN.md", text: "more"},
		{name: "a unit test", file: "cmd/agent/main_test.go", text: "package main"},
		{name: "the release check", env: testtier.LongEnv, want: "TestLong"},
		{name: "another stage", env: testbuild.BeforeEnv, want: short},
		{name: "the first stage again"},
		{name: "the other stage again", env: testbuild.BeforeEnv},
		{name: "the limits on speed", env: testtier.SpeedEnv, want: "TestTimed", fails: true},
		{name: "a wrong manual", file: "docs/README.md", text: "wrong", want: "TestManual", fails: true},
		{name: "a failure is not stored", want: "TestManual", fails: true},
		{name: "an edit while its reader runs", file: "docs/README.md", text: "right for now", want: "TestManual"},
		{name: "that edit has not passed", want: "TestManual", fails: true},
		{name: "a correct manual", file: "docs/README.md", text: "right", want: "TestManual"},
		{name: "the packaging", file: "packaging/postinst", text: "exit 0", want: short},
		{name: "the rig", file: "integration/rig/rig.go", text: "package rig\nvar Works = false", want: short, fails: true},
		{name: "the rig as before", file: "integration/rig/rig.go", text: "package rig\nvar Works = true"},
		{name: "a new file of the agent", file: "cmd/agent/fault.go", text: "package main\nfunc init() { panic(1) }",
			want: short, fails: true},
	} {
		t.Run(step.name, func(t *testing.T) {
			if step.file != "" {
				write(step.file, step.text)
			}
			if step.env != "" {
				t.Setenv(step.env, "1")
			}
			var out strings.Builder
			if err := onSources(t.Context(), []string{"scenarios", ".", "integration/sample"}, &out); (err != nil) != step.fails {
				t.Errorf("error %v, want one: %t\n%s", err, step.fails, &out)
			}
			files, _ := filepath.Glob(ran + "/*")
			var got []string
			for _, file := range files {
				got = append(got, filepath.Base(file))
				os.Remove(file)
			}
			if !slices.Equal(got, strings.Fields(step.want)) {
				t.Errorf("%v ran, want %s\n%s", got, step.want, &out)
			}
		})
	}
}
