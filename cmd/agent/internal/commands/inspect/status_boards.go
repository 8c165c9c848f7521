package inspect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
)

const (
	// screenLines is what fits on a terminal of the usual size.
	screenLines = 24
	// fewestBoards is how many lines the boards get at least, whatever stands above them.
	fewestBoards = 8
)

// faultToleranceText colours what must not be read over.
func faultToleranceText(m control.Margin, p output.Palette) string {
	switch {
	case m.MayFail == nil:
		return m.Text
	case m.Stopped:
		return p.Bad(m.Text)
	case *m.MayFail == 0, len(m.CriticalZones) > 0:
		return p.Warn(m.Text)
	}
	return p.Good(m.Text)
}

// boards lists the boards, the gravest first, in at most that many lines, the head included. Where those do not
// suffice, boards that are alike share one.
func (l statusLayout) boards(s control.Status, lines int) string {
	if len(s.Boards) == 0 {
		return ""
	}
	rows := s.Lines(l.now)
	clusters := map[string]bool{}
	for _, b := range s.Boards {
		clusters[control.Known(b.ClusterID)] = b.ClusterID != nil
	}
	for i := range rows {
		if rows[i].This && l.reader.Profile == "" {
			rows[i].Name += " (this)"
		}
		if rows[i].Sign == "~" { // the STATE column says enough about a busy board
			rows[i].Sign = " "
		}
	}
	delete(clusters, "?")
	var table, out strings.Builder
	t := output.NewTable(&table)
	several := len(clusters) > 1
	zoned := slices.ContainsFunc(rows, func(l control.Line) bool { return l.Zone != "?" })
	marked := slices.ContainsFunc(rows, func(l control.Line) bool { return l.Sign != " " })
	row := func(r control.Line) {
		fmt.Fprintf(t, "%s %s\t%s\t%s\t%s\t%s", r.Sign, r.Name, r.Role, r.State, r.Address, r.Version)
		if l.verbose {
			fmt.Fprintf(t, "\t%s", r.Disk)
		}
		if zoned {
			fmt.Fprintf(t, "\t%s", r.Zone)
		}
		if several {
			fmt.Fprintf(t, "\t%s", r.Data)
		}
		fmt.Fprintln(t)
	}
	row(control.Line{Sign: " ", Name: "BOARD", Address: "ADDRESS", Role: "ROLE", State: "STATE", Disk: "FSYNC",
		Version: "VERSION", Zone: "ZONE", Data: "CLUSTER ID"})
	for _, r := range folded(rows, lines-1) {
		row(r)
	}
	t.Flush()
	for line := range strings.Lines(table.String()) {
		line = strings.TrimRight(line, " \n")
		switch {
		case !marked:
			line = strings.TrimPrefix(line, "  ")
		case line[0] == 'x':
			line = l.palette.Bad(line)
		case line[0] == '!':
			line = l.palette.Warn(line)
		}
		fmt.Fprintln(&out, line)
	}
	return out.String()
}

// hardwareText says which machine each board is. Without all, and where the screen is needed for a large fleet or an
// outage, it names only the first boards that somebody must go and find.
func hardwareText(s control.Status, now time.Time, all bool) string {
	rows := slices.DeleteFunc(s.Lines(now), func(l control.Line) bool { return l.Hardware == "" })
	why := ""
	if !all || len(s.Boards) > fewestBoards || s.Outage != nil {
		why = ", to help you find it"
		rows = slices.DeleteFunc(rows[:min(len(rows), 3)], func(l control.Line) bool {
			return l.Sign != "x" && l.Sign != "!"
		})
	}
	var b strings.Builder
	t := output.NewTable(&b)
	label := "Hardware:"
	for _, l := range rows {
		fmt.Fprintf(t, "%s\t%s\t%s\n", label, l.Name, l.Hardware+why)
		label = ""
	}
	t.Flush()
	return b.String()
}

// folded gives boards that are alike one line together, those at the end first, until all fit into so many lines.
func folded(rows []control.Line, lines int) []control.Line {
	var kinds []control.Line
	of := map[control.Line][]control.Line{}
	for _, r := range rows {
		kind := control.Line{Sign: r.Sign, Role: r.Role, State: r.State, Version: r.Version, Data: r.Data}
		if r.Sign == "x" {
			kind.State = "offline" // for however long
		}
		if of[kind] == nil {
			kinds = append(kinds, kind)
		}
		of[kind] = append(of[kind], r)
	}
	left := len(rows)
	for _, kind := range slices.Backward(kinds) {
		if n := len(of[kind]); left > lines && n > 1 {
			left -= n - 1
			joined := kind
			joined.Name = fmt.Sprintf("%d boards", n)
			of[kind] = []control.Line{joined}
		}
	}
	var out []control.Line
	for _, kind := range kinds {
		out = append(out, of[kind]...)
	}
	return out
}
