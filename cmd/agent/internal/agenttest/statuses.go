package agenttest

import (
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/internal/problem"
	"muster/profiles"
)

func Founding() control.Status {
	return control.Status{
		Board: control.Board{ID: "8f3a000000000001", Name: "machine-1", Address: new("10.0.0.211"), Life: "1111",
			Role:  "none",
			State: "found/waiting", Why: "2 boards here, 3 are needed; switch on one more",
			WaitsFor: []string{"one more board"},
			Advice:   problem.Advice{Hint: "switch on another board with this profile"}, Since: Now.Add(-12 * time.Second),
			Version: "dev"},
		Fleet: &control.Fleet{Cluster: "lab", BoardsExpected: 4, BoardsAlive: 2, FoundingQuorum: 3, Voters: 3},
		Boards: []control.BoardSeen{
			{ID: "8f3a000000000001", Name: "machine-1", Address: new("10.0.0.211"), Alive: true, Role: new("none"),
				State: new("found/waiting"), Version: new("dev"), Standing: "busy"},
			{ID: "8f3a000000000002", Name: "machine-2", Address: new("10.0.0.212"), Alive: true,
				Standing: "busy"},
		},
	}
}

func NoProfile() control.Status {
	return control.Status{Board: control.Board{ID: "8f3a000000000001", Name: "machine-1", Role: "none",
		State: "idle/no-profile",
		Why:   "this board has no profile", Advice: problem.Advice{Hint: "agent join --profile FILE"}}}
}

func Healthy() control.Status {
	s := Founding()
	s.Board.Role, s.Board.State, s.Board.Why, s.Board.WaitsFor, s.Board.Hint = "voter", "restart",
		"etcd runs with the data of this board", nil, ""
	s.Board.Since = Now.Add(-26 * time.Hour)
	s.Fleet.BoardsAlive, s.Fleet.Heartbeat, s.Fleet.Election = 4, new(int64(200)), new(int64(2000))
	s.Board.Disk = &control.Disk{P50: 3.02, P99: 123.45, Written: new(int64(48_250_000)), Worn: new(0.0123)}
	s.Cluster = control.Cluster{Founded: true, Generation: new(uint64(1)), ID: new("4886a0bd2ae03355"),
		Token:          new("t"),
		InitialCluster: new("machine-1=https://10.0.0.211:2380"), Quorum: new(true), Leader: new("machine-3"),
		Revision: new(int64(11)), RaftTerm: new(uint64(2))}
	s.Boards, s.Members = nil, []control.Member{}
	for i, n := range []string{"1", "2", "3"} {
		id, url := "8f3a00000000000"+n, "10.0.0.21"+n
		s.Boards = append(s.Boards, control.BoardSeen{ID: id, Name: "machine-" + n, Address: new(url), Alive: true,
			Role:  new("voter"),
			State: new("restart"), ClusterID: new("4886a0bd2ae03355"), Version: new("dev"), Standing: "well",
			Since: new(Now.Add(-26 * time.Hour)), Disk: new(12 * (i + 1)),
			Model: new("Raspberry Pi 4 Model B"), HardwareID: new("dc:a6:32:01:02:0" + n)})
		s.Members = append(s.Members, control.Member{ID: "18e5cb4824a28f0" + n, Name: "machine-" + n,
			PeerURLs:   []string{"https://" + url + ":2380"},
			ClientURLs: []string{"https://" + url + ":2379"}, Started: true, Healthy: new(true), Leader: new(i == 2),
			DBSize: new(int64(328000)), Board: new(id)})
	}
	s.Boards = append(s.Boards, control.BoardSeen{ID: "8f3a000000000004", Name: "machine-4", Address: new("10.0.0.214"),
		Alive: true, Role: new("standby"),
		State: new("join/standby"), ClusterID: new("4886a0bd2ae03355"), Version: new("dev"), Standing: "well"})
	s.Margin = control.Margin{Text: "tolerates the loss of 1 voter", MayFail: new(1)}
	return s
}

func QuorumLost() control.Status {
	s := Healthy()
	s.Board.State, s.Board.Why, s.Board.Holding = "lost-quorum",
		"no leader for 40 s: machine-2 and machine-3 do not answer", true
	s.Board.WaitsFor, s.Board.Hint = []string{"machine-2", "machine-3"}, "switch them on"
	s.Board.Since = Now.Add(-40 * time.Second)
	s.Cluster.Quorum, s.Cluster.Leader = new(false), nil
	s.Members = nil
	s.Board.Disk.Written, s.Board.Disk.Worn = new(int64(250_000_000_000)), new(3.04) // a card that lasts four months
	s.Fleet.BoardsAlive = 2
	s.Boards[0].Standing, s.Boards[0].State = "wrong", new("lost-quorum")
	for i := range s.Boards[1:3] {
		b := &s.Boards[1+i]
		b.Alive, b.Standing, b.Since = false, "gone", new(Now.Add(-51*time.Second))
	}
	s.Margin = control.Margin{Text: "writes have stopped: 1 of these must return: machine-2, machine-3",
		MayFail: new(0), Down: []string{"machine-2", "machine-3"}, Stopped: true}
	s.Outage = &control.Outage{Cause: control.OutageVoters, Need: 1, Boards: s.Margin.Down,
		Text: "No quorum: writes have stopped until machine-2 or machine-3 is back", Hint: "check their power"}
	return s
}

