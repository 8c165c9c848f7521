package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// three is a fleet in which all is well, seen by the first board.
func three() control.Reports {
	r := control.Reports{From: "pi-1"}
	for i := range 3 {
		r.Boards = append(r.Boards, control.Report{Board: fmt.Sprint(i + 1), Name: fmt.Sprintf("pi-%d", i+1),
			Role: "voter", Disk: &control.Disk{P50: 2, P99: 20}, Room: new(int64(8 << 30)), Ahead: float64(i) / 10})
	}
	return r
}

func TestFindings(t *testing.T) {
	blocked := func(r *control.Reports, from int, b control.Blocked) {
		r.Boards[from-1].Blocked = append(r.Boards[from-1].Blocked, b)
	}
	warns := func(r *control.Reports, id, text string, on ...int) {
		for _, i := range on {
			r.Boards[i-1].Warnings = append(r.Boards[i-1].Warnings, warning(id, text))
		}
	}
	for _, tt := range []struct {
		name  string
		plant func(*control.Reports)
		grade problem.Grade
		want  []string // findings that are not ok, as text and help
	}{
		{"a healthy fleet", func(*control.Reports) {}, problem.Fine, nil},
		{"a port that nobody reaches is closed on its own board", func(r *control.Reports) {
			blocked(r, 1, control.Blocked{Board: "2", Port: 2380, Loss: "tcp"})
			blocked(r, 3, control.Blocked{Board: "2", Port: 2380, Loss: "tcp"})
			warns(r, "port/peer", "this board does not reach TCP port 2380 of pi-2", 1, 3)
		}, problem.Broken, []string{"incoming traffic to TCP port 2380 on pi-2 does not get through | " + problem.Firewall.Advice +
			" | in the firewall of pi-2, allow incoming 2380/tcp from the other boards"}},
		{"one that others reach may be closed on either side", func(r *control.Reports) {
			blocked(r, 3, control.Blocked{Board: "1", Port: 7946, Loss: "udp"})
		}, problem.Broken, []string{"UDP packets to port 7946 are being lost between pi-3 and pi-1 | the likely cause is a " +
			"firewall on either board or " +
			"between them | in the firewall of pi-1, allow incoming 7946/udp from the other boards"}},
		{"packets that are too large", func(r *control.Reports) {
			blocked(r, 1, control.Blocked{Board: "2", Port: 2380, Loss: "large"})
		}, problem.Broken, []string{"large packets are being dropped between pi-1 and pi-2 | the likely cause is a switch " +
			"port or a tunnel with a smaller MTU | set the same MTU on all boards, switches and tunnels"}},
		{"what all say is said once", func(r *control.Reports) {
			warns(r, "profiles", "the profiles differ; join again", 1, 2, 3)
		}, problem.Broken, []string{"all boards report: the profiles differ | join again"}},
		{"a slow card is no emergency", func(r *control.Reports) { warns(r, "disk/slow", "it is slow", 2) }, problem.Weak,
			[]string{"pi-2: it is slow"}},
		{"nor is a vote against the profile", func(r *control.Reports) { warns(r, "never-vote", "it votes", 2) }, problem.Weak,
			[]string{"pi-2: it votes"}},
		{"the board that asks may have the wrong clock", func(r *control.Reports) {
			r.Boards[1].Ahead, r.Boards[2].Ahead = 600, 600
		}, problem.Weak, []string{"the clock on pi-1 is 600 s behind the other boards | on pi-1:  timedatectl set-ntp true"}},
		{"a board that gets no further by itself", func(r *control.Reports) {
			b := &r.Boards[2]
			b.Standing, b.State, b.Why, b.Hint = "wrong", "clone", "its disk was in another board", "agent claim"
		}, problem.Broken, []string{"pi-3 has a problem: its disk was in another board | agent claim"}},
		{"a voter whose etcd hangs", func(r *control.Reports) {
			r.Boards[1].NotVoting = []string{"voter pi-3 has not voted for 13s though its board is on"}
			r.Boards[1].NotVotingBoards = []string{"3"}
		}, problem.Broken, []string{"voter pi-3 has not voted for 13s though its board is on | on pi-3:  agent explain"}},
		{"boards that say the same", func(r *control.Reports) {
			r.Voters = 3
			for i := range r.Boards {
				b := &r.Boards[i]
				b.Standing, b.State, b.Why, b.Hint = "wrong", "lost-quorum", "two voters are off", "switch them on"
			}
		}, problem.Broken, []string{"writes have stopped: the cluster has no quorum. pi-1 reports: two voters are off | " +
			"switch them on"}},
		{"a dead standby", func(r *control.Reports) { r.Gone = []string{"pi-4"} }, problem.Weak,
			[]string{"pi-4 is offline | check the board's power supply and network cable | if it is permanently " +
				"lost, run `agent forget pi-4`"}},
		{"a dead switch is one finding", func(r *control.Reports) {
			r.Gone = []string{"pi-4", "pi-5", "pi-6", "pi-7", "pi-8", "pi-9"}
			r.GoneVoters = r.Gone[:2]
		}, problem.Broken, []string{"pi-4, pi-5, pi-6, pi-7 and 2 more are offline, and pi-4 and pi-5 are voters | " +
			"check any switch, uplink or power supply that these boards share"}},
		{"one that does not answer is not broken", func(r *control.Reports) { r.Silent = []string{"pi-4"} }, problem.Unknown,
			[]string{"pi-4 did not respond to pi-1 in time | the board is probably overloaded, or its disk is unresponsive | " +
				"on pi-4:  agent status"}},
		{"a board with an old secret, seen by two", func(r *control.Reports) {
			r.Boards[0].Strangers, r.Boards[1].Strangers = []string{"pi-9 has another secret"},
				[]string{"pi-9 has another secret"}
		}, problem.Weak, []string{"pi-9 has another secret | " + problem.WhoseSecret.Remedy().String() + " | " +
			"copy the fleet's current profile to the board, unless you expelled it on purpose | " +
			"on the board with the wrong profile:  agent join --profile FILE --instead"}},
		{"two boards of one name", func(r *control.Reports) {
			r.Boards[0].Host, r.Boards[2].Host = "pi", "pi"
			for i := range r.Boards {
				r.Boards[i].Settings = map[string]string{"hostname": `""`}
			}
		}, problem.Weak,
			[]string{"pi-1 and pi-3 share the host name pi | on all but one of these boards:  agent hostname NAME | " +
				"to rename all boards that still have a default host name, set `hostname: lab-{id}` in the profile " +
				"on each board. It takes effect at the next boot"}},
		{"stock boards without internet", func(r *control.Reports) {
			r.Boards[0].NoMemoryCgroup, r.Boards[1].NoMemoryCgroup, r.Boards[2].ClockUnset = true, true, true
		}, problem.Weak, []string{"the memory cgroup is disabled on pi-1 and pi-2, so systemd's MemoryMax has no effect, " +
			"and etcd's memory and the fleet's secret can be written to swap | add cgroup_enable=memory to the " +
			"kernel command line. On a Raspberry Pi, append it to the line in /boot/firmware/cmdline.txt | on " +
			"pi-1 and pi-2:  agent reboot",
			"the clock on pi-3 has not been set by a time server or a battery-backed clock since boot | the cluster " +
				"works without the correct time, but such a board does not issue certificates with --days unless a " +
				"laptop confirms its date | set NTP= in /etc/systemd/timesyncd.conf to a time server that the boards " +
				"can reach, or install a battery-backed clock"}},
		{"little room", func(r *control.Reports) { r.Boards[0].Room = new(int64(100 << 20)) }, problem.Weak,
			[]string{"pi-1 has only 100 MiB of free disk space | free up disk space on that board. etcd stops when " +
				"its disk is full"}},
	} {
		r := three()
		tt.plant(&r)
		all := findings(r)
		var got []string
		for _, f := range all {
			if f.ID == "" || f.Fault == "" {
				t.Errorf("%s: %+v", tt.name, f)
			}
			if f.Grade != problem.Fine {
				got = append(got, strings.Join(append([]string{f.Fault}, f.Remedy.Steps.Lines()...), " | "))
			}
		}
		if all[0].Grade != tt.grade || !slices.Equal(got, tt.want) {
			t.Errorf("%s: %s\ngot  %q\nwant %q", tt.name, all[0].Grade, got, tt.want)
		}
	}
}

