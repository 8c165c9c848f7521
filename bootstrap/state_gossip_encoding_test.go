package bootstrap

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// room is what gossip has for a board's metadata, in bytes.
const room = 512

func fullMetadata() Peer {
	return Peer{
		ID: "0000000000000001", Life: "0000000000000002", Name: "raspberrypi", Seq: 1 << 60, Answers: true,
		Role: "learner", State: "found/plan-knows-me-not", Cluster: "0000000000000003", Member: "0000000000000004",
		Data: true, Plan: strings.Repeat("f", 32),
		PeerURL:   "https://[2001:db8:1234:5678:9abc:def0:1234:5678]:2380",
		ClientURL: "https://[2001:db8:1234:5678:9abc:def0:1234:5678]:2379",
		Healthy:   true, Seat: Seat{Member: "0000000000000005", Life: "0000000000000006"}, Keys: KeysSome,
		JoinOnly: true, Boards: 13, Voters: 7, Version: "1.12.3-rc.1+0123456789ab", Restarts: true,
		Measures: Measures{Sync: 9999, Trip: 1000}, Failing: true, RaftTiming: 5000,
	}
}

// TestMetadataOfTheVersionBefore: both ways, to the letter.
func TestMetadataOfTheVersionBefore(t *testing.T) {
	for text, want := range map[string]Peer{
		`{"b":"00000000000000a1","l":"00000000000000b2","n":"pi-01","q":7,"r":"voter","s":"restart","c":"c1",` +
			`"m":"a2","d":true,"p":"5e","u":"https://10.0.0.1:2380","k":"https://10.0.0.1:2379","h":true,` +
			`"t":{"m":"a9","l":"b9"},"e":2,"B":5,"V":3,"N":true,"o":"a3","R":true,"f":8,"i":10,"a":200,` +
			`"w":{"t":3,"i":70},"z":1,"y":"a4","x":true,"j":true,"g":{"m":"a5","n":6,"s":true},"2":true,"3":600,` +
			`"4":150,"7":"a6","5":true,"6":99,"9":2,"!":"aZ","0":12,"8":"5ec","+":1,"*":"0a","1":true,"v":"1.2.3"}`: {
			ID: "00000000000000a1", Life: "00000000000000b2", Name: "pi-01", Seq: 7, Answers: true, Version: "1.2.3",
			Role: "voter", State: "restart", Cluster: "c1", Member: "a2", Data: true, Plan: "5e",
			PeerURL: "https://10.0.0.1:2380", ClientURL: "https://10.0.0.1:2379", Healthy: true,
			Seat: Seat{Member: "a9", Life: "b9"}, Keys: KeysSome, Boards: 5, Voters: 3, JoinOnly: true, Mislists: "a3",
			Restarts: true, Measures: Measures{Sync: 8, Trip: 10, Used: 12}, RaftTiming: 200,
			Log:    LogPosition{Term: 3, Index: 70},
			Alarms: 1, AlarmOf: "a4", ShutOut: true, Differs: true,
			Missed: Missed{Member: "a5", Minutes: 6, Silent: true}, Twin: true,
			ReplaceAfter: 10 * time.Minute, Heartbeat: 150 * time.Millisecond, Was: "a6", Snapshot: 99,
			Vote: 2, Preferences: "aZ", Epoch: Epoch{Secret: "5ec", Phase: 1, Next: "0a"}, Unsettled: true},
		`{"b":"00000000000000a1"}`:        {ID: "00000000000000a1"},
		`{"b":"00000000000000a1","3":-1}`: {ID: "00000000000000a1", ReplaceAfter: -time.Second},
	} {
		got, err := DecodeMetadata([]byte(text))
		if err != nil || got != want {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
		back, err := EncodeMetadata(want, room)
		var before, now map[string]any
		if err != nil || json.Unmarshal([]byte(text), &before) != nil || json.Unmarshal(back, &now) != nil ||
			!reflect.DeepEqual(now, before) {
			t.Errorf("%s, want %s, %v", back, text, err)
		}
	}
}

// TestPeriodsAreComparedAsTheyTravel: a profile may ask for parts of a second, and all boards count whole ones.
func TestPeriodsAreComparedAsTheyTravel(t *testing.T) {
	for asked, want := range map[time.Duration]time.Duration{10500 * time.Millisecond: 10 * time.Second,
		time.Millisecond: time.Second, -1: -time.Second, 0: 0} {
		text, err := EncodeMetadata(Peer{ID: "00000000000000a1", ReplaceAfter: asked}, room)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := DecodeMetadata(text); err != nil || got.ReplaceAfter != want {
			t.Errorf("%v became %v, want %v (%v)", asked, got.ReplaceAfter, want, err)
		}
	}
}

// TestEveryFactHasItsKey: a fact that two keys share, or that has none, would be lost or mixed up on its way.
func TestEveryFactHasItsKey(t *testing.T) {
	notWorn := []string{"Address", "GossipPort", "Alive", "Since", "Doubled", "Left", "Board", "Finish"}
	seen := map[string]string{}
	var visit func(of reflect.Type)
	visit = func(of reflect.Type) {
		for f := range of.Fields() {
			key, _, _ := strings.Cut(f.Tag.Get("gossip"), ",")
			switch {
			case key != "" && seen[key] != "":
				t.Errorf("%s and %s have one key, %q", f.Name, seen[key], key)
			case key != "":
				seen[key] = f.Name
			case f.Type.Kind() == reflect.Struct && f.Type != reflect.TypeFor[time.Time]():
				visit(f.Type)
			case !slices.Contains(notWorn, f.Name):
				t.Errorf("%s is not in the metadata", f.Name)
			}
		}
	}
	visit(reflect.TypeFor[Peer]())
}

func TestLongNamesAreCut(t *testing.T) {
	for name, long := range map[string]string{
		"ASCII":   strings.Repeat("n", 300),
		"runes":   strings.Repeat("é", 200),
		"escaped": strings.Repeat("<", 300), // six bytes each in JSON
	} {
		p := fullMetadata()
		p.Name, p.State, p.Version = long, Row(long[:100]), long[:100]
		if name == "escaped" {
			p.State, p.Version = "restart", "1"
		}
		b, err := EncodeMetadata(p, room)
		if err != nil || len(b) > room {
			t.Fatalf("%s: %d bytes, %v", name, len(b), err)
		}
		got, err := DecodeMetadata(b)
		if err != nil || !strings.HasPrefix(long, got.Name) || len(got.Name) > 63 || got.PeerURL != p.PeerURL {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

// TestFullMetadataDropsWhatOnlyPeopleRead: all that others decide by has room, whatever else the metadata says, but for
// what can come later.
func TestFullMetadataDropsWhatOnlyPeopleRead(t *testing.T) {
	p := fullMetadata()
	p.Log, p.Missed, p.Twin = LogPosition{1 << 30, 1 << 40}, Missed{"0000000000000007", 999, true}, true
	p.ReplaceAfter, p.Heartbeat = 10*time.Hour, 200*time.Millisecond
	p.Alarms, p.ShutOut, p.Mislists = 3, true, "0000000000000008"
	b, err := EncodeMetadata(p, room)
	if err != nil || len(b) > room {
		t.Fatalf("%d bytes, %v", len(b), err)
	}
	got, err := DecodeMetadata(b)
	p.Name, p.Version, p.State, p.Missed, p.Mislists = got.Name, got.Version, got.State, got.Missed, got.Mislists
	p.Measures.Sync, p.Failing = got.Measures.Sync, got.Failing
	if err != nil || got != p {
		t.Errorf("%+v, %v", got, err)
	}
	member := fullMetadata()
	member.State, member.Role, member.JoinOnly, member.Seat = "restart", "voter", false, Seat{}
	member.Log, member.Missed = LogPosition{1 << 30, 1 << 40}, Missed{"0000000000000007", 999, true}
	member.ReplaceAfter, member.Vote, member.Preferences = 10*time.Hour, VoteRather, "aZ-_"
	if b, err = EncodeMetadata(member, room); err != nil {
		t.Fatal(err)
	}
	got, err = DecodeMetadata(b)
	if err != nil || got.Missed != member.Missed || got.Preferences != member.Preferences || got.State != "restart" {
		t.Errorf("a member at work: %+v, %v", got, err)
	}
}

// Other boards hold back while one recovers the cluster, and do not count on one whose disk hangs. They would take a
// missing state for an ordinary one.
func TestFullMetadataKeepsAStateThatOthersActOn(t *testing.T) {
	p := fullMetadata()
	p.Role, p.JoinOnly = "voter", false
	p.Log, p.Snapshot, p.MemoryMiB = LogPosition{12, 1234567}, 123456, 3800
	p.ReplaceAfter, p.Unreached, p.Rollout = 10*time.Minute, "abcd ef01", strings.Repeat("a", 20)
	for _, state := range []Row{Recover, Leave, LostQuorum, Damaged, DiskHangs, DiskFull, DiskReadOnly, Clone, StaleData} {
		p.State = state
		b, err := EncodeMetadata(p, room)
		if err != nil {
			t.Fatal(err)
		}
		got, err := DecodeMetadata(b)
		if got.Snapshot != 0 {
			t.Fatalf("the metadata is not full: %s", b)
		}
		if err != nil || got.State != state {
			t.Errorf("the state %q became %q (%v)", state, got.State, err)
		}
	}
}

func TestNameplateDisplacesNothing(t *testing.T) {
	through := func(p Peer, most int) Peer {
		b, err := EncodeMetadata(p, most)
		if err == nil {
			p, err = DecodeMetadata(b)
		}
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	p := fullMetadata()
	p.Nameplate = Nameplate{"Raspberry Pi 4 Model B", "dc:a6:32:01:02:03"}
	for most := room - 50; most < room+100; most++ {
		got := through(p, most)
		if got.Nameplate = (Nameplate{}); got != through(fullMetadata(), most) {
			t.Fatalf("in %d bytes: %+v", most, got)
		}
	}
	if got := through(p, room+100); got != p {
		t.Errorf("with room to spare: %+v", got)
	}
}

func TestDiagnosesCostNoBoardItsMetadata(t *testing.T) {
	p := fullMetadata()
	p.Downgrading, p.Shortage, p.Unwritable = true, "inodes", true
	for most := range room {
		_, without := EncodeMetadata(fullMetadata(), most)
		if _, err := EncodeMetadata(p, most); err != nil && without == nil {
			t.Fatal(err)
		}
	}
}

func TestMetadataThatIsTooLong(t *testing.T) {
	p := fullMetadata()
	p.PeerURL = strings.Repeat("x", 500)
	if _, err := EncodeMetadata(p, room); err == nil || !strings.Contains(err.Error(), "exceeds the limit of 512") {
		t.Errorf("got %v", err)
	}
}

func TestDecodeMetadataRefuses(t *testing.T) {
	for name, in := range map[string]string{
		"nothing": "", "junk": "junk", "wrong type": `{"d":"x"}`, "wrong type within": `{"w":{"t":"x"}}`,
		"no group": `{"t":1}`,
	} {
		if p, err := DecodeMetadata([]byte(in)); err == nil {
			t.Errorf("%s: %+v", name, p)
		}
	}
	if p, err := DecodeMetadata([]byte(`{"later":[1],"e":9}`)); err != nil || p.Keys != KeysUnknown {
		t.Errorf("a newer version's metadata: %+v, %v", p, err)
	}
}

// TestMetadataCannotDriveATerminal: whoever holds the secret may show anything.
func TestMetadataCannotDriveATerminal(t *testing.T) {
	p, err := DecodeMetadata([]byte(`{"n":"pi\u001b[2J","s":"\u0007lost","v":"1\n2","t":{"m":"\u001b1"},` +
		`"u":"https://10.0.0.1\u001b"}`))
	if err != nil || p.Name != "pi[2J" || p.State != "lost" || p.Version != "12" || p.PeerURL != "https://10.0.0.1" ||
		p.Seat.Member != "1" {
		t.Errorf("%+v, %v", p, err)
	}
}

func FuzzDecodeMetadata(f *testing.F) {
	b, err := EncodeMetadata(fullMetadata(), room)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b)
	f.Add([]byte(`{"b":"0000000000000001","q":18446744073709551615,"B":-1,"3":-9,"t":null}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := DecodeMetadata(b)
		if err != nil {
			return
		}
		again, err := EncodeMetadata(p, room)
		if err != nil {
			return // JSON escapes may make it longer than it came
		}
		back, err := DecodeMetadata(again)
		if err != nil || back.ID != p.ID || back.Seq != p.Seq || back.PeerURL != p.PeerURL {
			t.Fatalf("%+v became %+v, %v", p, back, err)
		}
	})
}
