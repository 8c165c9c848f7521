package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/bootstrap"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/rollout"
	"muster/internal/wording"
)

// statusLayout says how and for whom a status is shown.
type statusLayout struct {
	reader  wording.Reader
	now     time.Time
	palette output.Palette
	verbose bool
	live    bool // a screen does not scroll, so the problems that the table shows are not repeated
	height  int  // the table of boards is folded to fit into so many lines
}

// statusText is the whole status, as "status -v" shows it.
func statusText(s control.Status, r wording.Reader, now time.Time, p output.Palette) string {
	return statusLayout{reader: r, now: now, palette: p, verbose: true, height: screenLines}.text(s)
}

// text shows the headline, the problems with their next steps, the boards, and a summary.
func (l statusLayout) text(s control.Status) string {
	shown, d := output.Escaped(s), output.Escaped(doctor.OfStatus(s))
	if s.Rollout != nil {
		shown.Rollout.Text = quote.Text(l.reader.Problem(s.Rollout.Problem()))
	}
	s = shown
	above := paragraphs(cmp.Or(outageText(s, l.reader, l.palette), healthText(d.Health, l.reader, 0, l.palette)),
		l.problems(s, d))
	below := l.summary(s)
	const spare = 3 // a blank line on each side of the table, and one for the cursor
	room := max(l.height-strings.Count(above+below, "\n")-spare, fewestBoards)
	if l.verbose {
		below = paragraphs(below, statusDetails(s, l.now, l.palette), hardwareText(s, l.now, true))
	} else if !l.live {
		below = paragraphs(below, hardwareText(s, l.now, false))
	}
	return paragraphs(above, l.boards(s, room), below)
}

// paragraphs puts one blank line between the texts that are not empty.
func paragraphs(texts ...string) string {
	var kept []string
	for _, text := range texts {
		if text = strings.Trim(text, "\n"); text != "" {
			kept = append(kept, text+"\n")
		}
	}
	return strings.Join(kept, "\n")
}

// problems shows what needs attention, and what the fleet is doing. It is empty for a healthy fleet at rest.
func (l statusLayout) problems(s control.Status, d doctor.Diagnosis) string {
	var b strings.Builder
	field := output.FieldWriter(&b, l.palette)
	hints := func(remedy problem.Remedy) { field("  hint:", l.reader.List(remedy, output.LabelWidth)) }
	if own := s.Board; !atRest(s) {
		state := output.OrDash(own.StateWords())
		if lasts := l.now.Sub(own.Since); !own.Since.IsZero() && lasts >= 0 {
			state += " (for " + control.Span(lasts) + ")"
		}
		if own.Holding {
			state = l.palette.Warn(state + ". This needs your help")
		}
		field("Board:", cmp.Or(own.Name, l.reader.Board())+": "+state)
		field("  why:", own.Why)
		field("  awaits:", control.WaitWords(own.WaitsFor))
		hints(own.Remedy())
	}
	for _, f := range d.Further() {
		// The headline of an outage has named the boards that are missing.
		if d.Outage == nil && !l.live || f.ID != problem.GoneCheck.ID && f.Remedy.Cause != problem.AskDoctor.Code {
			label, paint := gradeLabel(f.Grade, l.palette)
			field(label, paint(f.Fault))
			hints(f.Remedy)
		}
	}
	for _, step := range s.Next {
		field("Planned:", step.Words(l.now))
	}
	if r := s.Rollout; r != nil && r.State == rollout.Running {
		field("Rollout:", r.Text)
	}
	if s.Fleet != nil {
		field("Secret:", s.Fleet.Secret.Words())
		if secret := s.Fleet.Secret; secret.Phase == control.SecretNext && len(secret.WaitsFor) == 0 {
			hints(problem.Hint("run `agent doctor` to see which certificates of applications still need to be renewed\n" +
				"then retire the old secret with `agent rotate --finish`"))
		}
	}
	return b.String()
}

