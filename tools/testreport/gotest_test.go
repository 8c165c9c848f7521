package main

import (
	"os"
	"strings"
	"testing"
)

// TestRun runs the real go test on a module of one file, so that a change of its JSON shows here.
func TestRun(t *testing.T) {
	for _, tt := range []struct {
		name, body string // the body of TestIt
		flag       string
		fails      bool
		want, not  []string // in the output, followed by the list of skipped tests
	}{
		{name: "a pass is quiet", body: `t.Log("chatter")`,
			want: []string{"ok  \tsample", "1 ran, 0 skipped"}, not: []string{"chatter", "RUN", "PASS"}},
		{name: "-v prints all", body: `t.Log("chatter"); t.Skip("no root")`, flag: "-v", fails: true,
			want: []string{"chatter", "--- SKIP", "1 skipped: no root\n    sample TestIt\n"}},
		{name: "the reason is the last message", body: `t.Log("chatter"); t.Skip("no\nroot")`, fails: true,
			want: []string{"1 skipped: no root\n"}, not: []string{"chatter"}},
		{name: "a subtest is skipped", body: `t.Run("sub", func(t *testing.T) { t.Parallel(); t.Skip("no root") })`,
			fails: true, want: []string{"1 skipped: no root\n    sample TestIt/sub\n"}},
		{name: "one subtest of two runs",
			body: `t.Run("a", func(t *testing.T) {}); t.Run("b", func(t *testing.T) { t.Skip() })`,
			want: []string{"1 ran, 1 skipped\n\n1 skipped: no reason given\n    sample TestIt/b\n"}},
		{name: "no test matches", flag: "-run=Other", fails: true},
		{name: "a benchmark", flag: "-run=Other -benchtime=1x -bench Runs", want: []string{"ns/op"}},
		{name: "a verbose benchmark", flag: "-v -run=Other -benchtime=1x -bench Runs", want: []string{"ns/op"}},
		{name: "a benchmark is skipped", flag: "-run=Other -bench Skips", fails: true, want: []string{"no root"}},
		{name: "a failure prints its own output", fails: true,
			body: `t.Run("good", func(t *testing.T) { t.Log("chatter") })
				t.Run("bad", func(t *testing.T) { t.Log("before"); t.Error("wrong") })`,
			want: []string{"before", "wrong", "--- FAIL: TestIt/bad", "FAIL\tsample"}, not: []string{"chatter"}},
		{name: "a panic", body: `panic("boom")`, fails: true, want: []string{"panic: boom", "it_test.go:"}},
		{name: "an exit", body: `t.Log("before"); syscall.Exit(3)`, fails: true, want: []string{"TestIt", "before"}},
		{name: "a timeout", body: `t.Log("before"); select {}`, flag: "-timeout=1s", fails: true,
			want: []string{"before", "test timed out"}},
		{name: "a build error", body: `missing()`, fails: true, want: []string{"undefined: missing", "build failed"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for name, text := range map[string]string{
				"go.mod": "module sample\n",
				"it_test.go": "package sample\nimport (\"syscall\"; \"testing\")\nvar _ = syscall.Exit\n" +
					"func BenchmarkRuns(*testing.B) {}\nfunc BenchmarkSkips(b *testing.B) { b.Skip(`no root`) }\n" +
					"func TestIt(t *testing.T) {\n" + tt.body + "\n}\n",
			} {
				if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			command := strings.Fields("go test -vet=off -count=1 " + tt.flag + " .")
			var out strings.Builder
			if err := dispatch(t.Context(), append([]string{"run"}, command...), &out); (err != nil) != tt.fails {
				t.Errorf("error %v, want one: %t\n%s", err, tt.fails, &out)
			}
			for _, text := range tt.want {
				if !strings.Contains(out.String(), text) {
					t.Errorf("no %q in:\n%s", text, &out)
				}
			}
			for _, text := range tt.not {
				if strings.Contains(out.String(), text) {
					t.Errorf("%q in:\n%s", text, &out)
				}
			}
		})
	}
}

func TestFilterPrintsTheOutputOfAKilledRun(t *testing.T) {
	events := "no JSON\n" + `{"Action":"run","Package":"p","Test":"TestA"}` + "\n" +
		`{"Action":"output","Package":"p","Test":"TestA","Output":"last words\n"}`
	var out strings.Builder
	_, err := filter(strings.NewReader(events), &out, false)
	if want := "no JSON\n=== p TestA\nlast words\n"; err != nil || out.String() != want {
		t.Errorf("%v: printed %q, want %q", err, &out, want)
	}
}

func TestSkippedTestsAreListedByReason(t *testing.T) {
	var out strings.Builder
	tally{"q TestB": "root", "p TestA": "root", "p TestLong": "long", "p TestB": ""}.print(&out)
	const want = "Tests and subtests: 1 ran, 3 skipped\n\n1 skipped: long\n    p TestLong\n\n2 skipped: root\n    p TestA\n    q TestB\n"
	if out.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", &out, want)
	}
}
