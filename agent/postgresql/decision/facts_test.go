package decision

import (
	"slices"
	"strings"
	"time"
)

// A change edits the facts of a test, which begin as those of the healthy replica "me" beside the primary "boss".
type change = func(*Facts)

const (
	data = "/data"
	old  = "/data.stale"
)

var start = time.Unix(1_000_000, 0)

func healthyReplica() Facts {
	f := Facts{Now: start, SetupDone: true, Keys: &Keys{Cluster: "7", Entries: map[string]Entry{}},
		Config: Config{Member: "me", Host: "10.0.0.1", Version: "17", TLS: true, Verifies: true,
			Passwords: Passwords{Superuser: "own", Replicator: "own"}},
		Fresh:   Passwords{Superuser: "fresh", Replicator: "fresh"},
		Data:    Directory{Path: data, Exists: true, Identifier: "1", Position: Position{1, 160}, Time: "Monday"},
		Old:     Directory{Path: old},
		Disk:    Disk{Size: 32 << 30, Free: 20 << 30, Reserved: true},
		Patroni: Processes{Patroni: true, PostgreSQL: true},
		Server:  &Server{Identifier: "1", Replica: true, Streaming: true, Position: Position{1, 500}, Time: "Friday"},
		Lineage: &Lineage{Identifier: "1"},
		Source:  &Source{Identifier: "1", Size: 500 << 20, Writable: true},
		Fleet: &Fleet{Self: "a", Informed: true, Expected: 3, Boards: []Board{
			{ID: "a", Name: "me", Address: "10.0.0.1", Online: true},
			{ID: "b", Name: "boss", Address: "10.0.0.2", Online: true, Report: &Report{State: Primary, Member: "boss", Database: "1"}},
			{ID: "c", Name: "you", Address: "10.0.0.3", Online: true, Report: &Report{State: Streaming, Member: "you", Database: "1"}},
		}}}
	for name, value := range f.Config.Passwords.values() {
		key(name, value)(&f)
	}
	for name, value := range map[string]string{LeaderKey: "boss", IdentifierKey: "1", SealKey: "7 1", versionKey: "17",
		SyncKey: `{"leader":"boss","sync_standby":"me,you"}`, membersPrefix + "me": `{"version":"4.0.7"}`,
		settingsKey: `{"maximum_lag_on_failover":` + anyLag + `,"muster_defaults":1,"synchronous_mode":"quorum"}`,
		ServiceKey:  serviceFile(*f.Fleet, f.Config)} {
		key(name, value)(&f)
	}
	return f
}

func factsWith(changes ...change) Facts {
	f := healthyReplica()
	all(changes...)(&f)
	return f
}

func all(changes ...change) change {
	return func(f *Facts) {
		for _, c := range changes {
			c(f)
		}
	}
}

// key sets a key, or deletes it if the value is "".
func key(name, value string) change {
	return func(f *Facts) {
		f.Keys.Entries[name] = Entry{Value: value, Version: 1, Revision: 5}
		if value == "" {
			delete(f.Keys.Entries, name)
		}
	}
}

func board(id string, edit func(*Board)) change {
	return func(f *Facts) {
		edit(&f.Fleet.Boards[slices.IndexFunc(f.Fleet.Boards, func(b Board) bool { return b.ID == id })])
	}
}

func reports(id string, r Report) change { return board(id, func(b *Board) { b.Report = new(r) }) }

func offline(id string) change { return board(id, func(b *Board) { b.Online = false }) }

var (
	noLeader   = key(LeaderKey, "")
	brokenSeal = key(SealKey, BrokenSeal)
	noKeys     = func(f *Facts) { clear(f.Keys.Entries) }
	noEtcd     = func(f *Facts) { f.Keys = nil }
	inSetup    = func(f *Facts) { f.SetupDone = false }
	notStreams = func(f *Facts) { f.Server.Streaming = false }
	noServer   = func(f *Facts) { f.Server = nil }
	atGate     = all(noServer, func(f *Facts) { f.Patroni = Processes{Waiting: true} })
	noData     = func(f *Facts) { f.Data = Directory{Path: data} }
	partial    = func(f *Facts) {
		f.Data = Directory{Path: data, Exists: true, Partial: true, Unstarted: true, Identifier: "1"}
	}
	alone     = all(reports("b", Report{State: Idle, Empty: true}), reports("c", Report{State: Idle, Empty: true}))
	asPrimary = all(key(LeaderKey, "me"), key(SyncKey, `{"leader":"me","sync_standby":"boss,you"}`),
		reports("b", Report{State: Streaming, Member: "boss", Database: "1"}), func(f *Facts) {
			f.Server = &Server{Identifier: "1", Position: Position{Timeline: 1}, Replicas: []Replica{{"boss", true}, {"you", true}}}
		})
)

func withOld(identifier string) change {
	return func(f *Facts) {
		f.Old = Directory{Path: old, Exists: true, Identifier: identifier, Position: Position{1, 160}, Time: "Monday"}
	}
}

// after returns the plan once the facts have stayed the same for so long, apart from the keys that the plans write.
func after(f Facts, lasted time.Duration) Plan {
	plan, memory := Decide(Memory{}, f)
	for end := f.Now.Add(lasted); f.Now.Before(end); {
		commit(f.Keys, plan)
		f.Now = f.Now.Add(time.Second)
		plan, memory = Decide(memory, f)
	}
	commit(f.Keys, plan)
	return plan
}

func commit(k *Keys, plan Plan) {
	for _, t := range plan.Transactions {
		for _, name := range t.Delete {
			delete(k.Entries, name)
		}
		for name, value := range t.Put {
			k.Entries[name] = Entry{Value: value, Version: k.Entries[name].Version + 1}
			if value == "" {
				delete(k.Entries, name)
			}
		}
	}
}

// has is strings.Contains, except that it finds nothing only in nothing.
func has(text, part string) bool { return strings.Contains(text, part) && (part != "" || text == "") }
