package agent

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/internal/api"
	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

func trait(kind, value string, weight hardware.Weight) hardware.Fingerprint {
	return hardware.Fingerprint{Kind: kind, Value: value, Weight: weight}
}

// TestClaimKeepsEverythingButTheHardware claims a card that was moved here. Killed before any of its writes, the board
// holds as before, and the command can be given again.
func TestClaimKeepsEverythingButTheHardware(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	l := losses()["copied"]
	for _, cut := range []string{"", "etcd/owner.json", "board.json"} {
		dir := t.TempDir()
		dirWithData(t, dir, profile, l)
		p := openManual(t, dir, l.identity, at, profile)
		p.pass()
		before := onDisk(t, p.board.dir)
		if p.board.state.Disk.Hardware != bootstrap.MatchOther {
			t.Fatalf("hardware %v", p.board.state.Disk.Hardware)
		}
		claim := bootstrap.Action{Do: bootstrap.Claim, Row: bootstrap.Clone, Why: "claimed"}
		if cut != "" {
			undo := block(t, p.board.dir, cut)
			if p.act(p.ctx, claim); p.reports.failure == "" || p.board.disk.Hardware != bootstrap.MatchOther {
				t.Fatalf("cut at %s: %q, hardware %v", cut, p.reports.failure, p.board.disk.Hardware)
			}
			undo()
			p.end()
			p = openManual(t, dir, l.identity, at, profile)
			if act := p.pass(); act.Row != bootstrap.Clone || !slices.Equal(onDisk(t, p.board.dir).Fingerprints,
				before.Fingerprints) {
				t.Fatalf("cut at %s: %s, %+v", cut, act.Row, onDisk(t, p.board.dir))
			}
		}
		p.act(p.ctx, claim)
		p.end()
		p = openManual(t, dir, l.identity, at, profile)
		act, after := p.pass(), onDisk(t, p.board.dir)
		if act.Row == bootstrap.Clone || p.board.disk.Hardware != bootstrap.MatchSame ||
			p.board.disk.Signature != bootstrap.MatchSame {
			t.Errorf("cut at %q: %s, hardware %v, signature %v", cut, act.Row, p.board.disk.Hardware,
				p.board.disk.Signature)
		}
		if after.ID != before.ID || after.Life != before.Life || !after.Born || !slices.Equal(after.Fingerprints,
			hardware.Labelled(l.identity).Fingerprints) {
			t.Errorf("cut at %q: %+v, was %+v", cut, after, before)
		}
		if !wholefile.Exists(p.board.dir.Path("etcd", "member", "wal", "0.wal")) ||
			wholefile.Exists(p.board.dir.Path("archive")) {
			t.Errorf("cut at %q: the data is not where it was", cut)
		}
	}
}

// TestClaimSignsDataWithoutASignature brings back the file that says whose the data is.
func TestClaimSignsDataWithoutASignature(t *testing.T) {
	at := loopback(t, 1)[0]
	profile, dir := loopbackProfile(t, 3, 3, at), t.TempDir()
	dirWithData(t, dir, profile, losses()["removed"])
	p := openManual(t, dir, "one", at, profile)
	if err := os.Remove(p.board.dir.Path("etcd", "owner.json")); err != nil {
		t.Fatal(err)
	}
	p.board.inspect()
	if p.board.disk.Signature != bootstrap.MatchUnknown {
		t.Fatalf("signature %v", p.board.disk.Signature)
	}
	p.pass()
	p.act(p.ctx, bootstrap.Action{Do: bootstrap.Claim, Row: bootstrap.Clone, Why: "claimed"})
	if p.reports.failure != "" || p.board.disk.Signature != bootstrap.MatchSame {
		t.Errorf("signature %v, %q", p.board.disk.Signature, p.reports.failure)
	}
}

