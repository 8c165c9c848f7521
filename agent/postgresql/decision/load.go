package decision

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
)

// Load says how far the load of a dump has got.
type Load string

// The states of a load.
const (
	NoLoad      Load = ""
	LoadRuns    Load = "running"
	LoadStopped Load = "stopped" // it was interrupted or has failed
)

func (s Server) load() Load {
	switch {
	case !s.Loading:
		return NoLoad
	case s.Loader:
		return LoadRuns
	}
	return LoadStopped
}

// Contents are what the primary has before a load.
type Contents struct {
	Replica bool `json:"replica"` // it is no longer the primary
	Version int  `json:"version"` // the major one
	// Loading and Loader are as in [Server].
	Loading bool `json:"loading"`
	Loader  bool `json:"loader"`
	// Databases leaves out those that initdb has created, unless something is known to be in them.
	Databases []string `json:"databases"`
	// Table describes one of the tables, or is "" if there are none.
	Table string `json:"table"`
}

// Refusal says why a dump from that major version must not be loaded. The version is 0 if it is unknown.
func (c Contents) Refusal(version int) problem.Problem {
	switch {
	case c.Loader:
		return problem.LoadUnderWay.Refuses("another dump is being loaded")
	case c.Table != "" && !c.Loading:
		return problem.DatabaseInUse.Refuses("PostgreSQL already has tables, such as " + c.Table)
	case version > c.Version:
		return problem.DumpTooNew.Refuses(fmt.Sprintf("the dump comes from PostgreSQL %d, and the boards have PostgreSQL %d",
			version, c.Version))
	}
	return problem.Problem{}
}

// startOverSeal is the seal's value once the owner has given the database up. Patroni's settings stay for the next one.
const startOverSeal = "waiting for a new database"

// hasSeal reports whether a primary has left a seal, intact or not.
func (k Keys) hasSeal() bool { return k.has(SealKey) && k.Value(SealKey) != startOverSeal }

// nameDatabase reports whether the keys show any sign of a database.
func (k Keys) nameDatabase() bool {
	return k.Value(IdentifierKey) != "" || k.hasSeal() || k.has(settingsKey) && k.Value(SealKey) != startOverSeal
}

// AwaitsCreation is one of the things that a load waits for.
const AwaitsCreation = "waiting for a board to create the database"

// LoadStep is what has to happen before a dump can be loaded. The zero value means that there is a primary to load it into.
type LoadStep struct {
	Refusal problem.Problem
	// Waiting says what has to end before anything more is known.
	Waiting string
	// Creates is true if no board has a database yet. StartOver then lets the boards create one, unless they already do.
	Creates   bool
	StartOver *Transaction
	Database  string // the identifier of the one that is given up
}

// PlanLoad gives the fleet's database up only if every board is known to lack it. gone names the offline boards that the
// owner has declared lost.
func PlanLoad(f Fleet, k Keys, v Verdict, gone []string) LoadStep {
	j := judgement{Fleet: f, keys: k}
	if !f.Informed {
		return LoadStep{Waiting: "waiting for the reports of the other boards"}
	}
	offline := j.where(func(b Board) bool { return !b.Online && !slices.Contains(gone, b.Name) && !slices.Contains(gone, b.ID) })
	if leader, _ := f.boardOf(k.Leader()); k.Leader() != "" && leader.current().State == Primary {
		// The primary outranks any other copy of its own database.
		return refuseOffline(slices.DeleteFunc(offline, func(b Board) bool {
			return b.Report != nil && (b.Report.Empty || b.Report.Database != "" && b.Report.Database == leader.Report.Database)
		}))
	}
	holders := j.where(func(b Board) bool {
		return b.Online && (b.Report == nil && j.runsIt(b) || b.current().State == Silent || b.current().Database != "")
	})
	if len(holders) == 0 {
		step := refuseOffline(slices.DeleteFunc(offline, func(b Board) bool { return b.Report != nil && b.Report.Empty }))
		if step.Refusal.ID != "" {
			return step
		}
	}
	switch {
	case len(holders) > 0:
		return awaitPrimary(v, plain.List(namesOf(holders), named)+" may have the database")
	case !k.nameDatabase():
		return LoadStep{Creates: true}
	case k.has(FounderKey):
		return LoadStep{Waiting: AwaitsCreation}
	case k.has(LeaderKey) || len(k.members()) > 0: // those from a snapshot do so within a minute
		return LoadStep{Waiting: "waiting for the keys of the former Patroni members to expire"}
	}
	return LoadStep{Creates: true, StartOver: k.startOver(), Database: k.Value(IdentifierKey)}
}

func refuseOffline(boards []Board) LoadStep {
	if len(boards) == 0 {
		return LoadStep{}
	}
	var names []string
	for _, name := range namesOf(boards) {
		names = append(names, quote.Shell(name))
	}
	return LoadStep{Refusal: problem.RowsOffline.Refuses("newer rows may be on "+plain.List(namesOf(boards), named)+
		" (offline)", strings.Join(names, " "))}
}

// awaitPrimary waits for as long as the verdict does.
func awaitPrimary(v Verdict, reason string) LoadStep {
	if slices.ContainsFunc(v.Problems, func(p problem.Problem) bool { return p.ID == problem.NoPrimary.ID }) {
		return LoadStep{Refusal: problem.DatabaseWithoutPrimary.Refuses("PostgreSQL has no primary, and " + reason)}
	}
	return LoadStep{Waiting: "waiting for PostgreSQL's primary, because " + reason}
}

// startOver deletes Patroni's keys. It keeps the settings, which the dump may need, unless they would keep Patroni idle.
func (k Keys) startOver() *Transaction {
	t := &Transaction{Unchanged: []string{IdentifierKey, LeaderKey, FounderKey, SealKey}, Put: map[string]string{SealKey: startOverSeal}}
	for _, key := range slices.Sorted(maps.Keys(k.Entries)) {
		if strings.HasPrefix(key, PatroniPrefix) && key != SealKey && (key != settingsKey || k.paused()) {
			t.Delete = append(t.Delete, key)
		}
	}
	return t
}