// QuotaReached has a quorum that refuses writes, and a seed that is off.
func QuotaReached() control.Status {
	s := Healthy()
	s.Margin = control.Margin{Text: "writes have stopped: the cluster refuses all writes", MayFail: new(0),
		Stopped: true}
	s.Outage = &control.Outage{Cause: control.OutageAlarm, Hint: "`agent doctor` says what helps",
		Text: "Writes have stopped: the database has reached its quota (alarm NOSPACE)"}
	for i := range s.Members {
		s.Members[i].Healthy, s.Boards[i].Standing, s.Boards[i].Trouble = new(false), "busy", new("refuses writes")
	}
	s.Fleet.FailedSeeds = []control.FailedSeed{{Seed: "pi-9.lan", Why: "cannot be looked up (no such name)"}}
	return s
}

// Unknowns is a cluster of which little is known. Nothing of it may be shown
// as a zero.
func Unknowns() control.Status {
	s := Healthy()
	s.Board.Disk, s.Fleet.Heartbeat, s.Fleet.Election = nil, nil, nil
	s.Board.Address, s.Board.Since = nil, time.Time{}
	s.Cluster, s.Margin = control.Cluster{Founded: true}, control.Margin{Text: "not known"}
	s.Members = s.Members[:2]
	s.Members[0].Healthy, s.Members[0].Leader, s.Members[0].DBSize, s.Members[0].Board = nil, nil, nil, nil
	s.Members[1] = control.Member{ID: "18e5cb4824a28f02", PeerURLs: []string{"https://10.0.0.212:2380"},
		Learner: true, Board: new("8f3a00000000000f")}
	s.Boards = []control.BoardSeen{{ID: "8f3a000000000002", Name: "machine-2", Alive: true, Standing: "busy"}}
	return s
}

// VoterGone has lost a voter, whose seat a standby is about to get.
func VoterGone() control.Status {
	s := Healthy()
	s.Boards[1].Alive, s.Boards[1].Standing, s.Boards[1].Since = false, "gone", new(Now.Add(-200*time.Second))
	s.Members[1].Healthy = new(false)
	s.Board.Disk.Worn = nil // the profile does not say how much the card endures
	s.Fleet.BoardsAlive = 3
	s.Margin = control.Margin{Text: "cannot tolerate the loss of another voter", MayFail: new(0),
		Down: []string{"machine-2"}}
	s.Next = []control.Step{{What: "machine-4 replaces machine-2, unless machine-2 returns",
		At: new(Now.Add(400 * time.Second))}}
	return s
}

// Leaving is a voter that is leaving the fleet on request.
func Leaving() control.Status {
	s := Healthy()
	s.Board.State, s.Board.Why, s.Board.Since = "leave", "this board leaves; its member is removed", Now
	s.Board.Leaving = true
	return s
}

// Stuck is one that began to leave and can't go on.
func Stuck() control.Status {
	s := Leaving()
	s.Board.Why = "this board was asked to leave and cannot yet: machine-2 is not healthy"
	s.Board.WaitsFor, s.Board.Hint = []string{"cluster"}, "switch on the other voters"
	return s
}

// Gone is a board that has left.
func Gone() control.Status {
	s := Leaving()
	s.Board.Role, s.Board.Life = "none", "2222"
	s.Board.Why = "this board has left the cluster as it was asked to, and takes no seat"
	s.Board.WaitsFor, s.Board.Hint = []string{"agent join"}, "to have it back, run `agent join` with the profile"
	return s
}

// Damaged is a board that holds because of its data.
func Damaged() control.Status {
	s := QuorumLost()
	s.Board.Role, s.Board.State, s.Board.Why = "none", "damaged",
		"the data directory is damaged: a record of the log is torn"
	return s
}

// Copied is a board whose card was made on other hardware.
func Copied() control.Status {
	s := QuorumLost()
	s.Board.Role, s.Board.State, s.Board.Why = "none", "clone", "the identity on this disk was made on other hardware"
	return s
}

// Emptied is a board whose data was moved to the archive.
func Emptied() control.Status {
	s := Healthy()
	s.Board.Role, s.Board.State, s.Board.Why, s.Board.Life = "standby", "join/standby", "all seats are taken", "2222"
	return s
}

// ControlCharacters clears the screen, rings the bell, and begins a column and a line of its own.
const ControlCharacters = "odd\x1b[2J\a\u009b\r\tforged\nforged"

// RunsWith is a healthy board whose agent runs with the profile in a file.
func RunsWith(t *testing.T, path string) control.Status {
	t.Helper()
	p, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	s := Healthy()
	s.Fleet.Profile = placing.ProfileID(p)
	return s
}

const OnlyVoter = "this board is the only voter: if it left, the data would be gone"

var Now = time.Date(2026, 3, 1, 2, 30, 0, 0, time.UTC)
