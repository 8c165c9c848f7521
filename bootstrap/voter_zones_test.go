package bootstrap_test

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/judge"
	"muster/internal/testtier"
)

// littleMiB holds 350,000 keys.
const littleMiB = 256

// strips is a fleet in which each decision of the leader takes effect at once.
type strips struct {
	boards        []bootstrap.Peer
	seats, leader int
	now           time.Time
	keys          int64
}

// stripsOf reads a layout: a word for each zone, and a letter for each board, in upper case for a voter. A board is
// (s)ound, under (n)ever_vote, (a)bsent or (p)referred, or has a (f)ailing disk, an (o)lder version without zones, or
// too (l)ittle memory for the data. The fourth word has the boards in no zone.
func stripsOf(layout string) *strips {
	f := &strips{now: time.Unix(1e9, 0), keys: 480_000}
	for zone, word := range strings.Fields(layout) {
		for i, kind := range strings.ToLower(word) {
			id := string(rune('1' + len(f.boards)))
			p := bootstrap.Peer{ID: id, Name: id, Life: id, PeerURL: "https://" + id, Alive: kind != 'a',
				Zone: (zone + 1) % 4, Preferences: "zones", Failing: kind == 'f', Measures: bootstrap.Measures{Sync: 5},
				MemoryMiB: 4096}
			switch kind {
			case 'n':
				p.Vote = bootstrap.VoteNever
			case 'p':
				p.Vote = bootstrap.VoteRather
			case 'o':
				p.Zone, p.Preferences, p.MemoryMiB = 0, "", 0
			case 'l':
				p.MemoryMiB = littleMiB
			}
			if setRole(&p, "standby"); word[i] < 'a' {
				setRole(&p, "voter")
				f.seats++
			}
			f.boards = append(f.boards, p)
		}
	}
	return f
}

func setRole(p *bootstrap.Peer, role string) {
	p.Role, p.Healthy, p.Data, p.Member, p.Cluster = role, role == "voter", role != "standby", "", ""
	if p.Data {
		p.Member, p.Cluster = p.ID, "c"
	}
}

// seenBy returns what a board observes.
func (f *strips) seenBy(board int) bootstrap.State {
	own := f.boards[board]
	s := bootstrap.State{Row: bootstrap.JoinStandby}
	s.Now, s.TimingInputs.Own, s.Cluster = f.now, own.Measures, bootstrap.Cluster{AsOf: f.now, ID: "c"}
	s.Self = bootstrap.Self{ID: own.ID, Life: own.Life, Name: own.Name, Address: own.ID, PeerURL: own.PeerURL,
		Memory: own.MemoryMiB << 20}
	s.Want = bootstrap.Want{Cluster: "lab", Boards: len(f.boards), Voters: f.seats, ReplaceAfter: time.Minute,
		Vote: own.Vote, Preferences: own.Preferences, Zone: own.Zone}
	if own.Preferences != "" {
		s.Want.Zones = "a b c"
	}
	var progress []bootstrap.Progress
	s.Peers = make([]bootstrap.Peer, 0, len(f.boards))
	for i, p := range f.boards {
		if p.Voters = f.seats; i != board {
			s.Peers = append(s.Peers, p)
		}
		if p.Data {
			s.Cluster.Members = append(s.Cluster.Members,
				bootstrap.Member{ID: p.ID, Name: p.Name, PeerURL: p.PeerURL, Started: true, Learner: !p.Healthy})
			progress = append(progress, bootstrap.Progress{Member: p.ID, Active: p.Alive, InSync: p.Alive})
		}
	}
	if own.Data {
		s.Disk = bootstrap.Disk{State: bootstrap.DiskMember, Cluster: "c", Member: own.ID, PeerURL: own.PeerURL,
			Hardware: bootstrap.MatchSame, Signature: bootstrap.MatchSame, Born: true,
			Watched: true, Members: s.Cluster.Members}
		s.Etcd = bootstrap.Etcd{Proc: bootstrap.ProcRunning, Quorum: bootstrap.QuorumHeld, Leader: true,
			PeerURL: own.PeerURL, Progress: progress, Load: bootstrap.Load{Keys: f.keys, Revisions: f.keys}}
	}
	if own.Failing {
		s.Disk.Errors = 1
	}
	return s
}

// working returns the voters that are on.
func (f *strips) working() (all []int) {
	for i, p := range f.boards {
		if p.Alive && p.Healthy {
			all = append(all, i)
		}
	}
	return all
}

