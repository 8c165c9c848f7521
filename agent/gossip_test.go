package agent

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

func TestMetadata(t *testing.T) {
	metadataOf := func(edit func(*Agent)) bootstrap.Peer {
		a := &Agent{board: board{host: "h", record: statedir.Record{ID: boardID("one"),
			Record: bootstrap.Record{Life: "a1", Seq: 3}},
			hardware: hardware.Labelled("one"), disk: bootstrap.Disk{State: bootstrap.DiskMember, Cluster: "c",
				Member:    "m1",
				Hardware:  bootstrap.MatchSame,
				Signature: bootstrap.MatchSame}}, fleet: idleFleet(t), etcd: supervisor.New(nil,
			zerolog.Nop()), changer: memberChanger{seat: bootstrap.Seat{Member: "m9", Board: "b", Life: "b1"}}}
		a.board.state.Row, a.board.state.Cluster.ID, a.board.state.Cluster.Keys = bootstrap.Restart, "c",
			bootstrap.KeysSome
		a.board.state.Etcd = bootstrap.Etcd{Proc: bootstrap.ProcRunning, Quorum: bootstrap.QuorumHeld}
		edit(a)
		a.board.state.Seat = a.changer.seat
		metadata, err := a.fleet.metadata(&a.board, a.etcd)
		if err != nil {
			t.Fatal(err)
		}
		shown, err := bootstrap.DecodeMetadata(metadata.Text())
		if err != nil {
			t.Fatal(err)
		}
		return shown
	}
	seat := bootstrap.Seat{Member: "m9", Life: "b1"}
	// The leader's agent of a fleet that has just switched to a slower raft timing, with this timing on its disk.
	steers := func(onDisk bootstrap.RaftTiming) func(*Agent) {
		return func(a *Agent) {
			a.board.record.RaftTiming, a.board.state.RaftTiming, a.board.state.Now, a.board.state.Etcd.Leader = onDisk, 200,
				time.Now(),
				true
			a.board.state.Disk = a.board.disk
			a.board.state.Cluster = bootstrap.Cluster{AsOf: a.board.state.Now, ID: "c",
				Members: []bootstrap.Member{{ID: "m1"}}}
		}
	}
	for name, c := range map[string]struct {
		edit func(*Agent)
		want func(bootstrap.Peer) bool
	}{
		"a voter": {func(*Agent) {}, func(c bootstrap.Peer) bool {
			return c.ID == boardID("one") && c.Life == "a1" && c.Data && c.Cluster == "c" && c.Member == "m1" &&
				c.Healthy && c.Role == "voter" && c.Seat == seat && c.Keys == bootstrap.KeysSome
		}},
		// A proposer may not see a later update of the metadata before it proposes.
		"the first, before anything was decided": {func(a *Agent) {
			a.board.state, a.board.speed = bootstrap.State{}, statedir.DiskSpeed{P99: 150, Writes: 30}
		}, func(c bootstrap.Peer) bool {
			return c.Measures.Sync == 150
		}},
		"on other hardware": {func(a *Agent) {
			a.board.hardware, a.board.disk.Hardware, a.board.state.Row = hardware.Labelled("another"),
				bootstrap.MatchOther,
				bootstrap.Clone
			a.board.state.Etcd = bootstrap.Etcd{Proc: bootstrap.ProcStopped}
		}, func(c bootstrap.Peer) bool {
			return c.ID == boardID("another") && !c.Data && c.Cluster == "" && c.Member == "" && !c.Healthy &&
				c.Role == "none" && c.Seat == bootstrap.Seat{} && c.Keys == 0
		}},
		"other hardware that has no ID": {func(a *Agent) {
			a.board.hardware, a.board.disk.Hardware = hardware.Machine{}, bootstrap.MatchOther
		}, func(c bootstrap.Peer) bool {
			return c.ID == boardID("one") && !c.Data && c.Member == ""
		}},
		"data that another board signed": {func(a *Agent) { a.board.disk.Signature = bootstrap.MatchOther },
			func(c bootstrap.Peer) bool {
				return c.ID == boardID("one") && c.Data && c.Cluster == "c" && c.Member == "" && c.Seat == seat
			}},
		"data of nobody knows whom": {func(a *Agent) { a.board.disk.Signature = bootstrap.MatchUnknown },
			func(c bootstrap.Peer) bool { return c.Data && c.Member == "" }},
		"damaged": {func(a *Agent) { a.board.disk.State = bootstrap.DiskDamaged },
			func(c bootstrap.Peer) bool { return c.Data && c.Member == "" }},
		"a learner": {func(a *Agent) { a.board.state.Etcd.Learner = true },
			func(c bootstrap.Peer) bool { return c.Role == "learner" && !c.Healthy && c.Member == "m1" }},
		"without a leader": {func(a *Agent) { a.board.state.Etcd.Quorum = bootstrap.QuorumLost },
			func(c bootstrap.Peer) bool { return c.Role == "voter" && !c.Healthy }},
		"a timing that it keeps":  {steers(200), func(c bootstrap.Peer) bool { return c.RaftTiming == 200 }},
		"one that is not on disk": {steers(0), func(c bootstrap.Peer) bool { return c.RaftTiming == 0 }},
		"a voter that is missed": {func(a *Agent) {
			steers(200)(a)
			a.board.state.Cluster.Members = append(a.board.state.Cluster.Members, bootstrap.Member{ID: "m2"})
			a.board.state.Unseen = map[string]time.Time{"m2": a.board.state.Now.Add(-3 * time.Minute)}
		}, func(c bootstrap.Peer) bool { return c.Missed == bootstrap.Missed{Member: "m2", Minutes: 3} }},
		"nobody is missed": {steers(200), func(c bootstrap.Peer) bool {
			return c.Missed == bootstrap.Missed{} && !c.Twin
		}},
		"a twin": {func(a *Agent) {
			a.board.state.Self.ID, a.board.state.Now = a.board.record.ID, time.Now()
			a.board.state.Twins = map[string]time.Time{a.board.record.ID: a.board.state.Now.Add(-time.Minute)}
		}, func(c bootstrap.Peer) bool { return c.Twin }},
		"how far its log is": {func(a *Agent) {
			a.etcd.Handle(time.Now(), supervisor.Report{Event: etcd.Event{Kind: etcd.EventPosition,
				Position: bootstrap.LogPosition{Term: 3, Index: 70}}})
		},
			func(c bootstrap.Peer) bool { return c.Log == bootstrap.LogPosition{Term: 3, Index: 70} }},
		"a log that only lies here": {func(a *Agent) { a.board.disk.Log = bootstrap.LogPosition{Term: 3, Index: 70} },
			func(c bootstrap.Peer) bool { return c.Log == bootstrap.LogPosition{} }},
		"data that differs": {func(a *Agent) { a.board.state.Etcd.Fault = bootstrap.FaultDiverged },
			func(c bootstrap.Peer) bool { return c.Differs }},
		"keys of another cluster": {func(a *Agent) { a.board.state.Cluster.ID = "other" },
			func(c bootstrap.Peer) bool { return c.Keys == 0 }},
		"no seat given": {func(a *Agent) { a.changer.seat = bootstrap.Seat{} },
			func(c bootstrap.Peer) bool { return c.Seat == bootstrap.Seat{} }},
	} {
		if got := metadataOf(c.edit); !c.want(got) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// shown decodes this board's gossip metadata as a peer would.
func (p *manualAgent) shown(t *testing.T) bootstrap.Peer {
	t.Helper()
	metadata, err := p.fleet.metadata(&p.board, p.etcd)
	if err != nil {
		t.Fatal(err)
	}
	peer, err := bootstrap.DecodeMetadata(metadata.Text())
	if err != nil {
		t.Fatal(err)
	}
	return peer
}

func TestMetadataShowsWhatTheProfileSaysOfThisBoardsVote(t *testing.T) {
	for _, c := range []struct {
		prefer, never string
		want          bootstrap.Vote
	}{
		{"other", "", bootstrap.VoteAny},
		{`"bo*"`, "", bootstrap.VoteRather},
		{boardID("one"), "", bootstrap.VoteRather},
		{`"bo*"`, "board", bootstrap.VoteNever},
	} {
		at := loopback(t, 1)[0]
		p := openManual(t, t.TempDir(), "one", at, writeProfile(t,
			profiles.NewOptions{Cluster: "lab", Boards: 3, Voters: 3},
			"mdns: true", "mdns: false", "local_endpoint: 127.0.0.1:2379", `local_endpoint: "off"`,
			"voters_prefer: []", "voters_prefer: ["+c.prefer+"]", "never_vote: []", "never_vote: ["+c.never+"]"))
		if p.pass(); p.shown(t).Vote != c.want || p.board.state.Want.Vote != c.want {
			t.Errorf("%+v: shows %v, decides by %v", c, p.shown(t).Vote, p.board.state.Want.Vote)
		}
		p.end()
	}
}