// A line that says "none is broken" must not stand under a broken finding.
func TestExamine_NoAllClearBesideBroken(t *testing.T) {
	allClear := func(r control.Reports) bool {
		return slices.ContainsFunc(findings(r), func(f Finding) bool { return f.ID == "boards" && f.Grade == problem.Fine })
	}
	r := three()
	if !allClear(r) {
		t.Error("a healthy fleet gets no all-clear")
	}
	r.Boards[1].Warnings = []problem.Problem{warning("lost-writes", "pi-2 holds committed writes")}
	if allClear(r) {
		t.Error("a fleet with lost writes gets an all-clear")
	}
}

func TestAllClearNamesTheBoardThatARolloutExcuses(t *testing.T) {
	r := three()
	r.Rollout = &control.Rollout{State: rollout.Running, Holder: new("pi-2")}
	if got := findings(r)[0].Fault; !strings.HasSuffix(got, "none broken. pi-2 is being updated or restarted by a rollout") {
		t.Error(got)
	}
}

func TestABoardThatLeftIsNotAtWork(t *testing.T) {
	r := three()
	r.Boards[0].State, r.Boards[0].Role = "leave", "none"
	if got := findings(r)[0].Fault; got != "2 boards online, none broken. pi-1 has left the fleet" {
		t.Error(got)
	}
}

func TestWitnessesOfAFlappingBoardAreNotBlamed(t *testing.T) {
	w := healthy(3)
	for _, witness := range []int{1, 2} {
		w.report(witness).Warnings = []problem.Problem{warning("flapping", "pi-3 keeps dropping out; check it")}
	}
	if got := findings(w.Reports)[0].Fault; got != "pi-3 keeps dropping out" {
		t.Errorf("the finding is %q", got)
	}
}

func findings(r control.Reports) []Finding { return Diagnose(Observations{Reports: r}).Findings }