// TestNewAddressAtEachBootIsTheSameBoard boots a board with a different MAC address each time. It has only weak
// fingerprints, and a state file from a version without weights.
func TestNewAddressAtEachBootIsTheSameBoard(t *testing.T) {
	s := newDir(t)
	id := trait(hardware.KindMachineID, "1", hardware.Weak)
	first := statedir.Record{ID: "a", Fingerprints: []hardware.Fingerprint{trait(hardware.KindMAC, "0", ""),
		trait(hardware.KindMachineID, "1", "")}, Life: "a1", Born: true}
	if err := write(s, "board.json", first); err != nil {
		t.Fatal(err)
	}
	for _, drawn := range []string{"2", "3", "4"} {
		hw := hardware.Machine{Fingerprints: []hardware.Fingerprint{trait(hardware.KindMAC, drawn, hardware.Weak),
			id}}
		b, _, err := s.Board(hw)
		if err != nil {
			t.Fatal(err)
		}
		a := &Agent{board: board{dir: s, hardware: hw, record: b, log: zerolog.Nop()}}
		a.board.disk.Hardware = hw.Matches(b.Fingerprints)
		if a.board.disk.Hardware != bootstrap.MatchLikely {
			t.Fatalf("address %s: %v", drawn, a.board.disk.Hardware)
		}
		if err := a.board.updateFingerprints(); err != nil || a.board.disk.Hardware != bootstrap.MatchLikely ||
			a.board.gossipID() != "a" {
			t.Errorf("before others were looked for: %v, %v, it gossips as %s", err, a.board.disk.Hardware,
				a.board.gossipID())
		}
		if a.board.state.Disk.Hardware = bootstrap.MatchOther; a.board.gossipID() != hw.BoardID() ||
			a.board.updateFingerprints() != nil ||
			!slices.Equal(onDisk(t, s).Fingerprints, first.Fingerprints) {
			t.Errorf("another board has its ID: it gossips as %s, and keeps %+v", a.board.gossipID(), onDisk(t, s))
		}
		a.board.state.Disk.Hardware = bootstrap.MatchSame
		if err := a.board.updateFingerprints(); err != nil || a.board.disk.Hardware != bootstrap.MatchSame ||
			!slices.Equal(onDisk(t, s).Fingerprints, hw.Fingerprints) {
			t.Errorf("recognised: %v, %v, %+v", err, a.board.disk.Hardware, onDisk(t, s))
		}
		first = onDisk(t, s)
	}
}

// TestClaimWaitsUntilOthersWereLookedFor sends the request to an agent that has just started: silence is no proof yet.
func TestClaimWaitsUntilOthersWereLookedFor(t *testing.T) {
	now := time.Now()
	a := &Agent{server: api.NewServer(&peer.Router{}), board: board{log: zerolog.Nop()}, fleet: idleFleet(t)}
	a.board.state.Disk = bootstrap.Disk{State: bootstrap.DiskMember, Hardware: bootstrap.MatchOther,
		Signature: bootstrap.MatchSame, Member: "m"}
	a.board.state.Self, a.board.state.Now, a.board.state.Here = bootstrap.Self{ID: "a",
		PeerURL: "https://10.0.0.1:2380"},
		now, now
	o := api.Request{Kind: bootstrap.RequestClaim, Answer: make(chan problem.Problem, 1)}
	a.handleRequest(o)
	for _, o := range a.requests.waiting() {
		a.handleRequest(o)
	}
	if len(o.Answer) != 0 || a.requests.Request != "" {
		t.Fatalf("judged at once: request %q", a.requests.Request)
	}
	a.board.state.Now = now.Add(time.Minute)
	a.board.state.Peers = []bootstrap.Peer{{ID: "a", Name: "old", Alive: true}}
	for _, o := range a.requests.waiting() {
		a.handleRequest(o)
	}
	if why := (<-o.Answer).Text(); why == "" || a.requests.Request != "" {
		t.Errorf("its ID lives, and the request was taken")
	}
	a.board.state.Peers = nil
	a.handleRequest(o)
	if why := (<-o.Answer).Text(); why != "" || a.requests.Request != bootstrap.RequestClaim || len(a.requests.early) != 0 {
		t.Errorf("refused: %s", why)
	}
}

// Gossip started under the card's identity, because nothing revealed the copy until the network interface appeared.
func TestCopyThatIsRecognisedLateSpeaksForItself(t *testing.T) {
	at := loopback(t, 1)[0]
	profile, dir := loopbackProfile(t, 3, 3, at), t.TempDir()
	dirWithData(t, dir, profile, losses()["copied"])
	p := openManual(t, dir, "another", at, profile)
	p.board.record.Fingerprints = nil // so there is nothing to compare yet
	p.board.inspect()
	if act := p.pass(); p.board.disk.Hardware != bootstrap.MatchUnknown || act.Do != bootstrap.Wait {
		t.Fatalf("%v, %s", p.board.disk.Hardware, act.Do)
	}
	p.board.record.Fingerprints = hardware.Labelled("one").Fingerprints
	for range 3 {
		p.pass()
	}
	if p.board.disk.Hardware != bootstrap.MatchOther || p.board.state.Row != bootstrap.Clone {
		t.Fatalf("%v, %s", p.board.disk.Hardware, p.board.state.Row)
	}
	if n := strings.Count(p.said.String(), "could not publish this board's state"); n > 0 {
		t.Errorf("%d metadata updates were refused: it still gossips in the other board's name", n)
	}
}
