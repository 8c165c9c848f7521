package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/bootstrap"
	"muster/cmd/agent/internal/output"
	"muster/internal/wording"
)

const (
	// screenLines is what fits on a terminal of the usual size.
	screenLines = 24
	// fewestBoards is how many lines the boards get at least, whatever stands above them.
	fewestBoards = 8
)

// watchText is the fleet on one screen: whether more may fail, what happens next, and the boards, the gravest first.
func watchText(s control.Status, err error, r wording.Reader, height int, now time.Time, p output.Palette) string {
	if err != nil {
		return now.Format(time.TimeOnly) + "  " + p.Bad(output.OneLine(err.Error())) + "\n"
	}
	s, d := heard(r, s), heard(r, doctor.OfStatus(s))
	var b strings.Builder
	line := fieldWriter(&b, p)
	b.WriteString(cmp.Or(outageText(s, r, p), healthText(d.Health, 0, p)))
	name := "no profile"
	if s.Fleet != nil {
		name = s.Fleet.Cluster
	}
	line("fleet", fmt.Sprintf("%s, %s", name, s.Standings()))
	if s.Cluster.Founded {
		line("cluster", quorumWords(s.Cluster, p)+", leader "+leaderName(s)+", revision "+
			control.Known(s.Cluster.Revision))
		line("margin", marginWords(s.Margin, p))
	}
	for _, step := range s.Next {
		line("next", step.Words(now))
	}
	writeProblems(line, d, true, r, p)
	if !s.Cluster.Founded || s.Board.Holding || len(s.Board.WaitsFor) > 0 {
		line("here", s.Board.StateWords()+": "+s.Board.Why)
		line("hint", r.Remedy(s.Board.Advice()))
	}
	b.WriteByte('\n')
	// One line stays free, for the cursor.
	writeBoards(&b, s, r, max(height-1-strings.Count(b.String(), "\n"), fewestBoards), now, p)
	return b.String()
}

// marginWords colours what must not be read over.
func marginWords(m control.Margin, p output.Palette) string {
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

// writeBoards lists the boards, the gravest first, in at most that many lines, the head included. Where those do not
// suffice, boards that are alike share one.
func writeBoards(w io.Writer, s control.Status, reader wording.Reader, lines int, now time.Time, p output.Palette) {
	if len(s.Boards) == 0 {
		fmt.Fprintln(w, "boards    none seen")
		return
	}
	rows := s.Lines(now)
	clusters := map[string]bool{}
	for i, b := range s.Boards {
		clusters[control.Known(b.ClusterID)] = b.ClusterID != nil
		if rows[i].This && reader.Profile != "" {
			rows[i].Name += " (asked)"
		} else if rows[i].This {
			rows[i].Name += " (this)"
		}
	}
	delete(clusters, "?")
	var table strings.Builder
	t := output.NewTable(&table)
	several := len(clusters) > 1
	zoned := slices.ContainsFunc(rows, func(l control.Line) bool { return l.Zone != "?" })
	row := func(r control.Line) {
		fmt.Fprintf(t, "%s %s\t%s\t%s\t%s\t%s\t%s", r.Sign, r.Name, r.Address, r.Role, r.State, r.Disk, r.Version)
		if zoned {
			fmt.Fprintf(t, "\t%s", r.Zone)
		}
		if several {
			fmt.Fprintf(t, "\t%s", r.Data)
		}
		fmt.Fprintln(t)
	}
	row(control.Line{Sign: " ", Name: "BOARD", Address: "ADDRESS", Role: "ROLE", State: "STATE", Disk: "DISK",
		Version: "VERSION", Zone: "ZONE", Data: "DATA OF"})
	for _, r := range folded(rows, lines-1) {
		row(r)
	}
	t.Flush()
	for line := range strings.Lines(table.String()) {
		line = strings.TrimRight(line, " \n")
		switch line[0] {
		case 'x':
			line = p.Bad(line)
		case '!':
			line = p.Warn(line)
		}
		fmt.Fprintln(w, line)
	}
}

// hardwareText says which machine each board is. Where the screen is needed for a large fleet or an outage, it names
// only the first boards that the owner must go and find.
func hardwareText(s control.Status, now time.Time) string {
	rows := slices.DeleteFunc(s.Lines(now), func(l control.Line) bool { return l.Hardware == "" })
	if len(s.Boards) > fewestBoards || s.Outage != nil {
		rows = slices.DeleteFunc(rows[:min(len(rows), 3)], func(l control.Line) bool {
			return l.Sign != "x" && l.Sign != "!"
		})
	}
	var b strings.Builder
	t := output.NewTable(&b)
	label := "\nhardware"
	for _, l := range rows {
		fmt.Fprintf(t, "%s\t%s\t%s\n", label, l.Name, l.Hardware)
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
			kind.State = string(bootstrap.Gone) // for however long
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
