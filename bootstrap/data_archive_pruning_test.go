package bootstrap

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// redundantCopy is of a member that was removed; quorumHolds has a little more.
func redundantCopy() Copy {
	return Copy{Cause: Removed, Cluster: "c1", Log: LogPosition{Term: 3, Index: 100}, Size: 10}
}

func quorumHolds() Holding { return Holding{Cluster: "c1", Log: LogPosition{Term: 4, Index: 120}} }

func TestRedundant(t *testing.T) {
	for name, tt := range map[string]struct {
		edit func(*Copy, *Holding)
		want bool
	}{
		"the quorum goes on from there":    {func(*Copy, *Holding) {}, true},
		"it ends where the copy ends":      {func(c *Copy, h *Holding) { h.Log = c.Log }, true},
		"it lacks an entry":                {func(c *Copy, h *Holding) { h.Log.Index = c.Log.Index - 1 }, false},
		"it is of an earlier term":         {func(c *Copy, h *Holding) { h.Log.Term = c.Log.Term - 1 }, false},
		"how far it is is not known":       {func(_ *Copy, h *Holding) { h.Log = LogPosition{} }, false},
		"only its term is known":           {func(_ *Copy, h *Holding) { h.Log.Index = 0 }, false},
		"how long the log is not known":    {func(c *Copy, _ *Holding) { c.Log = LogPosition{} }, false},
		"only its index is known":          {func(c *Copy, _ *Holding) { c.Log.Term = 0 }, false},
		"only its term":                    {func(c *Copy, _ *Holding) { c.Log.Index = 0 }, false},
		"no quorum has answered":           {func(_ *Copy, h *Holding) { *h = Holding{} }, false},
		"another cluster's":                {func(_ *Copy, h *Holding) { h.Cluster = "c2" }, false},
		"nobody knows whose":               {func(c *Copy, _ *Holding) { c.Cluster = "" }, false},
		"nobody knows whose, of no quorum": {func(c *Copy, h *Holding) { c.Cluster, h.Cluster = "", "" }, false},
		"on request":                       {func(c *Copy, _ *Holding) { c.Yielded = true }, false},
		"members differed":                 {func(c *Copy, _ *Holding) { c.Doubted = true }, false},
		"nobody knows why it is here":      {func(c *Copy, _ *Holding) { c.Cause = "" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			c, h := redundantCopy(), quorumHolds()
			tt.edit(&c, &h)
			if got := c.Redundant(h); got != tt.want {
				t.Errorf("got %v, want %v: %+v beside %+v", got, tt.want, c, h)
			}
		})
	}
	for _, row := range Rows() {
		c := redundantCopy()
		c.Cause = row
		if got, want := c.Redundant(quorumHolds()), row == Removed; got != want {
			t.Errorf("given up in row %s: got %v, want %v", row, got, want)
		}
	}
}

// archivingState is a board whose member was removed, and ended.
func archivingState() State {
	s := stopped()
	s.Disk.Log, s.Cluster = LogPosition{Term: 3, Index: 100}, list("b", "c")
	return s
}

