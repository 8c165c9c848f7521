package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/bootstrap"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/commands/inspect"
	"muster/internal/problem"
)

// TestManualListsTheStates writes the manual's table of states from the catalogue, which has an entry for each row.
func TestManualListsTheStates(t *testing.T) {
	const page, head = "docs/reference/status.md", "| state | shown as | meaning |\n|---|---|---|\n"
	table, rows := head, bootstrap.Rows()
	for _, kind := range problem.Kinds(problem.State) {
		row := bootstrap.Row(kind.ID)
		if !slices.Contains(rows, row) || kind.Brief == "" || kind.Meaning == "" {
			t.Errorf("the entry is of no row, or is incomplete: %+v", kind)
		}
		rows = slices.DeleteFunc(rows, func(r bootstrap.Row) bool { return r == row })
		shown := []string{kind.Brief}
		for _, role := range []string{"learner", "voter", "standby", "none", ""} {
			if words := row.Words(role); !slices.Contains(shown, words) {
				shown = append(shown, words)
			}
		}
		if slices.ContainsFunc(shown, func(words string) bool { return len(words) > inspect.TitleWidth }) {
			t.Errorf("one of %q does not fit the column of agent events", shown)
		}
		table += fmt.Sprintf("| %s | %s | %s |\n", row, strings.Join(shown, "; "), kind.Meaning)
	}
	if len(rows) > 0 {
		t.Errorf("internal/problem/states.go lacks %v", rows)
	}
	before, rest, _ := strings.Cut(document(t, page), head)
	_, after, _ := strings.Cut(rest, "\n\n")
	clitest.Generated(t, filepath.Join(root, page), before+table+"\n"+after)
}
