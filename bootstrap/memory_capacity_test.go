package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// unequal is a voter with 1 GiB, beside b with 512 MiB and c with 2 GiB. The quota is the default.
func unequal() State {
	s := voter()
	s.Self.Memory, s.peer("b").MemoryMiB, s.peer("c").MemoryMiB, s.Want.Quota = 1<<30, 512, 2048, 2<<30
	s.Disk.Members = list("a", "b", "c").Members
	return s
}

func TestCapacityOf(t *testing.T) {
	tiny := Peer{ID: "z", Life: "z1", Name: "z", Alive: true, MemoryMiB: 128}
	for _, tt := range []struct {
		name string
		edit edit
		want string
	}{
		{"the smallest", func(*State) {}, "b 512 0 []"},
		{"this board", func(s *State) { s.Self.Memory, s.Strain.FanOut = 256<<20, 32 }, "a 256 32 []"},
		{"the most watches", func(s *State) { s.peer("c").FanOut, s.Strain.FanOut = 64, 32 }, "b 512 64 []"},
		{"off", func(s *State) { s.peer("b").Alive, s.peer("b").FanOut = false, 64 }, "b 512 0 []"},
		{"off since before this agent started", func(s *State) {
			new(Witness).Learn(&s.Observation, planID())
			s.Peers = nil
		}, "b 512 0 []"},
		{"one is unknown", func(s *State) { s.peer("b").MemoryMiB = 0 }, "a 1024 0 [b]"},
		{"removed", func(s *State) { s.Disk.Members = list("a", "c").Members }, "a 1024 0 []"},
		{"a standby", func(s *State) { s.Peers = append(s.Peers, tiny) }, "b 512 0 []"},
		{"a learner that has not started", func(s *State) {
			s.Peers, s.Disk.Members = append(s.Peers, tiny), append(s.Disk.Members, Member{ID: "f", Learner: true})
			s.peer("c").Seat = Seat{Member: "f", Life: "z1"}
		}, "z 128 0 []"},
	} {
		s := unequal()
		tt.edit(&s)
		if c := CapacityOf(s); fmt.Sprintf("%s %d %d %v", c.Board, c.Memory>>20, c.FanOut, c.Unknown) != tt.want {
			t.Errorf("%s: %+v, want %s", tt.name, c, tt.want)
		}
	}
}

func TestMemoryIsSavedOncePerChange(t *testing.T) {
	s, w := unequal(), Witness{}
	for i, step := range []struct {
		mib int64
		due bool
	}{{512, true}, {512, false}, {0, false}, {256, true}, {256, false}} {
		s.Now, s.peer("b").MemoryMiB = s.Now.Add(time.Hour), step.mib
		if due := w.Learn(&s.Observation, planID()); due != step.due {
			t.Errorf("step %d: due is %v", i, due)
		}
		w.Wrote(true)
	}
}

func TestCapacityWarnings(t *testing.T) {
	shared, own := LoadLimit(512<<20), LoadLimit(1<<30)
	for _, tt := range []struct {
		load        Load
		data, quota int64 // MiB; no quota: the default
		want, says  string
	}{
		{},
		{load: Load{Keys: 159_999}, data: 49},
		{load: Load{Keys: 160_000}, want: "keys", says: "200000 keys that b can hold with its 512 MiB"},
		{data: 79, quota: 100},
		{data: 80, quota: 100, want: "data", says: "give b more memory"},
		{data: 50, want: "quota", says: "agent profile set etcd.quota=100MiB"},
		{quota: 101, want: "quota", says: "is 101 MiB, more than the 100 MiB"},
		{load: Load{Revisions: shared.Revisions * 8 / 10}, want: "revisions", says: "compact REVISION"},
		{load: Load{Leases: shared.Leases * 8 / 10}, want: "leases"},
		{load: Load{Connections: shared.Connections, Streams: shared.Streams, Watches: shared.Watches}},
		{load: Load{Connections: own.Connections * 8 / 10}, want: "clients", says: "the client connections on "},
		{load: Load{Streams: own.Streams, Watches: own.Watches}, want: "clients", says: ", and the client watches on "},
	} {
		s, other := unequal(), unequal()
		if tt.quota > 0 {
			s.Want.Quota, s.Want.QuotaChosen = tt.quota<<20, true
		}
		s.Etcd.Load, s.Etcd.InUse = tt.load, tt.data<<20
		s = Fold(s, s.Observation)
		other.Want, other.peer("c").Load = s.Want, Metadata(s, Own{}).Load
		for _, all := range [][]problem.Problem{s.Warnings, warnings(other)} {
			var names []string
			for _, w := range all {
				if name, ours := strings.CutPrefix(w.ID, "memory/"); ours {
					names = append(names, name)
				}
			}
			if !slices.Equal(names, strings.Fields(tt.want)) || !strings.Contains(fmt.Sprint(all), tt.says) {
				t.Errorf("%+v: %v", tt, all)
			}
		}
	}
}

func TestFlappingLoadKeepsTheMetadata(t *testing.T) {
	s, high := unequal(), Load{Watches: 1 << 20, FanOut: 256}
	for second := range 200 {
		if s.Now, s.Etcd.Load = s.Now.Add(time.Second), (Load{}); second%20 == 0 && second <= 100 {
			s.Etcd.Load = high
		}
		s = Fold(s, s.Observation)
		p, held := Metadata(s, Own{}), second <= 130
		if (p.FanOut == 256) != held || (p.Load == NearWatches) != held {
			t.Fatalf("second %d: signs %b, fan-out %d", second, p.Load, p.FanOut)
		}
	}
}

func TestQuotaIsRaisedOnlyAsFarAsItFits(t *testing.T) {
	for mib, want := range map[int64]string{64: "to at most 100MiB", 100: "more memory (b has enough for only 100 MiB"} {
		s := unequal()
		s.Want.Quota = mib << 20
		if !strings.Contains(spaceRemedies(s).String(), want) || !strings.Contains(spaceByHand(s).String(), want) {
			t.Errorf("%d MiB: %s", mib, spaceRemedies(s))
		}
	}
}