// atRest reports whether the reporting board has nothing to add to its row in the table.
func atRest(s control.Status) bool {
	own := s.Board
	return s.Cluster.Founded && !own.Holding && own.Hint == "" && len(own.WaitsFor) == 0 &&
		slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool {
			return b.ID == own.ID && !b.Left && (b.Standing == string(bootstrap.Well) || b.Trouble != nil)
		})
}

func (l statusLayout) summary(s control.Status) string {
	var b strings.Builder
	field := output.FieldWriter(&b, l.palette)
	switch {
	case s.Fleet == nil:
	case s.Cluster.Founded:
		field("Cluster:", strings.TrimSuffix(s.Fleet.Cluster+", "+faultToleranceText(s.Margin, l.palette), ", "))
	default:
		field("Cluster:", s.Fleet.Cluster+", not created yet")
	}
	field("Database:", databaseText(s))
	field("Backups:", backupSummary(s.BackupAge))
	field("SQL:", postgresqlText(s))
	if s.BackupAge != nil {
		field("Dumps:", s.BackupAge.Dump.String())
	}
	var checks []string
	for _, c := range s.Checks {
		checks = append(checks, checkText(c))
	}
	field("Checks:", strings.Join(checks, ", "))
	field("Alarm:", output.AlertText(s.Alert))
	return b.String()
}

func postgresqlText(s control.Status) string {
	switch {
	case s.PostgreSQL == nil:
		return ""
	case s.PostgreSQL.Primary == nil:
		return "PostgreSQL: " + s.PostgreSQL.String()
	}
	return "PostgreSQL's " + s.PostgreSQL.String()
}

// databaseText compares the largest member's database with the limit that it would reach first.
func databaseText(s control.Status) string {
	var largest int64
	for _, m := range s.Members {
		largest = max(largest, *cmp.Or(m.DBSize, new(int64)))
	}
	switch c := s.Capacity; {
	case largest == 0:
		return ""
	case c == nil:
		return output.Size(&largest)
	case c.Database < c.Quota:
		return output.Size(&largest) + " of " + output.Size(&c.Database) + " (limited by the memory of " + c.Board + ")"
	default:
		return output.Size(&largest) + " of " + output.Size(&c.Quota)
	}
}

func backupSummary(b *control.BackupAge) string {
	if b == nil {
		return ""
	}
	last := func(what string, f control.Freshness) string {
		switch {
		case f.Revision == nil:
			return "no " + what + " yet"
		case f.Age == nil:
			return fmt.Sprintf("last %s at revision %d", what, *f.Revision)
		case *f.Age < 60:
			return "last " + what + " just now"
		}
		// Whole minutes, so that a live view does not change every second.
		return "last " + what + " " + control.Span(time.Duration(*f.Age/60)*time.Minute) + " ago"
	}
	snapshot := last("snapshot", b.Snapshot)
	if b.OutOfReach != "" {
		snapshot = "last snapshot"
		if b.OutOfReachAge != nil {
			snapshot = last("snapshot", control.Freshness{Revision: new(int64), Age: b.OutOfReachAge})
		}
		snapshot += " on " + b.OutOfReach + " (offline)"
	} else if b.Snapshot.Revision == nil && b.Snapshot.Limit != nil {
		snapshot = "no automatic snapshot yet"
	}
	return snapshot + ", " + last("external copy", b.Copy)
}

// checkText counts only the boards that have given a result.
func checkText(c control.Check) string {
	known := c.Boards - c.Unknown
	text := fmt.Sprintf("%s passes on %d of %s", c.URL, c.Passing, output.Count(known, "board"))
	switch {
	case known == 0:
		return c.URL + " has no result yet"
	case c.Unknown > 0:
		text += fmt.Sprintf(" with a result, and is unknown on %d more", c.Unknown)
	}
	if c.Passing > 0 && c.Passing < known {
		text += " (if it should pass on all, check the application's setup and log on the others)"
	}
	return text
}
