package decision

import (
	"testing"
	"time"
)

func TestSeal(t *testing.T) {
	recovered := func(f *Facts) { f.Keys.Cluster = "8" }
	for name, c := range map[string]struct {
		facts          change
		before, mended bool
	}{
		"nothing has changed":              {facts: asPrimary, before: true},
		"as 0.6.0 writes it":               {facts: all(asPrimary, key(SealKey, "7 1 5 0")), before: true},
		"an old value as a new version":    {facts: func(f *Facts) { f.Keys.Entries[SealKey] = Entry{Value: "7 1", Version: 4} }},
		"a replica after a restore":        {facts: brokenSeal},
		"a replica after a recovery":       {facts: recovered},
		"a replica without a seal":         {facts: key(SealKey, "")},
		"the primary after a restore":      {facts: all(asPrimary, brokenSeal), mended: true},
		"the primary after a recovery":     {facts: all(asPrimary, recovered), mended: true},
		"the first primary":                {facts: all(asPrimary, key(SealKey, "")), mended: true},
		"a primary that has lost its lock": {facts: all(asPrimary, brokenSeal, key(LeaderKey, "boss"))},
	} {
		f := factsWith(c.facts)
		if f.Keys.Sealed() != c.before {
			t.Errorf("%s: sealed: %t", name, !c.before)
		}
		after(f, 0)
		if f.Keys.Sealed() != (c.before || c.mended) || (len(f.Keys.candidates()) == 0) != c.mended {
			t.Errorf("%s: afterwards, the seal is %q, and the candidates are %q", name, f.Keys.Value(SealKey), f.Keys.candidates())
		}
	}
}

func TestADatabaseOutranksItsIdentifierInEtcd(t *testing.T) {
	otherFleet := all(atGate, noLeader, brokenSeal, key(IdentifierKey, "2"))
	for name, c := range map[string]struct {
		facts change
		want  string
	}{
		"a restore to before the setup":       {all(notStreams, noKeys), "1"},
		"only the old database is left":       {all(atGate, noKeys, noData, withOld("1")), "1"},
		"an older fleet's snapshot":           {otherFleet, "1"},
		"another board has that database":     {all(otherFleet, reports("c", Report{Database: "2"})), "2"},
		"the others have not been heard":      {all(otherFleet, func(f *Facts) { f.Fleet.Informed = false }), "2"},
		"a primary runs it":                   {all(otherFleet, key(LeaderKey, "boss")), "2"},
		"the fleet has started over":          {all(atGate, noLeader, key(IdentifierKey, "2")), "2"},
		"a partial copy does not count":       {all(atGate, noKeys, partial), ""},
		"nor does a database during creation": {all(inSetup, noServer, noKeys, key(FounderKey, "me")), ""},
	} {
		f := factsWith(c.facts)
		if after(f, 0); f.Keys.Value(IdentifierKey) != c.want {
			t.Errorf("%s: the identifier is %q, want %q", name, f.Keys.Value(IdentifierKey), c.want)
		}
	}
}

func TestElection(t *testing.T) {
	type positions = map[string]Position
	for name, c := range map[string]struct {
		positions positions
		facts     change
		wins      bool
	}{
		"the most WAL":               {positions{"a": {1, 9}, "b": {1, 8}, "c": {1, 8}}, all(), true},
		"less WAL":                   {positions{"a": {1, 8}, "b": {1, 9}, "c": {1, 8}}, all(), false},
		"a former primary's own WAL": {positions{"a": {1, 9}, "b": {2, 8}, "c": {1, 8}}, all(), false},
		"a tie":                      {positions{"a": {1, 9}, "b": {1, 9}, "c": {1, 8}}, all(), false},
		"new cards":                  {positions{"a": {1, 9}}, alone, true},
		"a board does not answer":    {positions{"a": {1, 9}, "b": {1, 8}}, all(), false},
		"a new card is offline":      {positions{"a": {1, 9}}, all(alone, offline("c")), false},
		"the seal is intact":         {positions{"a": {1, 9}}, all(alone, key(SealKey, "7 1")), false},
		"a primary runs":             {positions{"a": {1, 9}}, all(alone, key(LeaderKey, "boss")), false},
		"Patroni is paused":          {positions{"a": {1, 9}}, all(alone, key(settingsKey, `{"pause":true}`)), false},
	} {
		f := factsWith(notStreams, noLeader, brokenSeal, c.facts)
		f.Positions = c.positions
		if after(f, steadyFor-time.Second).Chosen {
			t.Errorf("%s: chosen while a board may still be replaying", name)
		}
		if plan := after(f, steadyFor); plan.Chosen != c.wins || f.Keys.has(failoverKey) != c.wins {
			t.Errorf("%s: chosen: %t, and the failover key is %q", name, plan.Chosen, f.Keys.Value(failoverKey))
		}
	}
}

func TestAnElectionWaitsWhileABoardReplays(t *testing.T) {
	f, memory := factsWith(notStreams, noLeader, brokenSeal), Memory{}
	for second := range uint64(60) {
		f.Now = f.Now.Add(time.Second)
		f.Positions = map[string]Position{"a": {1, 99}, "b": {1, second / 5}, "c": {1, 1}}
		var plan Plan
		if plan, memory = Decide(memory, f); plan.Chosen {
			t.Fatalf("chosen after %d s", second)
		}
		commit(f.Keys, plan)
	}
	if got := f.Keys.decode[syncState](SyncKey); got.Leader != nobody || got.Replicas != nil {
		t.Errorf("the snapshot's candidates are still there: %v", got)
	}
}
