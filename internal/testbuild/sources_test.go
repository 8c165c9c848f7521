package testbuild

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// TestSourcesHaveAllThatTheAgentIsMadeOf guards the lists: a file that they miss could change without a new test run.
func TestSourcesHaveAllThatTheAgentIsMadeOf(t *testing.T) {
	const files = `{{if and .Module .Module.Main}}{{$dir := .ImportPath}}` +
		`{{range .GoFiles}}{{$dir}}/{{.}} {{end}}{{range .EmbedFiles}}{{$dir}}/{{.}} {{end}}{{end}}`
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", files, "muster/cmd/agent").Output()
	needed := strings.Fields(strings.ReplaceAll(string(out), "muster/", ""))
	if err != nil || len(needed) < 500 {
		t.Fatalf("go list names %d files: %v", len(needed), err)
	}
	names, err := sourceFiles(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(needed, "packaging/postinst", "packaging/build.sh", "packaging/man/muster.yaml.5",
		"bootstrap/judge/judge.go") {
		if !slices.Contains(names, name) {
			t.Errorf("the fingerprint does not cover %s", name)
		}
	}
}

func TestOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "program")
	if err := Once(path, func(to string) error {
		return errors.Join(os.WriteFile(to, []byte("half"), 0o644), errors.New("interrupted"))
	}); err == nil {
		t.Error("a failed build is no error")
	}
	var builds atomic.Int64
	var callers sync.WaitGroup
	for range 8 {
		callers.Go(func() {
			err := Once(path, func(to string) error {
				builds.Add(1)
				return os.WriteFile(to, []byte("whole"), 0o644)
			})
			if text, _ := os.ReadFile(path); err != nil || string(text) != "whole" {
				t.Errorf("%q, %v", text, err)
			}
		})
	}
	if callers.Wait(); builds.Load() != 1 {
		t.Errorf("it was built %d times", builds.Load())
	}
}

func TestABuildOfEditedSourcesIsNotKept(t *testing.T) {
	t.Setenv(SourcesEnv, "before-the-edit")
	path := filepath.Join(t.TempDir(), "program")
	err := FromSources(path, func(to string) error { return os.WriteFile(to, nil, 0o644) })
	if _, missing := os.Stat(path); err == nil || missing == nil {
		t.Errorf("the build was accepted: %v, %v", err, missing)
	}
}
