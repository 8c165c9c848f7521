package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestRequestRefusal_Snapshot(t *testing.T) {
	named := KeptSnapshot{Name: "old", Cluster: planID(), Revision: 10, Verified: true, Readable: true}
	newer := KeptSnapshot{Name: "new", Cluster: planID(), Revision: 20, Verified: true, Readable: true}
	but := func(k KeptSnapshot, change func(*KeptSnapshot)) KeptSnapshot { change(&k); return k }
	same := func(*State) {}
	for _, tt := range []struct {
		name string
		kept []KeptSnapshot
		edit edit
		want string
	}{
		{"the newest", []KeptSnapshot{named}, same, ""},
		{"missing", nil, same, "has no snapshot named old"},
		{"the owner names an older one", []KeptSnapshot{newer, named}, same, ""},
		{"a newer one here", []KeptSnapshot{newer, named}, func(s *State) { s.Unnamed = true },
			"snapshot new on a (revision 20) is newer"},
		{"a newer one that is not verified",
			[]KeptSnapshot{but(newer, func(k *KeptSnapshot) { k.Verified = false }), named},
			func(s *State) { s.Unnamed = true }, ""},
		{"a newer one on another board", []KeptSnapshot{named},
			func(s *State) { s.Unnamed, s.peer("b").Snapshot = true, 11 }, "a snapshot on b (revision 11) is newer"},
		{"the same one on another board", []KeptSnapshot{named},
			func(s *State) { s.Unnamed, s.peer("b").Snapshot = true, 10 }, ""},
		{"an unreadable record", []KeptSnapshot{but(named, func(k *KeptSnapshot) { k.Readable = false })}, same,
			"cannot be read"},
		{"of another fleet", []KeptSnapshot{but(named, func(k *KeptSnapshot) { k.Cluster = "ff" })}, same,
			"cluster ff, which does not belong to this fleet"},
		{"no cluster yet", []KeptSnapshot{newer, named}, func(s *State) { s.Plan = nil }, ""},
	} {
		s := emptied()
		s.From = named.Name
		tt.edit(&s)
		if got := RequestProblem(s, RequestRecover, tt.kept).Text(); tt.want == "" && got != "" ||
			!strings.Contains(got, tt.want) {
			t.Errorf("%s: refused with %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestRecoversByProfile(t *testing.T) {
	for _, tt := range []struct{ proven, lost, want bool }{{true, true, true}, {true, false, false}, {false, true, false}} {
		s := lonelyVoter()
		s.Want.ReplaceAfter, s.Want.RecoverProven, s.peer("c").Alive = 30*time.Second, tt.proven, tt.lost
		if got := RecoversByProfile(s); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}

// TestRequestsLapse: what has not begun after half a minute would come as a surprise.
func TestRequestsLapse(t *testing.T) {
	g := AcceptedRequest{Request: RequestLeave, At: t0}
	for _, after := range []time.Duration{0, time.Second, 30 * time.Second} {
		if got := g.Present(t0.Add(after)); got != RequestLeave {
			t.Errorf("after %v: %q", after, got)
		}
	}
	if got := g.Present(t0.Add(31 * time.Second)); got != "" {
		t.Errorf("too late: %q", got)
	}
	if got := g.Present(t0); got != "" {
		t.Errorf("it comes back: %q", got)
	}
}

// TestLeaveRefusal says when a request to leave is accepted, and what refuses it.
func TestLeaveRefusal(t *testing.T) {
	for _, tt := range []struct {
		name  string
		state func() State
		edit  func(*State)
		want  string // part of the refusal; "": taken
	}{
		{"a voter of three", voter, nil, ""},
		{"a standby", empty, nil, ""},
		{"while no quorum answers", voter, func(s *State) { s.Cluster = Cluster{} }, "no quorum is reachable"},
		{"on an old list", voter, func(s *State) { s.Cluster.AsOf = t0.Add(-time.Minute) }, "no quorum is reachable"},
		{"the only voter", voter, func(s *State) { s.Cluster = list("a") }, "only voter"},
		{"a full disk", voter, func(s *State) { s.Disk.Unwritable = FaultFull }, "disk is full"},
		{"one of two, the other is well", voter, func(s *State) { s.Cluster = list("a", "b") }, ""},
		{"one of two, the other is not", voter,
			func(s *State) { s.Cluster, s.peer("b").Healthy = list("a", "b"), false }, "b is not healthy"},
		{"one of three, one is dead", voter, func(s *State) { s.peer("b").Alive = false }, "b is not healthy"},
		{"a learner beside one that is dead", voter,
			func(s *State) { s.peer("b").Alive, s.member("a").Learner = false, true }, ""},
		{"not listed any more", voter, func(s *State) { s.Cluster = list("b", "c") }, ""},
		{"damaged, and nobody answers", stopped, func(s *State) { s.Disk.State = DiskDamaged }, "no quorum is reachable"},
		{"it has promised and knows no plan", empty, func(s *State) { s.Founding.Promised = "1@b" },
			"is still being created"},
		{"a founder that never ran", empty, func(s *State) { s.Plan = plan() }, "was chosen as an initial member"},
		{"a founder that never ran, and a quorum answers", empty,
			func(s *State) { s.Plan, s.Cluster = plan(), list("a", "b", "c") }, ""},
		{"another life than the plan names", empty, func(s *State) { s.Plan, s.Self.Life = plan(), "a2" }, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := tt.state()
			if tt.edit != nil {
				tt.edit(&s)
			}
			got := LeaveRefusal(s)
			if tt.want == "" && got != "" || !strings.Contains(got, tt.want) {
				t.Errorf("refused with %q, want %q", got, tt.want)
			}
		})
	}
}

// TestYieldRefusal says when there is nothing for an owner to decide.
func TestYieldRefusal(t *testing.T) {
	for _, tt := range []struct {
		name  string
		state State
		want  string
	}{
		{"nothing here", empty(), "no data"},
		{"works", voter(), "agent leave"},
		{"works beside another cluster", unwritten(), ""},
		{"does not run", stopped(), ""},
		{"waits for its quorum", func() State { s := voter(); s.Etcd.Quorum = QuorumLost; return s }(),
			"would not restore the quorum"},
		{"a disk that cannot be read", State{}, "cannot fix this board's problem"},
		{"an empty founder beside another plan", func() State { s := empty(); s.Row = TwoClusters; return s }(), ""},
		{"archived halfway", func() State { s := empty(); s.Disk.Intent.Do = IntentArchive; return s }(), ""},
	} {
		if got := yieldProblem(tt.state).Text(); tt.want == "" && got != "" || !strings.Contains(got, tt.want) {
			t.Errorf("%s: refused with %q, want %q", tt.name, got, tt.want)
		}
	}
}

// TestLeaveWaitsForTheChangeBefore: what an earlier leave has set off is no reason to refuse the next one.
func TestLeaveWaitsForTheChangeBefore(t *testing.T) {
	promoted := func(s *State) { s.peer("b").Healthy, s.peer("b").Role = false, "learner" }
	dead := func(s *State) { s.peer("b").Alive = false }
	for _, tt := range []struct {
		name  string
		edit  edit
		after time.Duration
		waits bool
	}{
		{"the new voter's metadata lags", promoted, 4 * time.Second, true},
		{"a read from the member that left has timed out",
			both(dead, func(s *State) { s.Cluster.AsOf = t0.Add(-5 * time.Second) }), 4 * time.Second, true},
		{"the only other member is about to vote", both(promoted, func(s *State) {
			s.Cluster.Members = list("a", "b").Members
			s.member("b").Learner = true
		}), time.Second, true},
		{"the command is about to give up", promoted, 8 * time.Second, false},
		{"a voter is dead", dead, 4 * time.Second, false},
		{"nothing is in the way", same, 0, false},
	} {
		s := voter()
		s.Cluster.AsOf = t0
		tt.edit(&s)
		if got := AwaitsMemberList(s, RequestLeave, t0.Add(-tt.after)); got != tt.waits {
			t.Errorf("%s: waits %v, refusal %q", tt.name, got, LeaveRefusal(s))
		}
	}
}
