package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/internal/problem"
)

// usualRemedy shows the names of the placeholders.
func usualRemedy(k *problem.Kind) string { return k.Found("any fault").Remedy.String() }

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
	generated(t, filepath.Join(root, name), rules)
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
	if k := kinds[0]; len(kinds) == 1 && k.Remedy != "" && usualRemedy(k) == k.Remedy {
		text := strings.NewReplacer("`", `"`, "'", "''").Replace(sentence(strings.ToUpper(k.Remedy[:1]) + k.Remedy[1:]))
		alert = regexp.MustCompile(`description: .*`).ReplaceAllLiteralString(alert, fmt.Sprintf("description: '%s'", text))
	}
	return alert
}
