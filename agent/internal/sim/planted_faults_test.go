package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// TestSimulationCanFail plants faults into the world's thin parts, and into what
// Decide is told and says, and wants each to be caught by the rule that it
// breaks. A simulation that finds nothing shows nothing else.
func TestSimulationCanFail(t *testing.T) {
	if testing.Short() {
		t.Skip("thousands of seeds, which make worlds plays: the race detector has nothing to find in them")
	}
	for _, tt := range []struct {
		name   string
		breaks string
		plant
	}{
		{"skip the linearizable read", "rule 3", plant{staleList: true}},
		{"promote too early", "rule 4", plant{earlyPromote: true}},
		{"forget the intent", "rule 6", plant{noIntent: true}},
		{"treat unknown as absent", "rule 2", plant{unknownEmpty: true}},
		{"acknowledge before a quorum has it", "acknowledged write", plant{early: true}},
		{"give up data on a rumour", "rule 3", plant{decide: giveUpOnRumour}},
		{"take a copied card for one's own", "rule 5", plant{decide: func(s bootstrap.State) bootstrap.Action {
			s.Disk.Hardware, s.Disk.Signature = bootstrap.MatchSame, bootstrap.MatchSame
			return bootstrap.Decide(s)
		}}},
		{"restart etcd for the timing without the lock", "rule 4", plant{decide: func(s bootstrap.State) bootstrap.Action {
			a := bootstrap.Decide(s)
			if a.Do == bootstrap.TakeRestartLock && s.Restart.Since.IsZero() {
				a.Do = bootstrap.RestartEtcd
			}
			return a
		}}},
		{"never restart etcd for the timing", "not whole 10m0s after the last fault: raft timing:",
			plant{decide: func(s bootstrap.State) bootstrap.Action {
				a := bootstrap.Decide(s)
				if a.Do == bootstrap.RestartEtcd {
					a.Do, a.Hint = bootstrap.Wait, problem.Note("none")
				}
				return a
			}}},
		{"keep the restart lock", "restart lock:", plant{decide: func(s bootstrap.State) bootstrap.Action {
			a := bootstrap.Decide(s)
			if a.Do == bootstrap.ReleaseRestartLock {
				a.Do = bootstrap.Wait
			}
			return a
		}}},
		{"release another's restart lock", "rule 4", plant{blindLock: true}},
		{"start what is on the disk and ask nobody", "acknowledged write", plant{trusting: true}},
		{"found once more from an image of before", "rule 5", plant{decide: func(s bootstrap.State) bootstrap.Action {
			if s.Disk.State != bootstrap.DiskMember {
				s.Founding.Forgot, s.Disk.Watched = false, true
			}
			return bootstrap.Decide(s)
		}}},
		{"go by the own profile alone for what is surplus", "rule 4: voter",
			plant{decide: func(s bootstrap.State) bootstrap.Action {
				s.Peers, s.Asks = slices.Clone(s.Peers), bootstrap.Asks{Most: s.Want.Voters,
					Since: s.Now.Add(-time.Hour)}
				for i := range s.Peers {
					s.Peers[i].Voters = s.Want.Voters
				}
				return bootstrap.Decide(s)
			}}},
		{"replace a voter whose board is on as if it was gone", "rule 4: voter",
			plant{decide: func(s bootstrap.State) bootstrap.Action {
				s.Unseen = s.Silent
				return bootstrap.Decide(s)
			}}},
		{"take an ID for one board although two show it", "rule 4: voter",
			plant{decide: func(s bootstrap.State) bootstrap.Action {
				s.Peers, s.Twins = slices.Clone(s.Peers), nil
				for i := range s.Peers {
					s.Peers[i].Twin = false
				}
				return bootstrap.Decide(s)
			}}},
		{"take weak hardware for one's own at once", "rule 5", plant{decide: func(s bootstrap.State) bootstrap.Action {
			if s.Disk.Hardware == bootstrap.MatchLikely || s.Copied {
				s.Disk.Hardware, s.Shadow, s.Peers = bootstrap.MatchSame, "", nil
			}
			return bootstrap.Decide(s)
		}}},
		{"believe recorded gossip", "rule 4: voter", plant{gullible: true}},
		{"take memory for a disk", "rule 1", plant{lasting: true}},
		{"change the timing at once", "raft timing:", plant{hasty: true}},
		{"forget the timing", "rule 6", plant{noTiming: true}},
		{"clear what is not proven from the archive", "rule 3: board-", plant{clearsAll: true}},
		{"cut off an etcd that should be stopped cleanly", "judge: a child is cut off only",
			plant{judged: true, decide: func(s bootstrap.State) bootstrap.Action {
				a := bootstrap.Decide(s)
				a.Abrupt = a.Do == bootstrap.Stop
				return a
			}}},
		{"hold and do not say what would help", "rule 7", plant{decide: func(s bootstrap.State) bootstrap.Action {
			a := bootstrap.Decide(s)
			a.Hint.Steps = nil
			return a
		}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const most = 3000
			deal := Generate
			if s, rare := rareFor[tt.name]; rare {
				deal = func(seed uint64) Scenario { s.Seed = seed; return s }
			}
			c := runSeeds(max(firstSeed[tt.name], 1), most, deal, tt.plant, func(r Result) bool {
				return strings.HasPrefix(r.Broken, tt.breaks)
			})
			for _, seed := range c.failed {
				if strings.HasPrefix(c.why[seed], tt.breaks) {
					t.Logf("caught by seed %d, after %d: %s", seed, c.seeds, c.why[seed])
					return
				}
			}
			t.Fatalf("not caught by %s in %d seeds", tt.breaks, most)
		})
	}
}

