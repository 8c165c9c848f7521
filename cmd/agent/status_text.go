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
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/wording"
)

// yesNo shows a fact that may be unknown.
func yesNo(v *bool) string {
	switch {
	case v == nil:
		return "?"
	case *v:
		return "yes"
	default:
		return "no"
	}
}

// fieldWriter returns a function that writes a line with a label, unless its text is empty.
func fieldWriter(w io.Writer, p output.Palette) func(name, text string) {
	return func(name, text string) {
		if text != "" {
			fmt.Fprintf(w, "%s%s\n", p.Title(fmt.Sprintf("%-*s", output.LabelWidth, name)), text)
		}
	}
}

// writeProblems gives each problem a field, unless the headline or the board's state shows it. terse also leaves out
// what the table of boards shows.
func writeProblems(field func(name, text string), d doctor.Diagnosis, terse bool, r wording.Reader, p output.Palette) {
	for _, f := range d.Further() {
		label := "warning"
		if f.Grade == doctor.Broken {
			label = "BROKEN"
		}
		if !terse || f.Check != problem.GoneCheck.ID && f.Cause != problem.AskDoctor.Code {
			field(label, p.Warn(strings.TrimSuffix(f.Text+"; "+r.Remedy(f.Advice()), "; ")))
		}
	}
}

// statusText is the status for a person at night: first this board and why it
// is as it is, then the fleet, the cluster, and the lists.
func statusText(s control.Status, r wording.Reader, now time.Time, p output.Palette) string {
	s, d := heard(r, s), heard(r, doctor.OfStatus(s))
	var b strings.Builder
	field := fieldWriter(&b, p)
	b.WriteString(cmp.Or(outageText(s, r, p), healthText(d.Health, 0, p)))
	field("board", fmt.Sprintf("%s, %s, at %s, id %s", output.OrDash(s.Board.Name), roleWords(s.Board),
		control.Known(s.Board.Address), output.OrDash(s.Board.ID)))
	state := output.OrDash(s.Board.StateWords())
	if s.Board.Holding {
		state = p.Warn(state + ", and needs your help")
	}
	field("state", state+", "+sinceWords(s.Board.Since, now))
	field("why", s.Board.Why)
	field("waits for", control.WaitWords(s.Board.WaitsFor))
	field("hint", r.Remedy(s.Board.Advice()))
	writeProblems(field, d, d.Outage != nil, r, p)
	if s.Cluster.Founded {
		field("margin", marginWords(s.Margin, p))
	}
	for _, step := range s.Next {
		field("next", step.Words(now))
	}
	if r := s.Rollout; r != nil && r.State == rollout.Running {
		field("rollout", r.Text)
	}
	field("disk", diskWords(s.Board.Disk))
	field("power", s.Board.Power.Words())
	field("fleet", fleetWords(s.Fleet, s.Cluster.Founded))
	if s.Fleet != nil {
		field("secret", s.Fleet.Secret.Words())
		field("seeds", seedWords(s))
	}
	field("cluster", clusterWords(s, p))
	field("capacity", s.Capacity.Words())
	field("backup", backupWords(s.Backup, s.BackupAge))
	if s.BackupAge != nil {
		field("off-board", s.BackupAge.CopyWords())
	}
	b.WriteByte('\n')
	if s.Members != nil || s.Cluster.Founded {
		writeMembers(&b, s)
		b.WriteByte('\n')
	}
	hardware := hardwareText(s, now)
	room := screenLines - strings.Count(b.String(), "\n")
	if len(s.Boards) > fewestBoards {
		room -= strings.Count(hardware, "\n")
	}
	writeBoards(&b, s, r, max(room, fewestBoards), now, p)
	b.WriteString(hardware)
	return strings.TrimRight(b.String(), "\n") + "\n"
}

func roleWords(b control.Board) string {
	switch {
	case b.Role != "" && b.Role != "none":
		return b.Role
	case b.State == string(bootstrap.Leave):
		return "no role"
	}
	return "no role yet"
}

// sinceWords says since when, and for how long. The clock of a board without a
// battery may have been set back in between; then only since when.
func sinceWords(since, now time.Time) string {
	if since.IsZero() {
		return "since ?"
	}
	text := "since " + since.In(now.Location()).Format(time.DateTime)
	if d := now.Sub(since); d >= 0 {
		text += " (for " + control.Span(d) + ")"
	}
	return text
}

// fleetWords counts the boards. `boards` in the profile matters only for the founding, and a fleet may outgrow it.
func fleetWords(f *control.Fleet, founded bool) string {
	if f == nil {
		return "no profile yet"
	}
	text := fmt.Sprintf("%s, %s on", f.Cluster, output.Count(f.BoardsAlive, "board"))
	if !founded {
		text += fmt.Sprintf(", %d needed to found the cluster", f.FoundingQuorum)
	}
	text += ", " + output.Count(f.Voters, "voter") + " wanted"
	if f.Heartbeat != nil && f.Election != nil {
		text += fmt.Sprintf(", heartbeat %d ms, election %d ms", *f.Heartbeat, *f.Election)
	}
	return text
}

