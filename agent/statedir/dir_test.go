package statedir

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/agent/hardware"
	"muster/bootstrap"
	"muster/profiles"
)

func newDir(t *testing.T) *Dir {
	t.Helper()
	s, err := Open(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func TestSecondAgentIsRefused(t *testing.T) {
	s := newDir(t)
	if _, err := Open(s.path); !errors.Is(err, ErrInUse) || !strings.Contains(err.Error(), s.path) {
		t.Errorf("got %v, want ErrInUse naming %s", err, s.path)
	}
	s.Close()
	again, err := Open(s.path)
	if err != nil {
		t.Fatalf("after the first ended: %v", err)
	}
	again.Close()
}

func TestBoardIsBornOnce(t *testing.T) {
	s, hw := newDir(t), hardware.Labelled("one")
	first, drawn, err := s.Board(hw)
	if err != nil || first.ID != hw.BoardID() || len(first.Life) != 16 {
		t.Fatalf("got %+v, %v", first, err)
	}
	// The identity on disk stays, whatever hardware it is read on: whether it
	// matches is a fact for the decision.
	second, again, err := s.Board(hardware.Labelled("two"))
	if err != nil || second.ID != first.ID || second.Life != first.Life {
		t.Errorf("got %+v, %v; want %+v", second, err, first)
	}
	if !drawn || again {
		t.Errorf("a life drawn now: %v, one that was read: %v", drawn, again)
	}
}

func TestDamagedBoardIsAnError(t *testing.T) {
	for name, content := range map[string]string{"half": `{"id": "12`, "empty": "", "no life": `{"id":"12"}`} {
		t.Run(name, func(t *testing.T) {
			s := newDir(t)
			if err := os.WriteFile(s.Path("board.json"), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			if b, _, err := s.Board(hardware.Labelled("one")); err == nil {
				t.Errorf("a new identity was made over a damaged one: %+v", b)
			}
		})
	}
}

func TestOwnerOfTheData(t *testing.T) {
	s := newDir(t)
	b := Record{ID: "a", Life: "a1"}
	if got := s.SignatureMatch(b); got != bootstrap.MatchUnknown {
		t.Errorf("without a data directory: %v", got)
	}
	if err := s.SignData(b); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		board Record
		want  bootstrap.Match
	}{{b, bootstrap.MatchSame}, {Record{ID: "a", Life: "a2"}, bootstrap.MatchOther},
		{Record{ID: "b", Life: "a1"}, bootstrap.MatchOther}} {
		if got := s.SignatureMatch(tt.board); got != tt.want {
			t.Errorf("%+v: got %v, want %v", tt.board, got, tt.want)
		}
	}
}

// unborn makes what is left of a first start that was cut off.
func unborn(t *testing.T, s *Dir) {
	t.Helper()
	if err := s.SignData(Record{ID: "a", Life: "a1"}); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(s.Path("etcd", "member", "snap"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.Path("etcd", "member", "snap", "db.tmp"), []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestClearUnfinishedKeepsEverything(t *testing.T) {
	s := newDir(t)
	unborn(t, s)
	name, err := s.ClearUnfinished(Record{ID: "a", Life: "a1"})
	if err != nil || name != "0001-unborn-a1" {
		t.Fatal(name, err)
	}
	if _, err := os.Stat(s.Path("etcd")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory is still in the way: %v", err)
	}
	if _, err := os.Stat(s.Path("archive", name, "owner.json")); err != nil {
		t.Error(err)
	}
}

func TestClearUnfinishedIsBounded(t *testing.T) {
	s, b := newDir(t), Record{ID: "a", Life: "a1"}
	for range maxUnfinished {
		unborn(t, s)
		if _, err := s.ClearUnfinished(b); err != nil {
			t.Fatal(err)
		}
	}
	unborn(t, s)
	if name, err := s.ClearUnfinished(b); err == nil {
		t.Errorf("a sixth one was archived as %s", name)
	}
	if _, err := os.Stat(s.Path("etcd", "owner.json")); err != nil {
		t.Errorf("what was not archived is gone: %v", err)
	}
}

// A few interrupted starts in each year of a board's life must not add up.
func TestASuccessfulStartResetsTheUnfinishedOnes(t *testing.T) {
	s, b := newDir(t), Record{ID: "a", Life: "a1"}
	for range 10 {
		for range maxUnfinished {
			unborn(t, s)
			if _, err := s.ClearUnfinished(b); err != nil {
				t.Fatal(err)
			}
		}
		unborn(t, s)
		name, err := s.Archive().NextName(string(bootstrap.Removed), b.Life)
		if err = errors.Join(err, s.Archive().Add(Entry{Name: name})); err != nil {
			t.Fatal(err)
		}
	}
}

// Boards of one image that began without a network interface have one ID, made of the
// machine-id. The card's comes in its place, unless something rests on the first.
func TestBoardTakesTheIDOfALateNetworkInterface(t *testing.T) {
	id, card := hardware.Fingerprint{Kind: hardware.KindMachineID, Value: "1"},
		hardware.Fingerprint{Kind: hardware.KindMAC, Value: "2"}
	without, with := hardware.Machine{Fingerprints: []hardware.Fingerprint{id}},
		hardware.Machine{Fingerprints: []hardware.Fingerprint{card, id}}
	elsewhere := hardware.Machine{Fingerprints: []hardware.Fingerprint{card, {Kind: hardware.KindMachineID,
		Value: "3"}}}
	for name, c := range map[string]struct {
		edit func(*Record)
		now  hardware.Machine
		want string
	}{
		"the card came":   {func(*Record) {}, with, with.BoardID()},
		"it did not yet":  {func(*Record) {}, without, without.BoardID()},
		"another machine": {func(*Record) {}, elsewhere, without.BoardID()},
		"it has promised": {func(b *Record) { b.Fleet = &profiles.Fleet{Cluster: "lab"} }, with,
			without.BoardID()},
		"a member was started": {func(b *Record) { b.Born = true }, with, without.BoardID()},
		"something is begun":   {func(b *Record) { b.Intent.Do = bootstrap.IntentJoin }, with, without.BoardID()},
		"data is archived":     {func(b *Record) { b.Archiving = &Archiving{} }, with, without.BoardID()},
		"another card came more": {func(b *Record) {
			b.Fingerprints = []hardware.Fingerprint{{Kind: hardware.KindMAC, Value: "4"}, id}
		}, with, without.BoardID()},
	} {
		b := Record{ID: without.BoardID(), Fingerprints: without.Fingerprints, Life: "a1"}
		c.edit(&b)
		if got := b.On(c.now); got.ID != c.want || got.Life != "a1" {
			t.Errorf("%s: %+v, want ID %s", name, got, c.want)
		}
	}
}

func TestBoardLearnsFingerprintsOfItsOwnHardware(t *testing.T) {
	s := newDir(t)
	id := hardware.Fingerprint{Kind: hardware.KindMachineID, Value: "1"}
	card := hardware.Fingerprint{Kind: hardware.KindMAC, Value: "2"}
	if _, _, err := s.Board(hardware.Machine{Fingerprints: []hardware.Fingerprint{id}}); err != nil {
		t.Fatal(err)
	}
	b, _, err := s.Board(hardware.Machine{Fingerprints: []hardware.Fingerprint{card, id}})
	if err != nil || !slices.Contains(b.Fingerprints, card) {
		t.Errorf("got %v, %v; want the network interface too", b.Fingerprints, err)
	}
	if err := s.write("board.json", b); err != nil {
		t.Fatal(err)
	}
	other := hardware.Fingerprint{Kind: hardware.KindMAC, Value: "3"}
	b, _, err = s.Board(hardware.Machine{Fingerprints: []hardware.Fingerprint{other, id}})
	if err != nil || slices.Contains(b.Fingerprints, other) {
		t.Errorf("a clone taught its own fingerprint to the identity it was copied from: %v, %v", b.Fingerprints, err)
	}
}