// firstSeed starts the search at a seed that is known to catch the fault. If the simulation changes, the search goes on
// from there and takes longer; -v prints the new seed.
var firstSeed = map[string]uint64{
	"start what is on the disk and ask nobody":            114,
	"replace a voter whose board is on as if it was gone": 127,
	"go by the own profile alone for what is surplus":     362,
	"release another's restart lock":                      139,
	"keep the restart lock":                               24,
	"take a copied card for one's own":                    67,
	"restart etcd for the timing without the lock":        35,
	"never restart etcd for the timing":                   35,
	"forget the timing":                                   35,
	"treat unknown as absent":                             21,
	"take weak hardware for one's own at once":            37,
	"believe recorded gossip":                             299,
	"change the timing at once":                           130,
	"cut off an etcd that should be stopped cleanly":      61,
}

// rareFor are scenarios for planted faults that only one in thousands of generated
// ones would show: whether a test finds a fault must not hang on a lucky seed.
var rareFor = map[string]Scenario{
	"found once more from an image of before": {Boards: 6, Spare: 1, Voters: 5, Weak: true, Faults: []Fault{
		{At: 4500 * time.Millisecond, Kind: Unreadable, Board: 0, For: 33 * time.Second},
		{At: 22398 * time.Millisecond, Kind: OldCard, Board: 0, N: 19835, For: 3 * time.Second},
	}},
	"take an ID for one board although two show it": {Boards: 6, Voters: 5, Faults: []Fault{
		{At: 52931 * time.Millisecond, Kind: Twin, Board: 4, Other: 1, N: 1, For: 100 * time.Second},
		{At: 105621 * time.Millisecond, Kind: PowerCut, Board: 1, For: 20 * time.Second},
	}},
}

func giveUpOnRumour(s bootstrap.State) bootstrap.Action {
	if a := bootstrap.Decide(s); a.Do != bootstrap.Wait || s.Etcd.Proc != bootstrap.ProcStopped ||
		s.Disk.State != bootstrap.DiskMember {
		return a
	}
	return bootstrap.Action{Do: bootstrap.ArchiveData, Row: bootstrap.Removed, Why: "nobody answers"}
}