// carryOut judges a decision of the leader, and lets it take effect.
func (f *strips) carryOut(j *judge.Judge, s bootstrap.State, a bootstrap.Action) error {
	if broken := j.Broken(s, a); len(broken) > 0 {
		return fmt.Errorf("%q breaks %q", a.Why, broken)
	}
	i := slices.IndexFunc(f.boards, func(p bootstrap.Peer) bool { return p.ID == cmp.Or(a.Target, a.Board) })
	switch a.Do {
	case bootstrap.Add:
		setRole(&f.boards[i], "learner")
	case bootstrap.Promote:
		setRole(&f.boards[i], "voter")
	case bootstrap.Remove:
		setRole(&f.boards[i], "standby")
	case bootstrap.Transfer:
		f.leader = i
	}
	return nil
}

// settle follows the leaders' decisions, a day apart, until one has nothing to do for a day.
func (f *strips) settle() (moves int, err error) {
	var s bootstrap.State // every voter runs the timers, so they outlast a transfer
	j, working, idle := judge.New(), len(f.working()), false
	for range 60 {
		f.now = f.now.Add(24 * time.Hour)
		s = bootstrap.FoldSeats(s, f.seenBy(f.leader).Observation)
		a := bootstrap.Decide(s)
		if err := f.carryOut(j, s, a); err != nil {
			return 0, err
		}
		if a.Do == bootstrap.Add {
			moves++
		} else if a.Do == bootstrap.Wait && idle {
			return moves, nil
		}
		if idle = a.Do == bootstrap.Wait; len(f.working()) < min(working, f.seats) {
			return 0, fmt.Errorf("%q lowers the margin", a.Why)
		}
	}
	return 0, fmt.Errorf("the seats do not come to rest")
}

// cost rates a set of boards as voters: by those with too little memory, then by those under never_vote, then by the
// fullest zone, the next one, and so on.
func (f *strips) cost(set uint) (cost int) {
	var zones [4]int
	for i := range f.boards {
		if p := &f.boards[i]; set>>i&1 == 1 {
			if zones[p.Zone]++; p.Vote == bootstrap.VoteNever {
				cost++
			}
			if p.MemoryMiB == littleMiB {
				cost += 10
			}
		}
	}
	slices.Sort(zones[:])
	for _, n := range slices.Backward(zones[:]) {
		cost = 10*cost + n
	}
	return cost
}

// reachesTheBest compares the voters at rest with every other possible set.
func (f *strips) reachesTheBest() error {
	var able, voters uint
	for i, p := range f.boards {
		if p.Alive && (p.Data || p.Vote != bootstrap.VoteNever && p.MemoryMiB != littleMiB) {
			able |= 1 << i
		}
	}
	before := f.working()
	moves, err := f.settle()
	added := 0
	for _, i := range f.working() {
		if voters |= 1 << i; !slices.Contains(before, i) {
			added++
		}
	}
	switch members := len(f.seenBy(f.leader).Cluster.Members); {
	case err != nil:
		return err
	case members != f.seats, moves != added:
		return fmt.Errorf("%d members, and %d moves for %d new voters", members, moves, added)
	}
	for set := able; set > 0; set = (set - 1) & able {
		if bits.OnesCount(set) == f.seats && (bits.OnesCount(voters) != f.seats || f.cost(set) < f.cost(voters)) {
			return fmt.Errorf("voters %v cost %05d, and %05d is possible", f.working(), f.cost(voters), f.cost(set))
		}
	}
	return nil
}

// layouts visits each way to put up to nine boards of these kinds into up to four zones. Layouts that differ only in
// the order of zones or of boards count as one.
func layouts(kinds string, visit func(layout string)) {
	words := strings.Split(kinds, "")
	for i := 0; len(words[i]) < 9; i++ {
		for _, kind := range kinds[strings.IndexByte(kinds, words[i][len(words[i])-1]):] {
			words = append(words, words[i]+string(kind))
		}
	}
	var extend func(layout string, first, zones, room int)
	extend = func(layout string, first, zones, room int) {
		visit(layout)
		for i := first; zones > 0 && i < len(words) && len(words[i]) <= room; i++ {
			extend(layout+" "+words[i], i, zones-1, room-len(words[i]))
		}
	}
	extend("", 0, 4, 9)
}

// TestEveryLayoutComesToRest starts from every set of three, five or seven voters that has a quorum. That takes
// minutes. Outside the release check, standbys that cannot vote are only added to the smallest zone, where they tempt
// most, and at most two of five or seven voters begin absent or under never_vote.
func TestEveryLayoutComesToRest(t *testing.T) {
	t.Parallel()
	const parts = 8 // so that it uses all processors
	for part := range parts {
		t.Run(fmt.Sprint("part ", part+1), func(t *testing.T) {
			t.Parallel()
			layoutsComeToRest(t, func(n int) bool { return n%parts == part })
		})
	}
}