// seedWords describes the failed seeds, unless the board still looks for its fleet: its reason names them then.
func seedWords(s control.Status) string {
	looking := []bootstrap.Row{bootstrap.FoundWaiting, bootstrap.FoundNever, bootstrap.Late}
	if !s.Cluster.Founded && slices.Contains(looking, bootstrap.Row(s.Board.State)) {
		return ""
	}
	return s.Fleet.SeedWords()
}

// diskWords says how fast the board's disk was when it was measured; "" if it was
// not.
func diskWords(d *control.Disk) string {
	if d == nil {
		return ""
	}
	words := fmt.Sprintf("a synced write takes %.1f ms (p99: %.1f ms)", d.P50, d.P99)
	if d.Written != nil {
		words += fmt.Sprintf("; %.1f MB written a day", float64(*d.Written)/1e6)
	}
	if d.Worn != nil {
		words += fmt.Sprintf(", %.1f %% of its life a year", *d.Worn*100)
	}
	return words
}

func clusterWords(s control.Status, p output.Palette) string {
	c := s.Cluster
	if !c.Founded && c.ID == nil {
		return "none yet"
	}
	words := fmt.Sprintf("%s, %s, leader %s, revision %s, term %s",
		control.Known(c.ID), quorumWords(c, p), leaderName(s), control.Known(c.Revision), control.Known(c.RaftTerm))
	if c.Generation != nil { // only the founding plan tells it
		words += fmt.Sprintf(", generation %d", *c.Generation)
	}
	return words
}

// leaderName names the leader's board, else its member.
func leaderName(s control.Status) string {
	if i := slices.IndexFunc(s.Members, func(m control.Member) bool { return m.Leader != nil && *m.Leader }); i >= 0 &&
		s.Cluster.Leader != nil {
		return s.NameOf(s.Members[i])
	}
	return control.Known(s.Cluster.Leader)
}

func quorumWords(c control.Cluster, p output.Palette) string {
	switch {
	case c.Quorum == nil:
		return p.Warn("quorum not known")
	case *c.Quorum:
		return p.Good("quorum held")
	}
	return p.Bad("NO QUORUM")
}

// backupWords says where snapshots of the cluster's data are, and how old the newest is; "" if nothing is known.
func backupWords(b *control.Backup, age *control.BackupAge) string {
	switch {
	case b == nil && age == nil:
		return ""
	case b == nil:
		return age.SnapshotWords()
	}
	where := "verified snapshots on " + strings.Join(b.Boards, ", ") + ", the newest of "
	if age == nil {
		return fmt.Sprintf("%srevision %d", where, b.Revision)
	}
	return where + age.SnapshotWords()
}

// writeMembers writes the member list, or that it is not known.
func writeMembers(w io.Writer, s control.Status) {
	if s.Members == nil {
		fmt.Fprintln(w, "members   not known: no quorum has answered")
		return
	}
	t := output.NewTable(w)
	// Most members are named after their boards, and without that column the table fits into 80.
	named := !slices.ContainsFunc(s.Members,
		func(m control.Member) bool { return boardName(m.Board, s.Boards) != m.Name })
	row := func(cells ...string) {
		if named {
			cells = cells[:len(cells)-1]
		}
		fmt.Fprintln(t, strings.Join(cells, "\t"))
	}
	row("MEMBER", "ID", "ROLE", "HEALTHY", "DB", "PEER", "BOARD")
	byName := func(x, y control.Member) int { return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(x.ID, y.ID)) }
	for _, m := range slices.SortedFunc(slices.Values(s.Members), byName) {
		role := "voter"
		switch {
		case m.Leader != nil && *m.Leader:
			role = "leader"
		case m.Learner:
			role = "learner"
		}
		healthy := yesNo(m.Healthy)
		if !m.Started {
			healthy = "not started"
		}
		row(output.OrDash(m.Name), m.ID, role, healthy, size(m.DBSize),
			output.OrDash(strings.Join(m.PeerURLs, ",")), boardName(m.Board, s.Boards))
	}
	t.Flush()
}

// boardName names the board behind a member: "?" if it is not known, its ID if
// gossip does not show it.
func boardName(id *string, boards []control.BoardSeen) string {
	for _, b := range boards {
		if id != nil && b.ID == *id && b.Name != "" {
			return b.Name
		}
	}
	return control.Known(id)
}

// size shows bytes in the largest unit that leaves a whole number.
func size(bytes *int64) string {
	switch {
	case bytes == nil:
		return "?"
	case *bytes < 1<<10:
		return fmt.Sprintf("%d B", *bytes)
	case *bytes < 1<<20:
		return fmt.Sprintf("%d KiB", *bytes>>10)
	default:
		return fmt.Sprintf("%.1f MiB", float64(*bytes)/(1<<20))
	}
}