func TestCopyOf(t *testing.T) {
	leaves := func(s *State) { s.Disk.Intent.Do = IntentLeave }
	corrupt := func(on string) func(*State) {
		return func(s *State) {
			s.Peers = slices.Clone(s.Peers)
			s.peer(on).Alarms = AlarmCorrupt | AlarmSpace
		}
	}
	for name, tt := range map[string]struct {
		edit func(*State)
		want Copy
	}{
		"removed":   {func(*State) {}, Copy{Cause: Removed, Cluster: planID(), Log: LogPosition{3, 100}}},
		"it leaves": {leaves, Copy{Cause: Removed, Cluster: planID(), Log: LogPosition{3, 100}}},
		"it leaves, damaged": {func(s *State) { leaves(s); s.Disk.State = DiskDamaged },
			Copy{Cause: Damaged, Cluster: planID()}},
		"on request": {func(s *State) { s.Request = RequestYield }, Copy{Cause: Removed, Cluster: planID(),
			Log: LogPosition{3, 100}, Yielded: true}},
		"its log was cut": {func(s *State) { s.Etcd.Fault = FaultDamaged }, Copy{Cause: Removed, Cluster: planID(),
			Log: LogPosition{3, 100}, Doubted: true}},
		"its data differed": {func(s *State) { s.Etcd.Fault = FaultDiverged }, Copy{Cause: Removed, Cluster: planID(),
			Log: LogPosition{3, 100}, Doubted: true}},
		"its log conflicted": {func(s *State) { s.Etcd.Fault = FaultConflict }, Copy{Cause: Removed, Cluster: planID(),
			Log: LogPosition{3, 100}, Doubted: true}},
		"it differed before": {func(s *State) { s.Disk.Doubted = true }, Copy{Cause: Removed, Cluster: planID(),
			Log: LogPosition{3, 100}, Doubted: true}},
		"members differ":  {corrupt("b"), Copy{Cause: Removed, Cluster: planID(), Log: LogPosition{3, 100}, Doubted: true}},
		"another's alarm": {corrupt("d"), Copy{Cause: Removed, Cluster: planID(), Log: LogPosition{3, 100}}},
		"of another cluster": {func(s *State) { s.Disk.Cluster, s.Cluster = "77", list("a", "b", "c") },
			Copy{Cause: StaleData, Cluster: "77", Log: LogPosition{3, 100}}},
		"another board's": {func(s *State) { s.Disk.Signature = MatchOther }, Copy{Cause: Clone, Cluster: planID()}},
		"a copied card":   {func(s *State) { s.Disk.Hardware = MatchOther }, Copy{Cause: Clone, Cluster: planID()}},
	} {
		t.Run(name, func(t *testing.T) {
			s := archivingState()
			tt.edit(&s)
			a := Decide(s)
			if got := CopyOf(s, a); a.Do != ArchiveData || got != tt.want {
				t.Errorf("%s %s: got %+v, want %+v", a.Do, a.Row, got, tt.want)
			}
		})
	}
	s := archivingState()
	s.Etcd.Proc = ProcRunning
	if got := CopyOf(s, Action{Do: ArchiveData, Row: Removed}); got.Log != (LogPosition{}) || got.Cause != Removed {
		t.Errorf("what a running member told is taken for the end of its log: %+v", got)
	}
}

