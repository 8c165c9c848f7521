package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

// withTable returns a page in which the table under that header has these rows.
func withTable(t *testing.T, page string, header []string, rows [][]string) string {
	t.Helper()
	line := func(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }
	before, rest, found := strings.Cut(page, "\n"+line(header))
	if !found {
		t.Fatalf("the page has no table %s", line(header))
	}
	_, after, _ := strings.Cut(rest, "\n\n")
	table := line(header) + strings.Repeat("|---", len(header)) + "|\n"
	for _, row := range rows {
		table += line(row)
	}
	return before + "\n" + table + "\n" + after
}

// explained returns the kinds that the manual lists, by ID.
func explained(class problem.Class) []*problem.Kind {
	kinds := slices.DeleteFunc(problem.Kinds(class), func(k *problem.Kind) bool { return k.Meaning == "" })
	slices.SortFunc(kinds, func(a, b *problem.Kind) int { return cmp.Compare(a.ID, b.ID) })
	return kinds
}

// usualRemedy shows the names of the placeholders.
func usualRemedy(k *problem.Kind) string { return k.Found("any fault").Remedy.String() }

// TestOwnersFindEveryProblem holds the manual's tables of warnings and checks to the catalogue.
func TestOwnersFindEveryProblem(t *testing.T) {
	const name = "docs/reference/status.md"
	var warnings, checks [][]string
	for _, k := range explained(problem.Warning) {
		warnings = append(warnings, []string{k.ID, string(k.Grade), k.Meaning})
	}
	for _, k := range explained(problem.Check) {
		checks = append(checks, []string{k.ID, string(k.Grade), k.Meaning})
	}
	page := withTable(t, document(t, name), []string{"warning", "grade", "meaning"}, warnings)
	page = withTable(t, page, []string{"check", "usual grade", "what it finds"}, checks)
	clitest.Generated(t, filepath.Join(root, name), page)
}

// TestAlertsFollowTheCatalogue holds the alerts that stand for warnings to the catalogue. Each such alert names its
// warnings in a comment, as a regular expression.
func TestAlertsFollowTheCatalogue(t *testing.T) {
	const name, begin = "packaging/prometheus/rules.yaml", "- alert: "
	alerts := strings.Split(document(t, name), begin)
	var taken []string
	for i, alert := range alerts {
		if m := regexp.MustCompile(`^\w+ # Warnings: (.*)`).FindStringSubmatch(alert); m != nil {
			alerts[i], taken = alertFor(t, alert, m[1]), append(taken, m[1])
		}
	}
	rules := regexp.MustCompile(`(unless ignoring \(grade\) muster_warning\{warning=~)".*"`).
		ReplaceAllString(strings.Join(alerts, begin), `$1"`+strings.Join(taken, "|")+`"`)
	clitest.Generated(t, filepath.Join(root, name), rules)
}

// alertFor gives an alert the gravest grade of its warnings. One for a single warning gets the remedy too, unless that
// depends on the case.
func alertFor(t *testing.T, alert, warnings string) string {
	t.Helper()
	var kinds []*problem.Kind
	for pattern := range strings.SplitSeq(warnings, "|") {
		matching := slices.DeleteFunc(problem.Kinds(problem.Warning), func(k *problem.Kind) bool {
			return !regexp.MustCompile("^" + pattern + "$").MatchString(k.ID)
		})
		if kinds = append(kinds, matching...); len(matching) == 0 {
			t.Fatalf("an alert names the warning %s, which the catalogue lacks", pattern)
		}
	}
	grade := problem.Weak
	if slices.ContainsFunc(kinds, func(k *problem.Kind) bool { return k.Grade == problem.Broken }) {
		grade = problem.Broken
	}
	alert = regexp.MustCompile(`(labels: \{severity: \w+).*`).ReplaceAllString(alert, "$1, grade: "+string(grade)+"}")
	remedy := regexp.MustCompile(`^\[(if|or| )+\] `).ReplaceAllString(kinds[0].Remedy, "")
	if len(kinds) == 1 && remedy != "" && usualRemedy(kinds[0]) == remedy {
		text := strings.NewReplacer("`", `"`, "'",
			"''").Replace(output.Sentence(strings.ToUpper(remedy[:1]) + remedy[1:]))
		alert = regexp.MustCompile(`description: .*`).ReplaceAllLiteralString(alert,
			fmt.Sprintf("description: '%s'", text))
	}
	return alert
}
