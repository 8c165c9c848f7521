package inspect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/output"
)

// statusDetails is what "status -v" adds to the short status.
func statusDetails(s control.Status, now time.Time, p output.Palette) string {
	var b strings.Builder
	field := output.FieldWriter(&b, p)
	field("Board:", fmt.Sprintf("%s, %s, at %s, ID %s", output.OrDash(s.Board.Name), roleText(s.Board),
		control.Known(s.Board.Address), output.OrDash(s.Board.ID)))
	field("State:", output.OrDash(s.Board.StateWords())+", "+sinceText(s.Board.Since, now))
	field("Reason:", s.Board.Why)
	field("Disk:", diskText(s.Board.Disk))
	field("Power:", s.Board.Power.Words())
	field("Fleet:", fleetText(s.Fleet, s.Cluster.Founded))
	if s.Fleet != nil {
		field("Seeds:", seedText(s))
	}
	field("etcd:", clusterText(s, p))
	field("Capacity:", s.Capacity.Words())
	field("Snapshot:", backupText(s.Backup, s.BackupAge))
	if s.BackupAge != nil {
		field("External:", s.BackupAge.CopyWords())
		field("Dumps:", s.BackupAge.Dump.String())
	}
	if s.Members != nil || s.Cluster.Founded {
		b.WriteByte('\n')
		writeMembers(&b, s)
	}
	return b.String()
}

func roleText(b control.Board) string {
	switch {
	case b.Role != "" && b.Role != "none":
		return b.Role
	case b.State == string(bootstrap.Leave):
		return "no role"
	}
	return "no role yet"
}

// sinceText says since when, and for how long. The clock of a board without a
// battery may have been set back in between; then only since when.
func sinceText(since, now time.Time) string {
	if since.IsZero() {
		return "since ?"
	}
	text := "since " + since.In(now.Location()).Format(time.DateTime)
	if d := now.Sub(since); d >= 0 {
		text += " (for " + control.Span(d) + ")"
	}
	return text
}

// fleetText counts the boards. `boards` in the profile matters only for the founding, and a fleet may outgrow it.
func fleetText(f *control.Fleet, founded bool) string {
	if f == nil {
		return "no profile yet"
	}
	text := fmt.Sprintf("%s, %s online", f.Cluster, output.Count(f.BoardsAlive, "board"))
	if !founded {
		text += fmt.Sprintf(", %d needed to create the cluster", f.FoundingQuorum)
	}
	text += ", " + output.Count(f.Voters, "voter") + " configured"
	if f.Heartbeat != nil && f.Election != nil {
		text += fmt.Sprintf(", heartbeat %d ms, election timeout %d ms", *f.Heartbeat, *f.Election)
	}
	return text
}

// seedText describes the failed seeds, unless the board still looks for its fleet: its reason names them then.
func seedText(s control.Status) string {
	looking := []bootstrap.Row{bootstrap.FoundWaiting, bootstrap.FoundNever, bootstrap.Late}
	if !s.Cluster.Founded && slices.Contains(looking, bootstrap.Row(s.Board.State)) {
		return ""
	}
	return s.Fleet.SeedWords()
}

// diskText says how fast the board's disk was when it was measured; "" if it was
// not.
func diskText(d *control.Disk) string {
	if d == nil {
		return ""
	}
	words := fmt.Sprintf("a synced write takes %.1f ms (p99: %.1f ms)", d.P50, d.P99)
	if d.Written != nil {
		words += fmt.Sprintf(", %.1f MB written per day", float64(*d.Written)/1e6)
	}
	if d.Worn != nil {
		words += fmt.Sprintf(", %.1f %% of its rated endurance used per year", *d.Worn*100)
	}
	return words
}

func clusterText(s control.Status, p output.Palette) string {
	c := s.Cluster
	if !c.Founded && c.ID == nil {
		return "not created yet"
	}
	words := fmt.Sprintf("cluster ID %s, %s, leader %s, revision %s, term %s",
		control.Known(c.ID), quorumText(c, p), leaderName(s), control.Known(c.Revision), control.Known(c.RaftTerm))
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

func quorumText(c control.Cluster, p output.Palette) string {
	switch {
	case c.Quorum == nil:
		return p.Warn("quorum unknown")
	case *c.Quorum:
		return p.Good("has a quorum")
	}
	return p.Bad("NO QUORUM")
}

// backupText says where snapshots of the cluster's data are, and how old the newest is; "" if nothing is known.
func backupText(b *control.Backup, age *control.BackupAge) string {
	switch {
	case b == nil && age == nil:
		return ""
	case b == nil:
		return age.SnapshotWords()
	}
	where := "stored on " + strings.Join(b.Boards, ", ") + ". Newest: "
	if age == nil {
		return fmt.Sprintf("%srevision %d", where, b.Revision)
	}
	return where + age.SnapshotWords()
}
