package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// figures are what one event has cost. whole is zero where the cluster is not whole again, or that is not asked.
type figures struct {
	gap, whole time.Duration
	stalls     stalls
	never      bool
}

type series []figures

func (s series) gaps() []time.Duration {
	var all []time.Duration
	for _, f := range s {
		all = append(all, f.gap)
	}
	return all
}

func (s series) wholes() []time.Duration {
	var all []time.Duration
	for _, f := range s {
		if f.whole > 0 {
			all = append(all, f.whole)
		}
	}
	return all
}

func (s series) never() bool {
	for _, f := range s {
		if f.never {
			return true
		}
	}
	return false
}

// lifeRow is one event in both ways.
type lifeRow struct {
	name         string
	ours, byHand series
}

func lifeTable(rows []*lifeRow) string {
	const end = "|" // of what is compared
	lines := [][]string{
		{"", end, "gap: ours", "max", "by hand", "max", "ratio", end, "whole: ours", "max", "by hand", "max", "ratio"},
	}
	for _, r := range rows {
		line := append([]string{r.name, end}, sideBySide(r.ours.gaps(), r.byHand.gaps(), r.ours.never(),
			r.byHand.never())...)
		lines = append(lines, append(append(line, end), sideBySide(r.ours.wholes(), r.byHand.wholes(), r.ours.never(),
			r.byHand.never())...))
	}
	return "in ms, median and max of the rounds; ratio of the medians\n" +
		"gap: the longest between acknowledged puts; whole: until all voters serve\n" + table(lines...)
}

// sideBySide is five cells: median and max of ours and of the other, and the ratio of their medians.
func sideBySide(ours, byHand []time.Duration, oursNever, byHandNever bool) []string {
	text := "-"
	if len(ours) > 0 && len(byHand) > 0 && !oursNever && !byHandNever {
		text = ratioCell(spreadOf(ours).at(0.5), spreadOf(byHand).at(0.5))
	}
	return append(append(medianAndMax(ours, oursNever), medianAndMax(byHand, byHandNever)...), text)
}

func medianAndMax(runs []time.Duration, never bool) []string {
	switch s := spreadOf(runs); {
	case never:
		return []string{"never", ""}
	case len(s) > 0:
		return []string{fmt.Sprint(s.at(0.5).Milliseconds()), fmt.Sprint(s.at(1).Milliseconds())}
	}
	return []string{"-", ""}
}

func TestLifeTable(t *testing.T) {
	const ms = time.Millisecond
	rows := []*lifeRow{
		{"moved", series{{gap: 20 * ms, whole: 300 * ms}, {gap: 10 * ms, whole: 500 * ms}},
			series{{gap: 60 * ms, whole: 100 * ms}}},
		{"power", series{{gap: 8 * ms}}, series{{gap: 4 * ms}}},
		{"all", series{{gap: 900 * ms, whole: 1000 * ms}}, series{{gap: 20000 * ms, never: true}}},
		{"failed", nil, series{{gap: 4 * ms}}},
	}
	lines := strings.Split(lifeTable(rows), "\n")[3:]
	for i, want := range []string{
		"moved | 15 20 60 60 0.25 | 400 500 100 100 4.00",
		"power | 8 8 4 4 2.00 | - - -",
		"all | 900 900 never - | 1000 1000 never -",
		"failed | - 4 4 - | - - -",
	} {
		if got := strings.Join(strings.Fields(lines[i]), " "); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