func TestHeld(t *testing.T) {
	shows := func(board string, m LogPosition) func(*State) {
		return func(s *State) { s.Peers = slices.Clone(s.Peers); s.peer(board).Log = m }
	}
	ours := func(m LogPosition) Holding { return Holding{Cluster: planID(), Log: m} }
	standby := func(s *State) {
		s.Disk, s.Etcd = Disk{State: DiskEmpty, Hardware: MatchSame}, Etcd{Proc: ProcStopped}
		shows("b", LogPosition{5, 90})(s)
		shows("c", LogPosition{5, 110})(s)
	}
	for name, tt := range map[string]struct {
		edits []func(*State)
		want  Holding
	}{
		"its own member": {[]func(*State){shows("b", LogPosition{5, 200})}, ours(LogPosition{5, 100})},
		"its own has not told": {[]func(*State){shows("b", LogPosition{5, 200}), func(s *State) { s.Disk.Log = LogPosition{} }},
			ours(LogPosition{})},
		"its own has no leader": {[]func(*State){func(s *State) { s.Etcd.Quorum = QuorumLost }},
			ours(LogPosition{})},
		"a standby": {[]func(*State){standby}, ours(LogPosition{5, 110})},
		"the furthest is dead": {[]func(*State){standby, func(s *State) { s.peer("c").Alive = false }},
			ours(LogPosition{5, 90})},
		"the furthest has no quorum": {[]func(*State){standby, func(s *State) { s.peer("c").Healthy = false }},
			ours(LogPosition{5, 90})},
		"the furthest is of another": {[]func(*State){standby, func(s *State) { s.peer("c").Cluster = "77" }},
			ours(LogPosition{5, 90})},
		"the furthest is seen twice": {[]func(*State){standby, func(s *State) { s.peer("c").Doubled = true }},
			ours(LogPosition{5, 90})},
		"no metadata shows it": {[]func(*State){standby, shows("b", LogPosition{}), shows("c", LogPosition{})},
			ours(LogPosition{})},
		"its own member's is another's": {[]func(*State){standby, func(s *State) {
			s.Disk.Cluster, s.Disk.Log, s.Etcd.Proc = "77", LogPosition{9, 999}, ProcRunning
		}}, ours(LogPosition{5, 110})},
		"it was read a moment ago": {[]func(*State){
			func(s *State) { s.Now = s.Now.Add(maxQuorumReadAge) }},
			ours(LogPosition{5, 100})},
		"it was read a while ago": {[]func(*State){
			func(s *State) { s.Now = s.Now.Add(maxQuorumReadAge + time.Millisecond) }},
			Holding{}},
		"it was never read": {[]func(*State){func(s *State) { s.Cluster = Cluster{} }}, Holding{}},
		"its own tells that members differ": {[]func(*State){func(s *State) { s.Etcd.Alarms = AlarmCorrupt }},
			Holding{}},
		"a peer does": {[]func(*State){standby, func(s *State) { s.peer("b").Alarms = AlarmCorrupt }}, Holding{}},
		"there is no room": {[]func(*State){func(s *State) { s.Etcd.Alarms = AlarmSpace }},
			ours(LogPosition{5, 100})},
	} {
		t.Run(name, func(t *testing.T) {
			s := voter()
			s.Disk.Log = LogPosition{5, 100}
			for _, edit := range tt.edits {
				edit(&s)
			}
			if got := Held(s); got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestSurplus(t *testing.T) {
	live := redundantCopy()
	sized := func(c Copy, size int64) Copy { c.Size = size; return c }
	other, yielded, unknown := live, live, Copy{Size: 10}
	other.Cluster, yielded.Yielded = "c2", true
	four := []Copy{live, live, live, live}
	for name, tt := range map[string]struct {
		copies []Copy
		keep   int
		share  int64
		h      Holding
		want   []int
	}{
		"nothing there":              {nil, 0, 1, quorumHolds(), nil},
		"room for all":               {four, 4, 40, quorumHolds(), nil},
		"the oldest go":              {four, 3, 40, quorumHolds(), []int{3}},
		"none is kept":               {four, 0, 40, quorumHolds(), []int{0, 1, 2, 3}},
		"share of the disk":          {four, 4, 20, quorumHolds(), []int{2, 3}},
		"both bounds":                {four, 1, 30, quorumHolds(), []int{1, 2, 3}},
		"share not known":            {four, 3, 0, quorumHolds(), []int{3}},
		"the newest, too large":      {four, 4, 9, quorumHolds(), []int{1, 2, 3}},
		"no quorum read":             {four, 0, 1, Holding{}, nil},
		"how far it is not known":    {four, 0, 1, Holding{Cluster: "c1"}, nil},
		"another cluster alive":      {four, 0, 1, Holding{Cluster: "c9", Log: quorumHolds().Log}, nil},
		"a quorum that lacks some":   {four, 0, 1, Holding{Cluster: "c1", Log: LogPosition{4, 99}}, nil},
		"the newest of another":      {[]Copy{other, live, live}, 3, 1, quorumHolds(), []int{2}},
		"an older one of another":    {[]Copy{other, other}, 0, 1, quorumHolds(), nil},
		"yielded, by either bound":   {[]Copy{yielded, yielded}, 0, 1, quorumHolds(), nil},
		"unknown beside unknown":     {[]Copy{unknown, unknown}, 0, 1, quorumHolds(), nil},
		"what stays takes its place": {[]Copy{other, live, live}, 2, 90, quorumHolds(), []int{2}},
		"what stays takes its bytes": {[]Copy{live, sized(unknown, 90), live}, 3, 100, quorumHolds(), []int{2}},
		"a start that was cut off":   {[]Copy{sized(unknown, 1), live, live}, 3, 9, quorumHolds(), []int{2}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Expendable(tt.copies, tt.keep, tt.share, tt.h); !slices.Equal(got, tt.want) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

func TestUnproven(t *testing.T) {
	live, yielded, ahead := redundantCopy(), redundantCopy(), redundantCopy()
	yielded.Yielded, ahead.Log.Index = true, 500
	for name, tt := range map[string]struct {
		copies []Copy
		share  int64
		h      Holding
		want   []int
	}{
		"proven alone":            {[]Copy{live, live}, 5, quorumHolds(), nil},
		"over the share":          {[]Copy{live, yielded, live, yielded}, 19, quorumHolds(), []int{1, 3}},
		"within the share":        {[]Copy{live, yielded, live, yielded}, 20, quorumHolds(), nil},
		"share not known":         {[]Copy{yielded}, 0, quorumHolds(), nil},
		"the quorum lacks some":   {[]Copy{ahead, live}, 9, quorumHolds(), []int{0}},
		"how far it is not known": {[]Copy{ahead, yielded, live}, 9, Holding{Cluster: "c1"}, []int{1}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Unproven(tt.copies, tt.share, tt.h); !slices.Equal(got, tt.want) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

// Over random archives: only what is redundant goes, both bounds hold for what is
// redundant and not the newest of it, and more room never costs more.
func TestSurplusNeverTakesALastCopy(t *testing.T) {
	const seed = 1
	r := rand.New(rand.NewPCG(seed, seed))
	removed := 0
	for n := range 20_000 {
		copies := make([]Copy, r.IntN(8))
		for i := range copies {
			copies[i] = Copy{Cause: []Row{"", Removed, Removed, Damaged}[r.IntN(4)],
				Cluster: []string{"", "c1", "c1", "c2"}[r.IntN(4)],
				Log:     LogPosition{r.Uint64N(4), r.Uint64N(4)}, Yielded: r.IntN(5) == 0, Doubted: r.IntN(5) == 0,
				Size: r.Int64N(5)}
		}
		keep, share, h := r.IntN(6), r.Int64N(20), Holding{[]string{"", "c1", "c2"}[r.IntN(3)],
			LogPosition{r.Uint64N(5), r.Uint64N(5)}, nil}
		gone := Expendable(copies, keep, share, h)
		removed += len(gone)
		sum, newest := int64(0), true
		for i, c := range copies {
			sum += c.Size
			went := slices.Contains(gone, i)
			switch {
			case went && !c.Redundant(h):
				t.Fatalf("world %d of seed %d: copy %d went, and %+v does not have it: %+v", n, seed, i, h, copies)
			case went && i < keep && newest:
				t.Fatalf("world %d of seed %d: copy %d, the newest, went by the share: %+v", n, seed, i, copies)
			case !went && c.Redundant(h) && (i >= keep || share > 0 && sum > share && !newest):
				t.Fatalf("world %d of seed %d: copy %d is left, for %d and %d: %+v", n, seed, i, keep, share, copies)
			}
			newest = newest && !c.Redundant(h)
		}
		roomier := [][]int{Expendable(copies, keep+1, share, h), Expendable(copies, keep, 0, h)}
		if share > 0 {
			roomier = append(roomier, Expendable(copies, keep, share+1, h))
		}
		for _, more := range roomier {
			for _, i := range more {
				if !slices.Contains(gone, i) {
					t.Fatalf("world %d of seed %d: with more room copy %d goes too: %+v", n, seed, i, copies)
				}
			}
		}
	}
	if removed == 0 {
		t.Error("nothing was ever removed")
	}
}
