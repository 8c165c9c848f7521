package rotation

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/profiles"
)

func keysOf(t *testing.T, board string) statedir.Keys {
	t.Helper()
	k, err := keyDir(t).Keys(board)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// Anyone with the fleet's secret can send messages in any board's name. That must not get an expelled board the next
// secret.
func TestNobodyAsksInAnotherName(t *testing.T) {
	k := &keyring{}
	theirs, thief := keysOf(t, "b"), keysOf(t, "b")
	m := secretMessage{Secret: secretAsk, RotationID: "00000001aaaaaaaa", Key: []byte("for the answer")}
	other := m
	other.Key = []byte("the thief's")
	asked := func(m secretMessage) string { return m.question("lab", "b") }
	for _, step := range []struct {
		name         string
		signature    []byte
		want         bool
		impersonated []string
	}{
		{"the board", theirs.Sign(asked(m)), true, nil},
		{"a thief with a key of his own", thief.Sign(asked(m)), false, []string{"b"}},
		{"the board's word for another question", theirs.Sign(asked(other)), false, []string{"b"}},
		{"nothing is signed", nil, false, []string{"b"}},
		{"the board again", theirs.Sign(asked(m)), true, nil},
	} {
		if got := k.verify(zerolog.Nop(), "b", theirs.Public(), asked(m), step.signature); got != step.want ||
			!slices.Equal(k.impersonated, step.impersonated) {
			t.Errorf("%s: taken: %v, impersonated: %q", step.name, got, k.impersonated)
		}
	}
	if k.verify(zerolog.Nop(), "c", nil, asked(m), theirs.Sign(asked(m))) {
		t.Error("a board whose key nobody knows gets the secret")
	}
}

// A board's first key stays on record for its whole life. A new life may bring a new key, and the change is recorded.
func TestKeysStayForALife(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	b := Board{ID: "a", State: &bootstrap.State{}}
	r := &Rotator{secrets: secrets{installed: &profiles.Profile{Cluster: "lab"}}, keys: keyring{Keys: keysOf(t, "a")}}
	first, emptied, thief := keysOf(t, "b"), keysOf(t, "b"), keysOf(t, "b")
	message := func(k statedir.Keys, life string) keyMessage {
		return keyMessage{Meet: keyAnswer, Key: k.Public(), Signature: k.Sign(keyText("lab", "b", life))}
	}
	for _, step := range []struct {
		name    string
		peer    bootstrap.Peer
		message keyMessage
		want    statedir.Keys
		changed bool
	}{
		{"first met", bootstrap.Peer{Life: "b1", Alive: true}, message(first, "b1"), first, false},
		{"somebody else in the same life", bootstrap.Peer{Life: "b1", Alive: true}, message(thief, "b1"), first, false},
		{"in another life", bootstrap.Peer{Life: "b2", Alive: true}, message(first, "b2"), first, false},
		{"a former word", bootstrap.Peer{Life: "b3", Alive: true}, message(thief, "b1"), first, false},
		{"beside the board itself", bootstrap.Peer{Life: "b3", Alive: true, Doubled: true},
			message(thief, "b3"), first, false},
		{"while it is off", bootstrap.Peer{Life: "b3"}, message(thief, "b3"), first, false},
		{"with an emptied disk", bootstrap.Peer{Life: "b3", Alive: true}, message(emptied, "b3"), emptied, true},
		{"and later", bootstrap.Peer{Life: "b4", Alive: true}, message(emptied, "b4"), emptied, true},
	} {
		step.peer.ID = "b"
		b.State.Now, b.State.Peers = now, []bootstrap.Peer{step.peer}
		r.receiveKey(b, "b", step.message)
		got := r.keys.Met["b"]
		if !slices.Equal(got.Key, step.want.Public()) || got.Changed.IsZero() == step.changed {
			t.Errorf("%s: another key is kept, or it changed: %v", step.name, got.Changed)
		}
	}
}

// A board without a known key could be impersonated.
func TestExpelNeedsAllKeys(t *testing.T) {
	b, k := Board{ID: "a", State: &bootstrap.State{}}, keyring{Keys: keysOf(t, "a")}
	b.State.Peers = []bootstrap.Peer{{ID: "b", Name: "pi-2"}, {ID: "c", Name: "pi-3"}}
	k.Keys = k.Meet("b", "b1", []byte("key"), time.Time{}, nil)
	if only, why := k.keysOf(b, []string{"a", "b"}); why.ID != "" || len(only) != 2 {
		t.Errorf("%v, refused: %+v", only, why)
	}
	if _, why := k.keysOf(b, []string{"a", "b", "c"}); why.ID == "" {
		t.Error("the request is taken, and pi-3 has shown no key")
	}
}

// Otherwise the copy could impersonate the original.
func TestACopiedCardDrawsItsOwnKey(t *testing.T) {
	dir := keyDir(t)
	first, err := dir.Keys("a")
	if err != nil {
		t.Fatal(err)
	}
	if again, err := dir.Keys("a"); err != nil || !slices.Equal(again.Seed, first.Seed) {
		t.Errorf("another key after a restart: %v", err)
	}
	if copied, err := dir.Keys("b"); err != nil || slices.Equal(copied.Seed, first.Seed) {
		t.Errorf("the copy has the key of the original: %v", err)
	}
}

func TestLargeFleetsSpreadTheirQuestionsForKeys(t *testing.T) {
	for others, c := range map[int]struct{ atOnce, within int }{9: {9, 0}, 49: {0, 40}, 199: {0, 40}} {
		k, begun := keyring{askAt: map[string]time.Time{}}, time.Now()
		asked := func(seconds int) (n int) {
			for i := range others {
				if k.due(strconv.Itoa(i), begun.Add(time.Duration(seconds)*time.Second), others) {
					n++
				}
			}
			return n
		}
		if first, rest := asked(0), asked(c.within); first != c.atOnce || first+rest != others {
			t.Errorf("of %d boards %d are asked at once, and %d more within %d s", others, first, rest, c.within)
		}
		if early, due := asked(c.within+9), asked(c.within+10); early != 0 || due != others {
			t.Errorf("of %d boards %d are asked again after 9 s, and %d after 10 s", others, early, due)
		}
	}
}

// Expulsions need the keys, so a fleet that never settles must exchange them too.
func TestALargeFleetPutsOffItsKeyExchangeForMinutesOnly(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		boards int
		up     time.Duration
		want   bool
	}{{bootstrap.LargeFleet, 0, false}, {bootstrap.LargeFleet + 1, time.Minute, true}, {bootstrap.LargeFleet + 1, time.Hour, false}} {
		s := bootstrap.State{Here: now.Add(-c.up), Settled: now}
		s.Now, s.Want.Boards, s.Backlog = now, c.boards, true
		if got := largeFleetSettles(s); got != c.want {
			t.Errorf("one of %d boards, up for %v, waits: %v", c.boards, c.up, got)
		}
	}
}

func keyDir(t *testing.T) *statedir.Dir {
	t.Helper()
	d, err := statedir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}
