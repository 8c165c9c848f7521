package decision

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func primaryWith(edit func(*Report)) change {
	return board("b", func(b *Board) { edit(b.Report) })
}

func TestVerdict(t *testing.T) {
	healthy := all(reports("a", Report{State: Streaming, Member: "me", Database: "1"}), primaryWith(func(r *Report) {
		r.Writable, r.Streaming, r.Synchronous = true, []string{"me", "you"}, []string{"you"}
	}))
	only := func(members ...string) change {
		return primaryWith(func(r *Report) { r.Streaming, r.Synchronous = members, members })
	}
	waiting := func(id string, end uint64) change {
		return reports(id, Report{State: Idle, Database: "1", Position: Position{1, end}})
	}
	lostPrimary := all(offline("b"), noLeader, waiting("a", 5), waiting("c", 9))
	blank := all(noLeader, alone, reports("a", Report{State: Idle, Empty: true}))
	noReports := func(f *Facts) {
		for i := range f.Fleet.Boards {
			f.Fleet.Boards[i].Report = nil
		}
	}
	const whole = "primary on boss, synchronous on you, also streaming to me"
	for name, c := range map[string]struct {
		facts    change
		lasted   time.Duration
		summary  string
		busy     string
		problems string // ID and grade of each
		says     string // part of a fault or a remedy
	}{
		"healthy": {facts: all(), lasted: time.Hour, summary: whole},
		"renamed": {facts: board("b", func(b *Board) { b.Name = "shop" }), summary: strings.Replace(whole, "boss", "shop", 1)},
		"a primary of 0.6.0": {facts: board("b", func(b *Board) { b.Report = nil }), lasted: time.Hour,
			summary: "primary on boss, synchronous on me, you"},
		"no PostgreSQL":            {facts: all(noReports, noKeys), lasted: time.Hour},
		"a Patroni of one's own":   {facts: all(noReports, noLeader, key(ServiceKey, "")), lasted: time.Hour},
		"etcd does not answer":     {facts: noEtcd, lasted: time.Hour, summary: "unknown", busy: "not known"},
		"the first setup":          {facts: all(blank, noKeys), lasted: 10 * time.Minute, summary: "not created yet", busy: "being set up"},
		"it does not get anywhere": {facts: all(blank, noKeys), lasted: time.Hour, summary: "not created yet", busy: "being set up", problems: "replica weak"},

		"a dump is being loaded": {facts: primaryWith(func(r *Report) { r.Writable, r.Load = false, LoadRuns }), lasted: time.Hour,
			summary: strings.Replace(whole, "boss", "boss (not taking writes)", 1), busy: "loading a dump"},
		"its load has stopped": {facts: primaryWith(func(r *Report) { r.Writable, r.Load = false, LoadStopped }), lasted: loadLimit,
			summary: strings.Replace(whole, "boss", "boss (not taking writes)", 1), problems: "writes broken", says: "agent postgresql load FILE"},

		"a failover": {facts: offline("b"), lasted: 59 * time.Second, summary: "no primary", busy: "waiting for a primary"},
		"no failover": {facts: lostPrimary, lasted: time.Minute, summary: "no primary", problems: "primary broken",
			says: "`agent postgresql promote you`"},
		"and the best board runs no Patroni": {facts: all(lostPrimary, board("c", func(b *Board) { b.Report.Needs = NeedsPatroni })),
			lasted: time.Minute, summary: "no primary", problems: "primary broken", says: "off and on instead$"},
		"two boards run no Patroni": {facts: all(lostPrimary, board("a", func(b *Board) { b.Report.Needs = NeedsPatroni }),
			board("c", func(b *Board) { b.Report.Needs = NeedsPatroni })), lasted: time.Minute, summary: "no primary",
			problems: "primary broken", says: "have me, you run `agent reboot`, which starts PostgreSQL again; if that has to wait"},
		"the chosen board does not start": {facts: reports("b", Report{State: Idle, Member: "boss", Trouble: "bad block"}), lasted: time.Minute,
			summary: "no primary", problems: "primary broken", says: "On boss: bad block"},
		"the primary's service cannot work": {facts: reports("b", Report{State: Silent, Member: "boss", Trouble: "bad YAML"}), lasted: time.Minute,
			summary: "primary on boss, synchronous on me, you", problems: "replica weak", says: "on boss (bad YAML); correct"},
		"after a restore": {facts: all(lostPrimary, brokenSeal), lasted: time.Minute, summary: "no primary", problems: "primary broken",
			says: "agent forget BOARD"},
		"the old cluster has returned": {facts: all(brokenSeal, noLeader, waiting("a", 5), waiting("c", 9)), lasted: time.Hour,
			summary: "no primary", problems: "split broken", says: "primary on boss that uses another etcd cluster; "},
		"and both have a primary": {facts: all(only("you"), reports("a", Report{State: Primary, Member: "me"})), lasted: rivalLimit,
			summary: "primary on boss, synchronous on you", busy: "starting on me", problems: "split broken", says: "besides the one on boss"},
		"the keys are a moment behind": {facts: reports("a", Report{State: Primary, Member: "me"}), lasted: rivalLimit - time.Second,
			summary: whole, busy: "changing its primary"},
		"all cards were lost": {facts: blank, lasted: time.Minute, summary: "no primary", problems: "primary broken",
			says: "del --prefix /service/main/"},
		"and no new one has the application": {facts: all(noReports, noLeader), lasted: time.Minute, summary: "no primary",
			problems: "primary broken", says: "No online board has the database"},
		"an online board has not reported yet": {facts: all(blank, key(ProgressPrefix+"c", "finished"),
			board("c", func(b *Board) { b.Report = nil })), lasted: time.Minute, summary: "no primary", problems: "primary broken",
			says: "No report from you, which may have the database; wait"},
		"a database is still starting": {facts: all(blank, reports("c", Report{State: Idle, Database: "1", Trouble: "redo"})), lasted: time.Minute,
			summary: "no primary", problems: "primary broken", says: "On you: redo; wait"},
		"writes fail": {facts: primaryWith(func(r *Report) { r.Writable, r.Trouble = false, "I/O error" }), lasted: time.Minute,
			summary: strings.Replace(whole, "boss", "boss (not taking writes)", 1), problems: "writes broken", says: "I/O error"},
		"the synchronous replica has just gone": {facts: offline("c"),
			summary: "primary on boss (not taking writes), no synchronous replica, also streaming to me", busy: "interrupted"},
		"a disk is low": {facts: primaryWith(func(r *Report) { r.Space = Low }), summary: whole, problems: "space weak", says: "low on boss"},
		"a disk is full": {facts: primaryWith(func(r *Report) { r.Writable, r.Refusing, r.Space = false, true, Full }),
			summary: strings.Replace(whole, "boss", "boss (not taking writes)", 1), problems: "full broken", says: "on boss; other boards have room"},
		"a replica has room because it lacks the rows": {facts: all(only(), offline("c"),
			primaryWith(func(r *Report) { r.Writable, r.Refusing, r.Space = false, true, Full })),
			summary: "primary on boss (not taking writes), no synchronous replica", busy: "synchronous replica",
			problems: "full broken", says: "on boss; drop or truncate"},
		"a former primary cannot rejoin meanwhile": {facts: all(only("you"), reports("a", Report{State: Idle, Trouble: "rejected"}),
			primaryWith(func(r *Report) { r.Writable, r.Refusing, r.Space = false, true, Critical })), lasted: time.Minute,
			summary: "primary on boss (not taking writes), synchronous on you", problems: "full broken, replica weak", says: "(rejected); make room"},
		"the owner has changed the superuser's password": {facts: primaryWith(func(r *Report) { r.OtherPassword = true }), summary: whole,
			problems: "password weak", says: "/cards/postgresql/superuser"},

		"the replicas reboot": {facts: all(only(), offline("a"), offline("c")), lasted: 2 * time.Minute,
			summary: "primary on boss, no synchronous replica", busy: "synchronous replica"},
		"they stay away": {facts: all(only(), offline("a"), offline("c")), lasted: 3 * time.Minute,
			summary: "primary on boss, no synchronous replica", problems: "single broken", says: "only boss"},
		"and this agent has never heard them": {facts: all(only(), offline("a"), offline("c"), key(ProgressPrefix+"c", "finished"),
			board("a", func(b *Board) { b.Report = nil }), board("c", func(b *Board) { b.Report = nil })), lasted: 3 * time.Minute,
			summary: "primary on boss, no synchronous replica", problems: "single broken"},
		"they are being set up": {facts: all(only(), offline("a"), reports("c", Report{State: Installing})), lasted: 10 * time.Minute,
			summary: "primary on boss, no synchronous replica", busy: "synchronous replica", problems: "replica weak", says: "being installed on you"},
		"only one board has PostgreSQL": {facts: all(only(), board("a", func(b *Board) { b.Report = nil }), board("c", func(b *Board) { b.Report = nil })),
			lasted: time.Hour, summary: "primary on boss, no synchronous replica"},
		"the owner has chosen asynchronous commits": {facts: primaryWith(func(r *Report) { r.Asynchronous, r.Synchronous = true, nil }),
			lasted: time.Hour, summary: "primary on boss, no synchronous replica, also streaming to me, you"},

		"a replica is offline": {facts: offline("a"), lasted: time.Hour, summary: "primary on boss, synchronous on you"},
		"a replica starts":     {facts: only("you"), lasted: 59 * time.Second, summary: "primary on boss, synchronous on you", busy: "starting on me"},
		"a replica does not stream": {facts: all(only("you"), reports("a", Report{State: Idle, Trouble: "no route"})), lasted: time.Minute,
			summary: "primary on boss, synchronous on you", problems: "replica weak", says: "on me does not stream from the primary (no route)"},
		"its copy keeps failing": {facts: all(only("you"), reports("a", Report{State: Copying, Trouble: "no route"})), lasted: time.Minute,
			summary: "primary on boss, synchronous on you", problems: "replica weak", says: "TCP port 5432"},
		"its service is dead": {facts: reports("a", Report{State: Silent}), lasted: time.Minute, summary: whole, problems: "replica weak",
			says: "agent reboot"},
	} {
		t.Run(name, func(t *testing.T) {
			f := factsWith(healthy, c.facts)
			var v Verdict
			var timers Timers
			for lasted := time.Duration(0); lasted <= c.lasted; lasted += time.Second {
				v, timers = Judge(timers, *f.Fleet, f.Keys, start.Add(lasted))
			}
			if v.Summary.String() != c.summary || v.Summary != nil && !has(v.Summary.Busy, c.busy) {
				t.Errorf("the summary is %q, and busy: %q", v.Summary, v.Summary.Busy)
			}
			var problems, texts []string
			for _, p := range v.Problems {
				problems = append(problems, fmt.Sprint(strings.TrimPrefix(p.ID, "postgresql/"), " ", p.Grade))
				texts = append(texts, p.Text())
			}
			if strings.Join(problems, ", ") != c.problems || !strings.Contains(strings.Join(texts, "\n")+"$", c.says) {
				t.Errorf("the problems are %q: %q", problems, texts)
			}
		})
	}
}
