package main

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/scanner"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

var root = filepath.Join("..", "..")

func document(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// sources calls f with every Go file, by its path from the root.
func sources(t *testing.T, f func(path, text string)) {
	t.Helper()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		name, err := filepath.Rel(root, path)
		if err == nil {
			f(filepath.ToSlash(name), document(t, name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestDocumentsListEveryRow requires the table in docs/dev/design.md to have exactly the rows that Decide can give. In
// package bootstrap, it would make an edit of that page repeat minutes of other tests.
func TestDocumentsListEveryRow(t *testing.T) {
	_, table, _ := strings.Cut(document(t, "docs/dev/design.md"), "| row | what is seen | action |\n|---|---|---|\n")
	var documented []bootstrap.Row
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if len(cells) < 2 {
			break
		}
		documented = append(documented, bootstrap.Row(strings.TrimSpace(cells[1])))
	}
	for _, r := range bootstrap.Rows() {
		if !slices.Contains(documented, r) {
			t.Errorf("row %s is not in docs/dev/design.md", r)
		}
	}
	for _, r := range documented {
		if !slices.Contains(bootstrap.Rows(), r) {
			t.Errorf("docs/dev/design.md has a row %s that the code does not know", r)
		}
	}
}

// TestDocumentsNameTestsThatExist: a promise in a document is worth as much as the test beside it.
func TestDocumentsNameTestsThatExist(t *testing.T) {
	var there []string
	tests := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	sources(t, func(path, text string) {
		if strings.HasSuffix(path, "_test.go") {
			for _, m := range tests.FindAllStringSubmatch(text, -1) {
				there = append(there, m[1])
			}
		}
	})
	for _, name := range []string{"docs/dev/testing.md", "bootstrap/etcd/UPGRADING.md", "bootstrap/DESIGN.md"} {
		named := regexp.MustCompile("`(Test[A-Za-z_]+)`").FindAllStringSubmatch(document(t, name), -1)
		if len(named) < 5 {
			t.Errorf("%s names only %d tests", name, len(named))
		}
		for _, m := range named {
			if !slices.Contains(there, m[1]) {
				t.Errorf("%s: there is no test %s", name, m[1])
			}
		}
	}
}

// TestUpgradingEtcd fails when the version of etcd changes: bootstrap/etcd/UPGRADING.md tells what to look at then.
func TestUpgradingEtcd(t *testing.T) {
	const list = "bootstrap/etcd/UPGRADING.md"
	modules, listed := document(t, "go.mod"), document(t, list)
	for name, module := range map[string]string{"etcd": "go.etcd.io/etcd/server/v3", "raft": "go.etcd.io/raft/v3",
		"bbolt": "go.etcd.io/bbolt"} {
		m := regexp.MustCompile(regexp.QuoteMeta(module) + ` (v\S+)`).FindStringSubmatch(modules)
		if m == nil || !strings.Contains(listed, name+" "+m[1]) {
			t.Errorf("%s is not about %s %v of go.mod: go through its list, then write the new version there", list,
				name, m)
		}
	}
	rests := regexp.MustCompile(`(?m)//.*\b(v3\.7\.\d+|raft v3\.\d|bbolt v1\.\d)`)
	sources(t, func(path, text string) {
		if named := strings.Contains(listed, "`"+path+"`"); !strings.HasSuffix(path, "_test.go") &&
			rests.MatchString(text) != named {
			t.Errorf("%s: a comment names a release of etcd: %v; %s names the file: %v", path, !named, list, named)
		}
	})
}

// TestOwnersFindEveryKey holds docs/reference/status.md to what `agent status -o json` prints.
func TestOwnersFindEveryKey(t *testing.T) {
	listed := document(t, "docs/reference/status.md")
	for _, key := range keysOf(reflect.TypeFor[control.Status]()) {
		if !strings.Contains(listed, "`"+key+"`") {
			t.Errorf("docs/reference/status.md does not name the key %s", key)
		}
	}
}

// keysOf are the JSON keys of a type, and of all that it holds.
func keysOf(t reflect.Type) (keys []string) {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice:
		return keysOf(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "" {
				keys = append(append(keys, key), keysOf(field.Type)...)
			}
		}
	}
	return keys
}

// etcdStrings returns the string literals of etcd's server, one in a line. This program would not do as their source:
// it also holds Muster's own copies of etcd's messages.
func etcdStrings(t *testing.T) string {
	t.Helper()
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}",
		"go.etcd.io/etcd/server/v3").Output()
	if err != nil {
		t.Fatalf("find the source of etcd: %v", err)
	}
	var literals strings.Builder
	err = filepath.WalkDir(strings.TrimSpace(string(dir)), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		s := new(scanner.Scanner).Init(bytes.NewReader(text))
		for token := s.Scan(); token != scanner.EOF; token = s.Scan() {
			if token == scanner.String {
				literals.WriteString(s.TokenText() + "\n")
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return literals.String()
}

// TestWhatEtcdLogsIsQuotedRightly holds docs/operate/troubleshooting.md to the source of etcd.
func TestWhatEtcdLogsIsQuotedRightly(t *testing.T) {
	_, table, _ := strings.Cut(document(t, "docs/operate/troubleshooting.md"), "| etcd says |")
	table, _, _ = strings.Cut(table, "\n\n")
	said := etcdStrings(t)
	if own := etcd.ErrStalled.Error(); strings.Contains(said, own) {
		t.Fatalf("Muster's own message %q counts as etcd's", own)
	}
	n := 0
	for row := range strings.SplitSeq(table, "\n") {
		cell, _, _ := strings.Cut(strings.TrimPrefix(row, "| "), " |")
		for _, quoted := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(cell, -1) {
			if n++; !strings.Contains(said, quoted[1]) {
				t.Errorf("etcd does not say %q", quoted[1])
			}
		}
	}
	if n < 4 {
		t.Errorf("only %d quotes were found", n)
	}
}

// TestOwnersFindWhatEtcdTellsThem holds docs/operate/troubleshooting.md to the errors that etcd gives its clients.
func TestOwnersFindWhatEtcdTellsThem(t *testing.T) {
	listed := document(t, "docs/operate/troubleshooting.md")
	for _, err := range []error{rpctypes.ErrTimeout, rpctypes.ErrNoLeader, rpctypes.ErrUserEmpty,
		rpctypes.ErrPermissionDenied, rpctypes.ErrNoSpace, rpctypes.ErrCompacted, rpctypes.ErrRequestTooLarge,
		rpctypes.ErrTooManyRequests} {
		if text := rpctypes.ErrorDesc(err); !strings.Contains(listed, "`"+text+"`") {
			t.Errorf("docs/operate/troubleshooting.md does not explain %q", text)
		}
	}
}
