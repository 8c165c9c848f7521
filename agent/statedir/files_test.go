package statedir

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"muster/agent/hardware"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/internal/wholefile"
	"muster/profiles"
)

// stateFiles are all files on which decisions rest, as the store writes them, with a place to read each into.
func stateFiles() map[string]struct{ holds, into any } {
	plan := founding.Plan{Cluster: "lab", Generation: 1, Token: "0f0e", Founders: []founding.Founder{
		{Board: "aaaaaaaaaaaaaaaa", Life: "a1", Name: "pi", PeerURL: "https://10.0.0.1:2380"}},
		Ballot: founding.Ballot{Counter: 3, Board: "b", Life: "b1"}}
	return map[string]struct{ holds, into any }{
		"board.json": {Record{ID: "aaaaaaaaaaaaaaaa",
			Fingerprints: hardware.Labelled("one").Fingerprints, Fleet: &profiles.Fleet{Cluster: "lab"},
			Life: "a1", Seq: 7,
			Born: true, Intent: bootstrap.Intent{Do: bootstrap.IntentFound,
				Plan: "77"}, Yielded: []string{"feed"}}, &Record{}},
		"founding.json": {Founding{1, founding.Record{Promised: founding.Ballot{Counter: 5, Board: "b",
			Life: "b1"},
			Accepted: &founding.Accepted{Ballot: founding.Ballot{Counter: 4, Board: "c", Life: "c1"}, Plan: plan},
			Chosen:   &plan}}, &Founding{}},
		"owners.json": {memberHostsFile{[]bootstrap.MemberHost{{Member: "77", Board: "b", Life: "b1",
			Log: bootstrap.LogPosition{Term: 3, Index: 900}}}}, &memberHostsFile{}},
		"members.json": {bootstrap.Roster{Cluster: "feed", Members: []bootstrap.RosterMember{{ID: "77", Name: "pi",
			Learner: true}}}, &bootstrap.Roster{}},
		"etcd/owner.json": {signature{Board: "aaaaaaaaaaaaaaaa", Life: "a1"}, &signature{}},
		"epoch.json": {Secrets{Epoch: bootstrap.Epoch{Secret: "0123abcd", Phase: bootstrap.PhaseHears,
			Next: "00000001feedbeef"}, Replaced: []Replaced{{Secret: "feed0123", RotationID: "000000010123abcd",
			Next: []byte("sealed")}}}, &Secrets{}},
		"keys.json": {Keys{Board: "aaaaaaaaaaaaaaaa", Seed: []byte("seed"), Met: map[string]Met{
			"bbbbbbbbbbbbbbbb": {Life: "b1", Key: []byte("key")}}}, &Keys{}},
		"disk.json": {DiskSpeed{P50: 1.5, P99: 20, Writes: 30}, &DiskSpeed{}},
	}
}

// TestNoFlippedBitIsBelieved flips every bit of every state file, one at a time: what is read then is what was written,
// or nothing.
func TestNoFlippedBitIsBelieved(t *testing.T) {
	for name, f := range stateFiles() {
		t.Run(name, func(t *testing.T) {
			s := newDir(t)
			if err := errors.Join(os.MkdirAll(s.Path("etcd"), 0o700), s.write(name, f.holds)); err != nil {
				t.Fatal(err)
			}
			text, err := os.ReadFile(s.Path(name))
			if err != nil {
				t.Fatal(err)
			}
			read := func(text []byte) (any, error) {
				into := reflect.New(reflect.TypeOf(f.into).Elem())
				err := wholefile.Unseal(text, into.Interface())
				return into.Elem().Interface(), err
			}
			if got, err := read(text); err != nil || !reflect.DeepEqual(got, f.holds) {
				t.Fatalf("read %+v, %v, want %+v", got, err, f.holds)
			}
			noticed := 0
			for bit := range len(text) * 8 {
				text[bit/8] ^= 1 << (bit % 8)
				got, err := read(text)
				switch {
				case errors.Is(err, wholefile.ErrDamaged):
					noticed++
				case err != nil || !reflect.DeepEqual(got, f.holds):
					t.Fatalf("bit %d of\n%s\nis believed: %+v, %v", bit, text, got, err)
				}
				text[bit/8] ^= 1 << (bit % 8)
			}
			if noticed < len(text)*6 {
				t.Errorf("only %d of %d flipped bits were noticed", noticed, len(text)*8)
			}
		})
	}
}

// TestFilesWithoutChecksumAreTakenOnce reads what versions before checksums wrote; the next write seals it.
func TestFilesWithoutChecksumAreTakenOnce(t *testing.T) {
	s := newDir(t)
	put(t, s.Path("board.json"), `{"id": "aaaaaaaaaaaaaaaa", "life": "a1", "seq": 7}`)
	put(t, s.Path("owners.json"), `[{"Member": "77", "Board": "b"}]`)
	var b Record
	var o memberHostsFile
	if err := errors.Join(s.read("board.json", &b), s.read("owners.json", &o)); err != nil || b.Seq != 7 ||
		len(o.MemberHosts) != 1 || o.MemberHosts[0].Board != "b" {
		t.Fatalf("%+v, %+v, %v", b, o, err)
	}
	if err := s.write("board.json", b); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(s.Path("board.json"))
	if err != nil || !strings.HasPrefix(string(text), "{\n  \"sum\": \"") {
		t.Errorf("%v: %s", err, text)
	}
	put(t, s.Path("board.json"), strings.Replace(string(text), `"seq": 7`, `"seq": 8`, 1))
	if err := s.read("board.json", &b); !errors.Is(err, wholefile.ErrDamaged) || !strings.Contains(fmt.Sprint(err),
		"board.json") {
		t.Errorf("a changed number is believed: %v", err)
	}
}
