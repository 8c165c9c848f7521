package decision

import (
	"cmp"
	"slices"
	"strings"
)

const (
	manual = "docs/recipes/postgresql.md"
	readIt = `See "Read a database that was kept" in ` + manual
)

// report completes what the board tells the others and its own setup.
func (p *pass) report() {
	r := &p.plan.Report
	r.Member = p.plan.Config.Member
	r.Database = p.ownDatabase()
	r.Space = p.memory.space
	switch {
	case p.plan.Departure == Departed:
		r.State = Stopped
	case p.isPrimary():
		p.reportPrimary()
	case p.streams():
		r.State = Streaming
	default:
		p.reportIdle()
	}
	working := r.State == Streaming || r.State == Primary && r.Writable
	p.plan.Calm = working && p.Keys != nil && p.Keys.Leader() != "" && p.plan.Departure == Staying && r.Space == Enough
	if !working || p.Keys == nil {
		return
	}
	p.step("waiting for the primary to store the service file")
	p.plan.Progress.Done = strings.Contains(p.Keys.Value(ServiceKey), "\npassword="+p.Config.Passwords.Superuser+"\n")
}

func (p *pass) reportPrimary() {
	r := &p.plan.Report
	r.State = Primary
	r.Streaming, r.Synchronous = p.replicas()
	r.Asynchronous = !p.Keys.synchronous()
	r.Refusing = p.Server.Refusing
	r.OtherPassword = p.Server.OtherPassword && p.Config.Passwords.ExpulsionList() == p.LockedOut
	r.Load = p.Server.load()
	switch {
	case r.Refusing:
		r.Trouble = "a disk is nearly full"
	case r.Load != NoLoad:
		r.Trouble = "the load of a dump has not finished"
	case p.Server.AwaitsReplica:
		r.Trouble = "commits are waiting for a replica"
	default:
		r.Trouble = p.WriteError
	}
	r.Writable = r.Trouble == ""
}

// replicas returns the members that stream from this primary, and those of them that Patroni could promote without
// losing a confirmed commit.
func (f Facts) replicas() (streaming, synchronous []string) {
	for _, r := range f.Server.Replicas {
		streaming = append(streaming, r.Member)
		if r.Synchronous && (!f.Keys.synchronous() || containsMember(f.Keys.candidates(), r.Member)) {
			synchronous = append(synchronous, r.Member)
		}
	}
	return union(streaming), union(synchronous)
}

func (p *pass) reportIdle() {
	r := &p.plan.Report
	r.State = cmp.Or(r.State, Idle)
	if !p.Patroni.Patroni && !p.Patroni.Waiting && p.plan.Patroni != Kill && p.plan.Patroni != Stop {
		r.Needs = cmp.Or(r.Needs, NeedsPatroni)
		r.Trouble = cmp.Or(r.Trouble, "Patroni is not running")
	}
	if p.plan.note != "" && (p.Keys == nil || p.Keys.Leader() != "") {
		r.Trouble = "it " + p.plan.note
	}
	r.Trouble = cmp.Or(r.Trouble, p.plan.Progress.Step, "stopping Patroni")
	if p.LastError == "" {
		return
	}
	r.Trouble += ". Last error: " + p.LastError
	if p.Patroni.Patroni || p.Keys == nil {
		p.plan.Progress.Step += ": " + p.LastError
	}
}

// notes returns the board's entry below /cards/postgresql/replicas/, or "" if it has nothing to say.
func (p *pass) notes() string {
	lines := []string{p.plan.note}
	others := slices.Clone(p.Kept)
	for _, d := range []Directory{p.Data, p.Old} {
		if current := p.Keys.Value(IdentifierKey); d.Identifier != "" && current != "" && d.Identifier != current {
			others = append(others, d.Path)
		} else if d.Exists && d.Path == p.Old.Path {
			lines = append(lines, "keeps its old database in "+d.Path+" until a new copy runs")
		}
	}
	if p.Diverged != "" {
		lines = append(lines, "keeps its database from before a failover in "+p.Diverged+" until it needs the room")
	}
	if len(others) > 0 {
		lines = append(lines, "keeps a database that is not the fleet's current one in "+strings.Join(others, " ")+". "+readIt)
	}
	lines = slices.DeleteFunc(lines, func(line string) bool { return line == "" })
	// The key has the member's name, which the owner no longer sees anywhere else once the board has been renamed.
	if len(lines) > 0 && p.Fleet != nil && p.Fleet.self().Name != p.Config.Member {
		lines = append(lines, "is the board "+p.Fleet.self().Name)
	}
	return strings.Join(lines, "\n")
}