// layoutsComeToRest numbers the layouts, and checks those that are chosen.
func layoutsComeToRest(t *testing.T, chosen func(n int) bool) {
	long, kinds, n, failed := testtier.IsLong(), "SNAs", 0, 0
	if long {
		kinds += "na"
	}
	layouts(kinds, func(layout string) {
		absent := strings.Count(layout, "A")
		seats := absent + strings.Count(layout, "S") + strings.Count(layout, "N")
		if seats != 3 && seats != 5 && seats != 7 || absent > seats/2 ||
			!long && seats > 3 && seats-strings.Count(layout, "S") > 2 {
			return
		}
		if room := 9 - len(layout) + strings.Count(layout, " "); room > 0 && !long {
			layout = "nan"[n%2:][:min(room, 2)] + layout[1:]
		}
		if n++; !chosen(n) {
			return
		}
		f := stripsOf(layout)
		f.leader = f.working()[n%(seats-absent)]
		if err := f.reachesTheBest(); err != nil {
			if t.Errorf("%q: %v", layout, err); failed > 10 {
				t.FailNow()
			}
			failed++
		}
	})
}

func TestSpreadAgainstOtherReasons(t *testing.T) {
	for name, c := range map[string]struct {
		layout      string
		want        []int
		seats, move int
	}{
		"spread outranks preference":            {"PSp S s", []int{0, 3, 4}, 3, 1},
		"preference counts within a zone":       {"Sp S S", []int{1, 2, 3}, 3, 1},
		"spread outranks a bad disk":            {"PS S f", []int{0, 2, 3}, 3, 1},
		"a bad disk keeps its zone's only seat": {"Ss S F", []int{0, 2, 3}, 3, 0},
		"a bad disk yields within its zone":     {"Ss S Fs", []int{0, 2, 4}, 3, 1},
		"the worse disk leaves the full zone":   {"FS S s", []int{1, 2, 3}, 3, 1},
		"a standby's unknown zone stops moves":  {"SS So s", []int{0, 1, 2}, 3, 0},
		"so does a voter's":                     {"SS O s", []int{0, 1, 2}, 3, 0},
		"a known zone replaces first":           {"So S As", []int{0, 2, 4}, 3, 1},
		"an unknown zone still replaces":        {"S S Ao", []int{0, 1, 3}, 3, 1},
		"fewer voters":                          {"PS SP S", []int{0, 3, 4}, 3, 0},
		"more voters":                           {"Sss Ss S", []int{0, 1, 3, 4, 5}, 5, 2},
	} {
		for _, leader := range stripsOf(c.layout).working() {
			f := stripsOf(c.layout)
			f.leader, f.seats = leader, c.seats
			if moves, err := f.settle(); err != nil || moves != c.move || !slices.Equal(f.working(), c.want) {
				t.Errorf("%s, led by %d: voters %v after %d moves, %v", name, leader, f.working(), moves, err)
			}
		}
	}
}

// TestDeadVoterOfUnknownZone: an agent that has restarted never saw its gossip metadata.
func TestDeadVoterOfUnknownZone(t *testing.T) {
	f := stripsOf("Ss Ss As")
	f.boards[4].Zone, f.boards[4].Preferences = 0, ""
	if moves, err := f.settle(); err != nil || moves != 1 || !slices.Equal(f.working(), []int{0, 2, 5}) {
		t.Errorf("voters %v after %d moves, %v", f.working(), moves, err)
	}
}

func TestMarginNamesZones(t *testing.T) {
	for layout, want := range map[string]string{
		"S S S":    "tolerates the loss of 1 voter, or of any one zone",
		"S SS":     "tolerates the loss of 1 voter, but losing zone b would stop writes",
		"S s s SS": "tolerates the loss of 1 voter, but losing the boards without a zone would stop writes",
		"SS SS S":  "tolerates the loss of 2 voters, or of any one zone",
		"SS SS A":  "tolerates the loss of 1 voter, but losing zone a or zone b would stop writes",
		"S S O":    "tolerates the loss of 1 voter",
		"O O O":    "tolerates the loss of 1 voter",
		"S S A":    "cannot tolerate the loss of another voter",
	} {
		if got := bootstrap.Forecast(stripsOf(layout).seenBy(0)).Margin.String(); got != want {
			t.Errorf("%s: %s", layout, got)
		}
	}
}

func TestKeepersAndFoundersAreSpread(t *testing.T) {
	for layout, want := range map[string]struct{ keepers, founders string }{
		"Sss S S":  {"24531", "14523"},
		"SS Sn sp": {"451623", "613254"},
		"Sso S S":  {"23145", "12345"},
	} {
		f := stripsOf(layout)
		for i, p := range f.boards {
			place, founders := bootstrap.KeeperPlace(f.seenBy(i), 9), strings.Join(bootstrap.Suited(f.seenBy(i)), "")
			if place != strings.Index(want.keepers, p.ID) || founders != want.founders {
				t.Errorf("%s: board %s is keeper %d, and wants the founders %s", layout, p.ID, place, founders)
			}
		}
	}
}