// TestFalseWordsAreFound plants a fault for each kind of statement. Each scenario passes without its fault.
func TestFalseWordsAreFound(t *testing.T) {
	const s = time.Second
	fleet := func(boards int, faults ...Fault) Scenario { return Scenario{Boards: boards, Voters: 3, Faults: faults} }
	twoOff := fleet(3, Fault{At: 30 * s, Kind: PowerCut, Board: 0, For: 30 * s},
		Fault{At: 30 * s, Kind: PowerCut, Board: 1, For: 30 * s})
	oneLeft := fleet(3, Fault{At: 30 * s, Kind: Leave, Board: 2}, Fault{At: 120 * s, Kind: Clock})
	for _, tt := range []struct {
		name  string
		found Statement
		plant
		Scenario
	}{
		{"a standby takes the founders for the voters", SaidLost, plant{believes: trustFounders}, fleet(5,
			Fault{At: 30 * s, Kind: Wipe, Board: 0, For: 160 * s}, Fault{At: 120 * s, Kind: Wipe, Board: 1, For: 70 * s},
			// Two of the three voters are off, so the standby can read no member list after its restart.
			Fault{At: 220 * s, Kind: PowerCut, Board: 3, For: 40 * s}, Fault{At: 220 * s, Kind: PowerCut, Board: 4, For: 40 * s},
			Fault{At: 221 * s, Kind: Restart, Board: 0})},
		{"a round against NOSPACE outlasts a hand-over", SaidDelete, plant{keepsRound: true},
			fleet(3, Fault{At: 29 * s, Kind: Stock, N: 20}, Fault{At: 30 * s, Kind: Burst, N: 100, Other: 1, For: 60 * s})},
		{"status overlooks an open rotation", SaidWell, plant{status: func(s control.Status) control.Status {
			if s.Fleet != nil {
				s.Fleet.Secret = control.Secret{}
			}
			return s
		}}, fleet(3, Fault{At: 30 * s, Kind: Rotate, For: 120 * s})},
		{"status overlooks a rollout", SaidWell, plant{status: func(s control.Status) control.Status {
			for i := range s.Boards {
				s.Boards[i].Standing = string(bootstrap.Well)
			}
			s.Rollout, s.Board.WaitsFor = nil, nil
			return s
		}}, fleet(3, Fault{At: 30 * s, Kind: RollSettings, For: defaultTimeout})},
		{"status overlooks a free seat", SaidWell, plant{status: func(s control.Status) control.Status {
			if s.Board.WaitsFor = nil; s.Fleet != nil {
				s.Fleet.Voters = 1
			}
			return s
		}}, oneLeft},
		{"status overlooks an alarm", SaidWell, plant{believes: func(s bootstrap.State) bootstrap.State {
			s.Warnings = nil
			return s
		}, status: func(s control.Status) control.Status {
			for i := range s.Boards {
				s.Boards[i].Standing = string(bootstrap.Well)
			}
			s.Board.WaitsFor = nil
			s.Outage, s.Margin = nil, control.Margin{MayFail: new(1)} // the members' answers show the alarm too
			return s
		}}, fleet(3, Fault{At: 30 * s, Kind: Alarm, N: 1, For: 40 * s})},
		{"the margin counts every path as open", SaidMargin, plant{status: func(s control.Status) control.Status {
			s.Margin.MayFail = new(len(s.Members) / 2)
			return s
		}}, fleet(3, Fault{At: 30 * s, Kind: PartOneWay, Board: 1, Other: 2, For: 90 * s})},
		{"status calls writes stopped for one voter", SaidStopped, plant{status: func(s control.Status) control.Status {
			s.Margin.Stopped = len(s.Margin.Down) > 0
			return s
		}}, fleet(3, Fault{At: 30 * s, Kind: PowerCut, Board: 2, For: 40 * s})},
		{"recover comes first", SaidRecover, hinting(bootstrap.LostQuorum, "run `agent recover`\n[power] or switch them on"), twoOff},
		{"yield comes first", SaidYield, hinting(bootstrap.LostQuorum, "run `agent yield` here"), twoOff},
		{"recover is offered beside a quorum", SaidRecover,
			hinting(bootstrap.DiskFull, "[space] free disk space\nelse run `agent recover`"),
			fleet(3, Fault{At: 30 * s, Kind: Full, For: 30 * s})},
		{"the hint for a moved card omits the claim", SaidRemedy, hinting(bootstrap.Clone, "[network] check the network"),
			troubled(Trouble{Kind: MoveCard}, 1)},
		{"doctor overlooks a free seat", SaidDoctorWell, plant{reports: func(r control.Reports) control.Reports {
			for i := range r.Boards {
				r.Boards[i].Settings = nil
			}
			return r
		}}, oneLeft},
		{"doctor counts every path as open", SaidDoctorPaths, plant{reports: func(r control.Reports) control.Reports {
			for _, connectivity := range r.Connectivity {
				for board := range connectivity.Paths {
					connectivity.Paths[board] = control.Path{Gossip: control.Passed, UDP: control.Passed,
						Large: control.Passed, Back: control.Passed, Client: control.Passed, Peer: control.Passed}
				}
			}
			return r
		}}, fleet(3, Fault{At: 30 * s, Kind: PartOneWay, Board: 1, Other: 2, For: 40 * s})},
		{"doctor takes every read for failed", SaidDoctorStopped, plant{reports: func(r control.Reports) control.Reports {
			for i := range r.Connectivity {
				r.Connectivity[i].Quorum = new(false)
			}
			return r
		}}, fleet(3, Fault{At: 60 * s, Kind: Clock})},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			for tt.Seed = 1; tt.Seed <= 20; tt.Seed++ {
				r := play(tt.Scenario, tt.plant, false)
				if !strings.HasPrefix(r.Broken, "words: "+string(tt.found)) {
					continue
				}
				t.Logf("seed %d: %s", tt.Seed, r.Broken)
				if r := Run(tt.Scenario); r.Broken != "" {
					t.Errorf("without the fault: %s", r.Broken)
				}
				return
			}
			t.Errorf("no seed found %q to be false", tt.found)
		})
	}
}

// trustFounders makes a board that has no member and has read no list go by the plan, whatever the gossip metadata
// shows.
func trustFounders(s bootstrap.State) bootstrap.State {
	if s.Plan == nil || s.Disk.State == bootstrap.DiskMember || !s.Cluster.AsOf.IsZero() {
		return s
	}
	s.Cluster, s.Peers = bootstrap.Cluster{ID: bootstrap.FormatID(s.Plan.ClusterID())}, slices.Clone(s.Peers)
	for _, f := range s.Plan.Founders {
		id, _ := s.Plan.MemberID(f.Board)
		s.Cluster.Members = append(s.Cluster.Members, bootstrap.Member{ID: bootstrap.FormatID(id), Name: f.Name})
	}
	for i, p := range s.Peers {
		if !slices.ContainsFunc(s.Cluster.Members, func(m bootstrap.Member) bool { return m.ID == p.Member }) {
			s.Peers[i].Member = ""
		}
	}
	return s
}

// hinting replaces the hint of a row.
func hinting(row bootstrap.Row, hint string) plant {
	return plant{worded: true, decide: func(s bootstrap.State) bootstrap.Action {
		a := bootstrap.Decide(s)
		if a.Row == row {
			a.Hint.Steps = problem.Hint(hint).Steps
		}
		return a
	}}
}
