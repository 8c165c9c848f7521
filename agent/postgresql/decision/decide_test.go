package decision

import (
	"strings"
	"testing"
	"time"
)

func TestAHealthyBoardChangesNothing(t *testing.T) {
	for name, f := range map[string]Facts{"replica": factsWith(), "primary": factsWith(asPrimary)} {
		plan, _ := Decide(Memory{}, f)
		if len(plan.Transactions) > 0 || !plan.Calm || plan.Reserve != LeaveReserve || plan.Config.Host != f.Config.Host {
			t.Errorf("%s: %+v", name, plan)
		}
	}
}

func TestConfiguration(t *testing.T) {
	renamed := board("a", func(b *Board) { b.Name, b.Address = "shop", "10.0.0.9" })
	isNew := func(f *Facts) { f.Config.Member, f.Config.Verifies = "", false }
	for name, c := range map[string]struct {
		facts        change
		member, host string
		verifies     bool
	}{
		"a renamed board keeps its member": {renamed, "me", "10.0.0.9", true},
		"IPv6 only":                        {board("a", func(b *Board) { b.Address = "fd00::1" }), "me", "me.local", true},
		"no agent":                         {func(f *Facts) { f.Fleet = nil }, "me", "10.0.0.1", true},
		"a new board verifies at once":     {all(isNew, key(ServiceKey, "")), "me", "10.0.0.1", true},
		"unless the primary has no TLS":    {all(isNew, key(ServiceKey, "[main]\n")), "me", "10.0.0.1", false},
		"a snapshot does not end that":     {key(ServiceKey, "[main]\n"), "me", "10.0.0.1", true},
		"its name is another's member":     {all(isNew, reports("c", Report{Member: "me"})), "me-a", "10.0.0.1", true},
	} {
		if got := after(factsWith(c.facts), 0).Config; got.Member != c.member || got.Host != c.host || got.Verifies != c.verifies {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestServiceFile(t *testing.T) {
	f := factsWith(offline("b"))
	f.Fleet.Self = "c"
	got := serviceFile(*f.Fleet, f.Config)
	for _, want := range []string{"# Boards in this file: 3; in the profile: 3.", "[main]\nhost=10.0.0.3,10.0.0.1,10.0.0.2\nuser=postgres\n" +
		"password=own\nsslmode=require\nchannel_binding=require\n", "[by-name]\nhost=you.local,me.local,boss.local\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("it lacks %q:\n%s", want, got)
		}
	}
}

func TestSettings(t *testing.T) {
	const (
		lag  = `"maximum_lag_on_failover":` + anyLag
		mark = `"muster_defaults":1`
		wal  = `"postgresql":{"parameters":{"max_wal_size":"768MB","wal_keep_size":"1024MB","wal_receiver_timeout":"20s","wal_retrieve_retry_interval":"1s","wal_sender_timeout":"20s"}}`
	)
	for name, c := range map[string]struct {
		before, want string
		facts        change
	}{
		"those of 0.6.0": {`{"synchronous_mode":true}`, lag + "," + mark + "," + wal + `,"synchronous_mode":"quorum"`, all()},
		"with Patroni 3": {`{"synchronous_mode":true}`, lag + "," + mark + "," + wal + `,"synchronous_mode":true`,
			key(membersPrefix+"you", `{"version":"3.0.2"}`)},
		"those of 0.5.0":                   {`{"ttl":20}`, lag + "," + mark + "," + wal + `,"synchronous_mode":"quorum","ttl":20`, all()},
		"the owner has removed the mode":   {`{"ttl":20}`, mark + "," + wal + `,"ttl":20`, key(defaultedKey, "1")},
		"the owner has turned it off":      {`{"synchronous_mode":false}`, mark + "," + wal + `,"synchronous_mode":false`, all()},
		"or does so later":                 {"{" + lag + "," + mark + `,"synchronous_mode":false}`, mark + `,"synchronous_mode":false`, all()},
		"the owner goes back to one":       {"{" + mark + `,"synchronous_mode":true}`, lag + "," + mark + `,"synchronous_mode":true`, all()},
		"the owner has a limit of the lag": {`{"maximum_lag_on_failover":5,` + mark + `,"synchronous_mode":true}`, `"maximum_lag_on_failover":5,` + mark + `,"synchronous_mode":true`, all()},
		"the owner names the replicas": {`{"postgresql":{"parameters":{"synchronous_standby_names":"*","wal_keep_size":"5GB"}}}`,
			mark + `,"postgresql":{"parameters":{"max_wal_size":"768MB","synchronous_standby_names":"*","wal_keep_size":"5GB",` +
				`"wal_receiver_timeout":"20s","wal_retrieve_retry_interval":"1s","wal_sender_timeout":"20s"}}`, all()},
	} {
		f := factsWith(asPrimary, key(settingsKey, c.before), c.facts)
		if after(f, 2*time.Second); f.Keys.Value(settingsKey) != "{"+c.want+"}" {
			t.Errorf("%s:\n got %s\nwant {%s}", name, f.Keys.Value(settingsKey), c.want)
		}
	}
}

func TestAReplicaThatLeftBeforeItWasRecordedIsDropped(t *testing.T) {
	waiting := all(asPrimary, key(settingsKey, `{"muster_defaults":1,"synchronous_mode":true}`), key(SyncKey, `{"leader":"me"}`),
		func(f *Facts) { f.Server.AwaitsReplica = true })
	for name, c := range map[string]struct {
		facts change
		want  string
	}{
		"commits wait for a replica that is gone": {all(), nobody},
		"commits do not wait":                     {func(f *Facts) { f.Server.AwaitsReplica = false }, ""},
		"Patroni has recorded the replica":        {key(SyncKey, `{"leader":"me","sync_standby":"you"}`), "you"},
		"the owner names the replicas":            {key(settingsKey, `{"muster_defaults":1}`), ""},
	} {
		f := factsWith(waiting, c.facts)
		if after(f, 0); strings.Join(f.Keys.candidates(), ",") != c.want {
			t.Errorf("%s: %s", name, f.Keys.Value(SyncKey))
		}
	}
}

func TestSpace(t *testing.T) {
	free := func(megabytes int64) change { return func(f *Facts) { f.Disk.Free = megabytes << 20 } }
	fullReplica := reports("c", Report{State: Streaming, Member: "you", Space: Full})
	critical := reports("c", Report{State: Streaming, Member: "you", Space: Critical})
	released := func(f *Facts) { f.Disk.Reserved = false }
	for name, c := range map[string]struct {
		facts   change
		before  Level
		level   Level
		refuse  Refusal
		reserve ReserveChange
	}{
		"enough":                              {facts: free(2048)},
		"low":                                 {facts: free(2047), level: Low},
		"full":                                {facts: free(1023), level: Full, refuse: RefuseWrites},
		"a little has been freed":             {facts: free(1100), before: Full, level: Full, refuse: RefuseWrites},
		"a table has been dropped":            {facts: free(1280), before: Full, level: Low},
		"something else fills the disk":       {facts: free(100), level: Critical, refuse: RefuseConnections, reserve: ReleaseReserve},
		"a client overrides the refusal":      {facts: free(511), before: Full, level: Critical, refuse: RefuseConnections},
		"the reserve does not let it back in": {facts: all(free(760), released), before: Critical, level: Critical, refuse: RefuseConnections},
		"it has filled a replica first":       {facts: all(free(600), critical), level: Full, refuse: RefuseConnections},
		"only that replica is short of room":  {facts: critical, refuse: RefuseWrites},
		"the reserve would cause a warning":   {facts: all(free(2500), released)},
		"it is taken again":                   {facts: all(free(2600), released), reserve: TakeReserve},
		"a replica is full":                   {facts: fullReplica, refuse: RefuseWrites},
		"but does not stream":                 {facts: all(fullReplica, func(f *Facts) { f.Server.Replicas = nil })},
		"the agent is restarting":             {facts: func(f *Facts) { f.Fleet, f.Server.Refusing = nil, true }, refuse: RefuseWrites},
		"a replica keeps no such setting":     {facts: all(free(1000), func(f *Facts) { f.Server.Replica = true }), level: Full},
	} {
		plan, _ := Decide(Memory{space: c.before}, factsWith(asPrimary, c.facts))
		if plan.Report.Space != c.level || plan.Refusal != c.refuse || plan.Reserve != c.reserve {
			t.Errorf("%s: level %q, refuses: %d, reserve: %d", name, plan.Report.Space, plan.Refusal, plan.Reserve)
		}
	}
}

func TestDeparture(t *testing.T) {
	reboots := func(f *Facts) { f.Departing = true }
	left := func(f *Facts) { f.Left = true }
	noReplica := func(f *Facts) { f.Server.Replicas = nil }
	for name, c := range map[string]struct {
		facts      change
		want       Departure
		patroni    Control
		checkpoint bool
	}{
		"a replica":                   {reboots, Stopping, Stop, false},
		"the primary":                 {all(reboots, asPrimary), Stopping, Stop, true},
		"no replica is synchronous":   {all(reboots, asPrimary, key(SyncKey, `{"leader":"me"}`)), Awaiting, Allow, false},
		"a candidate has just gone":   {all(reboots, asPrimary, func(f *Facts) { f.Server.Replicas = f.Server.Replicas[:1] }), Awaiting, Allow, false},
		"the seal is broken":          {all(reboots, asPrimary, brokenSeal), Awaiting, Allow, false},
		"no replica streams":          {all(reboots, asPrimary, noReplica), Alone, Allow, false},
		"the only board leaves":       {all(left, asPrimary, noReplica), Stopping, Stop, true},
		"it has stopped":              {all(reboots, atGate), Departed, Stop, false},
		"it boots after it has left":  {all(left, atGate, noEtcd, func(f *Facts) { f.Fleet = nil }), Departed, Stop, false},
		"the reboot has not happened": {atGate, Staying, Allow, false},
	} {
		plan, _ := Decide(Memory{askedSource: true}, factsWith(c.facts))
		if plan.Departure != c.want || plan.Patroni != c.patroni || plan.Checkpoint != c.checkpoint {
			t.Errorf("%s: %q, Patroni: %d, checkpoint: %t", name, plan.Departure, plan.Patroni, plan.Checkpoint)
		}
	}
}

func TestAFormerPrimaryStaysUntilItsSuccessorIsPromoted(t *testing.T) {
	reboots := func(f *Facts) { f.Departing = true }
	_, memory := Decide(Memory{}, factsWith(reboots, asPrimary))
	for name, c := range map[string]struct {
		facts change
		want  Departure
	}{
		"the lock is free":     {noLeader, Stopping},
		"a replica has it":     {key(membersPrefix+"boss", `{"role":"replica"}`), Stopping},
		"that one is promoted": {key(membersPrefix+"boss", `{"role":"primary"}`), Departed},
		"none comes":           {all(noLeader, func(f *Facts) { f.Now = start.Add(successorLimit) }), Departed},
	} {
		if plan, _ := Decide(memory, factsWith(reboots, atGate, c.facts)); plan.Departure != c.want {
			t.Errorf("%s: %q", name, plan.Departure)
		}
	}
}
