package decision

import (
	"testing"
	"time"
)

func TestFirstStart(t *testing.T) {
	blank := all(inSetup, atGate, noData)
	first := all(blank, noKeys, alone)
	emptyKey := func(f *Facts) { f.Keys.Entries[IdentifierKey] = Entry{Version: 1} }
	initdb := all(first, emptyKey, func(f *Facts) { f.Data = Directory{Path: data, Exists: true, Identifier: "9"} })
	running := func(f *Facts) { f.Patroni = Processes{Patroni: true, Tool: true} }
	const lost = "waiting for a board that has the database"
	for name, c := range map[string]struct {
		facts   change
		patroni Control
		move    Move
		founder string
		step    string
		stopped bool
	}{
		"the first board takes the lease": {facts: first, founder: "me", step: "starting Patroni"},
		"and then starts":                 {facts: all(first, key(FounderKey, "me")), patroni: Allow, founder: "me", step: "creating"},
		"initdb is running":               {facts: all(initdb, running, key(FounderKey, "me")), patroni: Allow, founder: "me", step: "creating"},
		"it has lost the lease":           {facts: all(initdb, running, key(FounderKey, "you")), patroni: Kill, founder: "you", step: "aside"},
		"it lost power in initdb":         {facts: initdb, move: KeepUnfinished, step: "aside"},
		"another has created it since": {facts: all(inSetup, atGate, func(f *Facts) { f.Data.Identifier = "9" }), move: KeepUnfinished,
			step: "aside"},
		"another has the lease":      {facts: all(first, key(FounderKey, "you")), founder: "you", step: "waiting for you to create"},
		"the other lost power":       {facts: all(first, emptyKey), founder: "me", step: "starting Patroni"},
		"its Patroni may still run":  {facts: all(first, emptyKey, key(membersPrefix+"you", "{}")), step: "waiting for another board"},
		"the agent has just started": {facts: all(first, func(f *Facts) { f.Fleet.Informed = false }), step: "waiting for the agent"},

		"there is a primary":                    {facts: blank, patroni: Allow, step: "copying"},
		"the card is too small":                 {facts: all(blank, func(f *Facts) { f.Disk.Free = 1 << 30 }), step: "Make 1780 MB", stopped: true},
		"it has another version":                {facts: all(blank, key(versionKey, "15")), step: "has PostgreSQL 17 and the fleet has 15", stopped: true},
		"it is a key in a snapshot":             {facts: all(blank, brokenSeal), step: "waiting for the primary"},
		"a copy lost power":                     {facts: all(blank, partial), move: DiscardCopy, step: "unfinished copy"},
		"the primary is gone":                   {facts: all(blank, noLeader, running), patroni: Kill},
		"a snapshot names a database":           {facts: all(first, key(IdentifierKey, "1")), step: lost, stopped: true},
		"a restore has left the seal":           {facts: all(first, brokenSeal), step: lost, stopped: true},
		"another board has one":                 {facts: all(blank, noKeys), step: lost, stopped: true},
		"a restore before the end of the setup": {facts: all(inSetup, atGate, noKeys), step: "starting Patroni"},
	} {
		f := factsWith(c.facts)
		plan, _ := Decide(Memory{askedSource: true}, f)
		commit(f.Keys, plan)
		if plan.Patroni != c.patroni || plan.Move != c.move || f.Keys.Value(FounderKey) != c.founder {
			t.Errorf("%s: Patroni: %d, move: %d, founder: %q", name, plan.Patroni, plan.Move, f.Keys.Value(FounderKey))
		}
		if p := plan.Progress; !has(p.Step, c.step) || p.Stopped != c.stopped || p.Done {
			t.Errorf("%s: the progress is %+v", name, p)
		}
		if want := c.founder == "me" && c.patroni == Allow; plan.KeepFounding != want {
			t.Errorf("%s: the lease is renewed: %t", name, plan.KeepFounding)
		}
	}
}

// A lease outlasts a power cut of all members, because etcd starts its time again.
func TestAFounderThatReturnsWithItsLeaseFreesTheIdentifier(t *testing.T) {
	f := factsWith(inSetup, atGate, noData, noKeys, alone, key(FounderKey, "me"))
	f.Keys.Entries[IdentifierKey] = Entry{Version: 1}
	if plan := after(f, 0); plan.Patroni != Hold || f.Keys.has(IdentifierKey) {
		t.Errorf("Patroni gets %d, and the empty key exists: %t", plan.Patroni, f.Keys.has(IdentifierKey))
	}
	if plan := after(f, 0); plan.Patroni != Allow {
		t.Errorf("Patroni then gets %d", plan.Patroni)
	}
}

func TestAFounderWithoutEtcdEndsBeforeItsLease(t *testing.T) {
	f := factsWith(inSetup, noServer, noData, noKeys, key(FounderKey, "me"))
	_, memory := Decide(Memory{}, f)
	f.Keys = nil
	_, memory = Decide(memory, f)
	f.Now = f.Now.Add(FounderLease / 2)
	if plan, _ := Decide(memory, f); plan.Patroni != Kill {
		t.Errorf("Patroni gets %d", plan.Patroni)
	}
}

func TestAFounderGeneratesThePasswords(t *testing.T) {
	f := factsWith(inSetup, atGate, noData, noKeys, alone, key(superuserKey, "expelled"), key(replicatorKey, "expelled"),
		key(ServiceKey, "password=expelled"), func(f *Facts) { f.Fleet.Expulsions = []string{"x"} })
	got := after(f, time.Second).Config.Passwords
	if got.Superuser != "fresh" || got.ExpulsionList() != "x" || !got.equal(f.Keys.passwords()) || f.Keys.has(ServiceKey) {
		t.Errorf("it uses %+v, and etcd has %+v", got, f.Keys.Entries)
	}
}

func TestTheSetupEndsOnceAClientCouldConnect(t *testing.T) {
	for name, c := range map[string]struct {
		facts change
		done  bool
	}{
		"a replica":        {all(), true},
		"a primary":        {asPrimary, true},
		"not streaming":    {notStreams, false},
		"no service file":  {key(ServiceKey, ""), false},
		"an outdated file": {key(ServiceKey, "[main]\npassword=other\n"), false},
	} {
		if got := after(factsWith(inSetup, c.facts), 0).Progress; got.Done != c.done {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
