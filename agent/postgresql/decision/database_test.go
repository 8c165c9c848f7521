package decision

import (
	"testing"
	"time"
)

func TestDatabase(t *testing.T) {
	const long = 3 * time.Minute
	type keys map[string]string // "" stands for a key that does not exist
	chosen := all(noLeader, offline("b"), key(promoteKey, "me"))
	stalledCopy := all(notStreams, withOld("1"), noServer, func(f *Facts) { f.Data.Unstarted = true })
	for name, c := range map[string]struct {
		facts   change
		lasted  time.Duration
		patroni Control
		move    Move
		keys    keys
		note    string
		needs   Need
	}{
		"a healthy replica":                 {facts: all(), lasted: long, patroni: Allow},
		"it has only just lost the primary": {facts: notStreams, lasted: 40 * time.Second, patroni: Allow},
		"a stalled replica is stopped":      {facts: notStreams, lasted: time.Minute, patroni: Stop, keys: keys{copyingKey: "me"}, note: "is copying"},
		"then it is set aside":              {facts: atGate, lasted: long, move: SetAside, keys: keys{copyingKey: "me"}, note: "is copying"},
		"a renamed board says who it is": {facts: all(atGate, board("a", func(b *Board) { b.Name = "shop" })), lasted: long,
			move: SetAside, keys: keys{copyingKey: "me"}, note: "is the board shop"},
		"but only if it has something to report": {facts: board("a", func(b *Board) { b.Name = "shop" }), lasted: long, patroni: Allow},
		"a server that may still start":          {facts: noServer, lasted: 100 * time.Second, patroni: Allow},
		"PostgreSQL outlives Patroni": {facts: all(atGate, func(f *Facts) { f.Patroni.PostgreSQL = true }), lasted: long, patroni: Stop,
			note: "is copying"},
		"the owner has stopped Patroni": {facts: all(noServer, func(f *Facts) { f.Patroni = Processes{} }), lasted: long, patroni: Allow,
			needs: NeedsPatroni},
		"pg_rewind is running":        {facts: all(noServer, func(f *Facts) { f.Patroni.Tool = true }), lasted: long, patroni: Allow},
		"the primary does not answer": {facts: all(notStreams, func(f *Facts) { f.Source = nil }), lasted: long, patroni: Allow},
		"the primary refuses writes":  {facts: all(notStreams, func(f *Facts) { f.Source.Writable = false }), lasted: long, patroni: Allow},
		"but only because its disk is full": {facts: all(notStreams, func(f *Facts) { f.Source.Writable, f.Source.Refusing = false, true }),
			lasted: long, patroni: Stop, keys: keys{copyingKey: "me"}, note: "is copying"},
		"the primary has no checkpoint yet": {facts: all(notStreams, key(membersPrefix+"boss", `{"checkpoint_after_promote":false}`)),
			lasted: long, patroni: Allow},
		"Patroni is paused":    {facts: all(notStreams, key(settingsKey, `{"pause":true}`)), lasted: long, patroni: Allow},
		"etcd does not answer": {facts: all(atGate, noEtcd), lasted: long},
		"Patroni has crashed without etcd": {facts: all(noEtcd, func(f *Facts) { f.Patroni = Processes{Waiting: true, PostgreSQL: true} }),
			patroni: Allow},
		"Patroni does not log in again": {facts: key(membersPrefix+"me", ""), lasted: 61 * time.Second, patroni: Stop},
		"the agent has not spoken yet":  {facts: all(atGate, func(f *Facts) { f.Fleet = nil })},
		"there is no agent":             {facts: all(atGate, func(f *Facts) { f.Fleet = nil }), lasted: agentPatience, patroni: Allow},

		"another board is copying": {facts: all(notStreams, key(copyingKey, "you")), lasted: long, patroni: Allow,
			keys: keys{copyingKey: "you"}, note: "waiting for you"},
		"that board is offline": {facts: all(notStreams, key(copyingKey, "you"), offline("c")), lasted: long, patroni: Stop,
			keys: keys{copyingKey: "me"}, note: "is copying"},
		"its service does not run": {facts: all(notStreams, key(copyingKey, "you"), reports("c", Report{State: Silent})), lasted: long,
			patroni: Stop, keys: keys{copyingKey: "me"}, note: "is copying"},
		"no room": {facts: all(notStreams, key(copyingKey, "me"), func(f *Facts) { f.Disk.Free = 1779 << 20 }), lasted: long,
			patroni: Allow, keys: keys{copyingKey: ""}, note: "Make 1780 MB available", needs: NeedsRoom},
		"an earlier database makes room": {facts: all(noServer, func(f *Facts) { f.Disk.Free, f.Diverged = 1<<30, "/d" }), lasted: long,
			patroni: Allow, move: DiscardDiverged, note: "/d"},
		"a part is on another disk": {facts: all(notStreams, func(f *Facts) { f.Data.Immovable = true }), lasted: long, patroni: Allow,
			note: "a mount point or a link", needs: NeedsNewCard},
		"the fleet has another version": {facts: all(notStreams, key(versionKey, "15")), lasted: long, patroni: Allow,
			keys: keys{versionKey: "15"}, note: "has PostgreSQL 17, but the fleet has 15", needs: NeedsNewCard},
		"a damaged database": {facts: all(atGate, func(f *Facts) { f.Data.Identifier, f.Data.Partial = "", true }), lasted: long,
			move: SetAside, note: "is copying"},

		"a copy begins":    {facts: all(atGate, noData, withOld("1")), patroni: Allow, note: "keeps its old database in " + old},
		"it is under way":  {facts: all(noServer, partial, withOld("1")), lasted: long, patroni: Allow, note: "is copying"},
		"it lost power":    {facts: all(atGate, partial, withOld("1")), move: DiscardCopy, note: "keeps its old"},
		"its tool lingers": {facts: all(atGate, partial, withOld("1"), func(f *Facts) { f.Patroni.Tool = true }), patroni: Kill, note: "keeps its old"},
		"it does not run yet": {facts: all(stalledCopy, key(copyingKey, "me")), patroni: Allow, keys: keys{copyingKey: "me"},
			note: "new copy has not started"},
		"it never starts":        {facts: stalledCopy, lasted: long, patroni: Allow, note: "its last copy does not start", needs: NeedsNewCard},
		"it runs":                {facts: withOld("1"), patroni: Allow, move: DiscardOld, note: "keeps its old"},
		"it runs without etcd":   {facts: all(withOld("1"), noEtcd), patroni: Allow, move: DiscardOld},
		"the turn is given back": {facts: key(copyingKey, "me"), patroni: Allow, keys: keys{copyingKey: ""}},
		"it runs after a failover": {facts: all(withOld("1"), func(f *Facts) { f.Server.Position.Timeline = 2 }), patroni: Allow,
			move: KeepDiverged, note: "keeps its old"},
		"it runs on a timeline of the same number": {facts: all(withOld("1"), func(f *Facts) { f.Old.History, f.Data.History = "1\t0/1\n", "1\t0/2\n" }),
			patroni: Allow, move: KeepDiverged, note: "keeps its old"},
		"another database runs":      {facts: withOld("2"), patroni: Allow, move: KeepOld, note: "not the fleet's current one in " + old},
		"the old one is unreadable":  {facts: withOld(""), patroni: Allow, move: KeepOld, note: "keeps its old"},
		"the fleet has started over": {facts: all(atGate, func(f *Facts) { f.Data.Identifier = "2" }), lasted: time.Second, move: SetAside, note: "current one in " + data},
		"a snapshot says that it has": {facts: all(atGate, brokenSeal, func(f *Facts) { f.Data.Identifier = "2" }), lasted: long,
			note: "current one in " + data},

		"the position of a running replica": {facts: all(notStreams, noLeader), lasted: long, patroni: Allow, keys: keys{failoverKey: ""},
			note: "position 500, from about Friday"},
		"the primary is lost during a copy":  {facts: all(noServer, noLeader, partial, withOld("1")), patroni: Kill, note: "keeps its old"},
		"the position of a stopped database": {facts: all(atGate, noLeader, noData, withOld("1")), note: "position 160, from about Monday"},
		"the owner chooses this board": {facts: all(notStreams, chosen), patroni: Allow, note: "is becoming the primary",
			keys: keys{failoverKey: `{"member":"me"}`, promoteKey: ""}},
		"by its new name": {facts: all(notStreams, chosen, key(promoteKey, "shop"), board("a", func(b *Board) { b.Name = "shop" })),
			patroni: Allow, note: "is becoming the primary", keys: keys{failoverKey: `{"member":"me"}`}},
		"by a name that another board has taken": {facts: all(notStreams, chosen, board("a", func(b *Board) { b.Name = "shop" }),
			board("c", func(b *Board) { b.Name = "me" })), patroni: Allow, note: "there is no primary", keys: keys{failoverKey: ""}},
		"but a primary runs in another etcd cluster": {facts: all(notStreams, noLeader, key(promoteKey, "me")), patroni: Allow,
			note: "because boss is still a primary", keys: keys{failoverKey: ""}},
		"or the agent is silent, and cannot rule that out": {facts: all(notStreams, chosen, func(f *Facts) { f.Fleet = nil }),
			lasted: long, patroni: Allow, note: "until its agent", keys: keys{failoverKey: "", promoteKey: "me"}},
		"or has only just started": {facts: all(notStreams, chosen, func(f *Facts) { f.Fleet.Informed = false }),
			patroni: Allow, note: "until its agent", keys: keys{failoverKey: "", promoteKey: "me"}},
		"the owner chooses another board": {facts: all(notStreams, noLeader, key(promoteKey, "you")), patroni: Allow,
			note: "there is no primary", keys: keys{failoverKey: "", promoteKey: "you"}},
		"the owner chooses the old database": {facts: all(atGate, chosen, noData, withOld("1")), move: BringBack,
			note: "is starting its database", keys: keys{failoverKey: "", promoteKey: "me"}},
		"the owner chooses a copy that does not start": {facts: all(stalledCopy, chosen), patroni: Allow,
			note: "cannot become one", keys: keys{failoverKey: ""}},
		"the owner chooses another fleet's database": {facts: all(atGate, chosen, noData, withOld("2")),
			note: "not the fleet's current one", keys: keys{failoverKey: ""}},
		"the chosen board runs no Patroni": {facts: all(notStreams, chosen, func(f *Facts) { f.Patroni.Patroni = false }), patroni: Allow,
			note: "Patroni is not running", keys: keys{failoverKey: "", promoteKey: "me"}, needs: NeedsPatroni},
		"the owner chooses although there is a primary": {facts: key(promoteKey, "me"), patroni: Allow,
			keys: keys{failoverKey: "", promoteKey: ""}},
	} {
		t.Run(name, func(t *testing.T) {
			f := factsWith(c.facts)
			plan := after(f, c.lasted)
			if plan.Patroni != c.patroni || plan.Move != c.move || plan.Report.Needs != c.needs {
				t.Errorf("Patroni: %d, move: %d, needs: %q; want %d, %d, %q", plan.Patroni, plan.Move, plan.Report.Needs,
					c.patroni, c.move, c.needs)
			}
			if f.Keys == nil {
				return
			}
			for name, want := range c.keys {
				if got := f.Keys.Value(name); got != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
			if note := f.Keys.Value(notesPrefix + "me"); !has(note, c.note) {
				t.Errorf("the board notes %q, want %q", note, c.note)
			}
			if plan.Chosen != (f.Keys.Value(failoverKey) != "") {
				t.Errorf("the board is chosen: %t, but the failover key is %q", plan.Chosen, f.Keys.Value(failoverKey))
			}
		})
	}
}

func TestProgressOrAnotherPrimaryRestartsThePatience(t *testing.T) {
	for name, step := range map[string]func(f *Facts, second int){
		"replaying":       func(f *Facts, second int) { f.Server.Replayed = uint64(second / 30) },
		"starting":        func(f *Facts, second int) { f.Server, f.Patroni.Recovering = nil, string(rune('a'+second/100)) },
		"another primary": func(f *Facts, second int) { key(LeaderKey, []string{"boss", "you"}[second/30%2])(f) },
	} {
		f, memory := factsWith(notStreams), Memory{}
		for second := range 600 {
			f.Now = start.Add(time.Duration(second) * time.Second)
			step(&f, second)
			var plan Plan
			if plan, memory = Decide(memory, f); plan.Patroni != Allow || len(plan.Transactions) > 0 {
				t.Fatalf("%s: after %d s, the plan is %+v", name, second, plan)
			}
		}
	}
}

// A busy board misses an answer now and then, which says nothing about its replica.
func TestAnInterruptionOnlyPausesThePatience(t *testing.T) {
	for name, interruption := range map[string]change{
		"the primary does not answer": func(f *Facts) { f.Source = nil },
		"etcd does not answer":        noEtcd,
		"Patroni's key has expired":   key(membersPrefix+"me", ""),
		"systemd restarts Patroni":    func(f *Facts) { f.Patroni.Patroni = false },
	} {
		var memory Memory
		var lasted time.Duration
		for ; !memory.replacing && lasted < 10*time.Minute; lasted += time.Second {
			f := factsWith(notStreams)
			if lasted%(20*time.Second) >= 10*time.Second {
				interruption(&f)
			}
			f.Now = start.Add(lasted)
			_, memory = Decide(memory, f)
		}
		if want := 2 * stalledLimit; (lasted - want).Abs() > 10*time.Second {
			t.Errorf("%s half of the time: the copy begins after %v, want about %v", name, lasted, want)
		}
	}
}

func TestAReplicaThatCrashesWheneverItStartsIsCopied(t *testing.T) {
	rounds := []Facts{factsWith(noServer), factsWith(noServer, func(f *Facts) { f.Patroni.Recovering = "01" }), factsWith(notStreams),
		factsWith(), factsWith(noServer, func(f *Facts) { f.Patroni.Tool = true })}
	var memory Memory
	for second := range 180 {
		f := rounds[second%len(rounds)]
		f.Now = start.Add(time.Duration(second) * time.Second)
		if _, memory = Decide(memory, f); memory.replacing {
			return
		}
	}
	t.Error("it is left alone")
}

// A pg_rewind that is ended leaves a database that can only be copied again.
func TestOnlyAFetchThatHasLostItsConnectionIsEnded(t *testing.T) {
	at := func(member, host string) change {
		return key(membersPrefix+member, `{"conn_url":"postgres://`+host+`:5432/postgres"}`)
	}
	from := func(host string) change {
		return func(f *Facts) { f.Patroni = Processes{Patroni: true, Tool: true, Fetching: true, FetchesFrom: host} }
	}
	failover := all(key(LeaderKey, "you"), at("you", "10.0.0.3"))
	for name, c := range map[string]struct {
		then change
		want Control
	}{
		"nothing has changed":                {from("10.0.0.2"), Allow},
		"the primary was lost":               {all(from("10.0.0.2"), failover), Kill},
		"it has a new address":               {all(from("10.0.0.2"), at("boss", "10.0.0.9")), Kill},
		"this board has one":                 {all(from("10.0.0.2"), board("a", func(b *Board) { b.Address = "10.0.0.9" })), Kill},
		"Patroni has seen a failover sooner": {all(from("10.0.0.3"), failover), Allow},
	} {
		f := factsWith(noServer, at("boss", "10.0.0.2"))
		_, memory := Decide(Memory{}, f)
		c.then(&f)
		if plan, _ := Decide(memory, f); plan.Patroni != c.want {
			t.Errorf("%s: Patroni gets %d", name, plan.Patroni)
		}
	}
}

// Whatever else is true, the only complete database on a board is never deleted, and no directory moves while in use.
func TestNoMoveEndangersADatabase(t *testing.T) {
	choices := [][]change{
		{all(), notStreams, noServer, atGate, all(atGate, func(f *Facts) { f.Patroni.PostgreSQL = true })},
		{all(), all(noServer, noData), all(noServer, partial), all(noServer, func(f *Facts) { f.Data.Identifier = "" })},
		{all(), withOld("1"), withOld("2"), withOld("")},
		{all(), noLeader, key(LeaderKey, "me"), all(noLeader, key(promoteKey, "me")), noKeys, key(IdentifierKey, "2")},
		{all(), brokenSeal},
		{all(), inSetup},
		{all(), func(f *Facts) { f.Left = true }},
	}
	var try func(chosen []change)
	try = func(chosen []change) {
		if len(chosen) < len(choices) {
			for _, c := range choices[len(chosen)] {
				try(append(chosen, c))
			}
			return
		}
		f := factsWith(chosen...)
		plan := after(f, startLimit+5*time.Second)
		safe := map[Move]bool{
			NoMove:         true,
			DiscardOld:     f.Server != nil && f.Server.Identifier == f.Old.Identifier,
			KeepDiverged:   f.Server != nil && f.Server.Identifier == f.Old.Identifier,
			KeepOld:        f.Server != nil,
			DiscardCopy:    f.Patroni.quiet() && f.Data.Partial,
			KeepUnfinished: f.Patroni.quiet(),
			SetAside:       f.Patroni.quiet() && !f.Old.Exists && plan.Patroni != Allow,
			BringBack:      f.Patroni.quiet() && !f.Data.Exists && plan.Patroni != Allow,
		}
		if !safe[plan.Move] {
			t.Errorf("move %d with %+v", plan.Move, f)
		}
	}
	try(nil)
}
