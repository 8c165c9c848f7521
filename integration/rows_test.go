package integration

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode"
)

// TestEveryRowHasAScenario keeps the design table and these tests together: each row has a test on namespace boards
// under its name, such as TestSeatReplace or TestSeatReplace_… for seat/replace. With -v it prints where the tests of
// each row are. That the table has exactly the rows of the code is tested in cmd/agent; that each has a unit case, in
// bootstrap; that each is simulated, in agent/internal/sim.
func TestEveryRowHasAScenario(t *testing.T) {
	tests := scenarios(t)
	rows := designRows(t)
	if len(rows) < 30 {
		t.Fatalf("only %d rows found in docs/dev/design.md", len(rows))
	}
	for _, row := range rows {
		name, places := "Test"+camel(row), []string{}
		for _, test := range tests {
			if test.name != name && !strings.HasPrefix(test.name, name+"_") {
				continue
			}
			places = append(places, fmt.Sprintf("%s:%d", test.file, test.line))
		}
		if len(places) == 0 {
			t.Errorf("row %s: no test on boards is called %s or %s_…", row, name, name)
		}
		t.Logf("%-24s %s", row, strings.Join(places, " "))
	}
}

// TestReadmeShowsARealScenario holds the example in the README to the code.
func TestReadmeShowsARealScenario(t *testing.T) {
	readme, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	code, err := os.ReadFile("scenarios/history/re_flashed_test.go")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(readme), "This is a whole one:\n\n")
	example, _, _ = strings.Cut(example, "\n\n")
	if example = strings.TrimPrefix(strings.ReplaceAll(example, "\n    ", "\n"), "    "); len(example) < 100 ||
		!strings.Contains(string(code), example) {
		t.Errorf("re_flashed_test.go does not have the README's example:\n%s", example)
	}
}

// designRows are the names in the first column of the design table.
func designRows(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile("../docs/dev/design.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "| row | what is seen | action |\n|---|---|---|\n")
	var rows []string
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if len(cells) < 2 {
			break
		}
		rows = append(rows, strings.TrimSpace(cells[1]))
	}
	return rows
}

// scenario is a top-level test of a package in the folder scenarios.
type scenario struct {
	name, file string
	line       int
}

func scenarios(t *testing.T) []scenario {
	t.Helper()
	files, err := filepath.Glob("scenarios/*/*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	var found []scenario
	for _, file := range files {
		positions := token.NewFileSet()
		f, err := parser.ParseFile(positions, file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && strings.HasPrefix(fn.Name.Name, "Test") {
				found = append(found, scenario{fn.Name.Name, file, positions.Position(fn.Pos()).Line})
			}
		}
	}
	return found
}

// camel makes FoundTooMany of found/too-many.
func camel(row string) string {
	var b strings.Builder
	upper := true
	for _, r := range row {
		if r == '/' || r == '-' {
			upper = true
			continue
		}
		if upper {
			r = unicode.ToUpper(r)
		}
		b.WriteRune(r)
		upper = false
	}
	return b.String()
}
