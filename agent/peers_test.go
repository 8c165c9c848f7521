package agent

import (
	"errors"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/discovery"
	"muster/profiles"
)

// TestMetadataThatCannotBeShown: the error is logged once and blocks nothing.
func TestMetadataThatCannotBeShown(t *testing.T) {
	said := &lines{}
	x := peers{log: zerolog.New(said)}
	for range 3 {
		x.show(discovery.Metadata{}, errors.New("512 is the limit"))
	}
	if n := strings.Count(said.String(), "512 is the limit"); n != 1 {
		t.Errorf("told %d times: %s", n, said)
	}
}

// TestMetadataThatCannotBeRead: the peer keeps its previous metadata. A peer without any is not mistaken for an empty
// board.
func TestMetadataThatCannotBeRead(t *testing.T) {
	x := peers{log: zerolog.Nop()}
	shown := func(text string) discovery.Peer {
		b, err := discovery.ReadMetadata([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return discovery.Peer{Metadata: b, Alive: true}
	}
	good, bad := `{"b":"00000000000000a1","d":true}`, `{"b":"00000000000000a1","q":2,"d":"what"}`
	if got := x.read([]discovery.Peer{shown(bad)}); len(got) != 0 {
		t.Errorf("out of nothing: %+v", got)
	}
	for _, text := range []string{good, bad, bad} {
		want := bootstrap.Peer{ID: "00000000000000a1", Data: true, Alive: true}
		if got := x.read([]discovery.Peer{shown(text)}); len(got) != 1 || got[0] != want {
			t.Errorf("%s: %+v", text, got)
		}
	}
}

func TestAShedNameplateIsRemembered(t *testing.T) {
	x := peers{log: zerolog.Nop()}
	for _, plate := range []string{`,"hm":"Pi","hn":"42"`, `,"hn":"42"`, ""} {
		b, err := discovery.ReadMetadata([]byte(`{"b":"00000000000000a1"` + plate + "}"))
		got := x.read([]discovery.Peer{{Metadata: b}})
		if err != nil || got[0].Nameplate != (bootstrap.Nameplate{Model: "Pi", Number: "42"}) {
			t.Errorf("%s: %+v, %v", plate, got, err)
		}
	}
}

func TestASeedWithEtcdsPortIsNamedAsSuch(t *testing.T) {
	p := new(profiles.Profile)
	p.Discovery.GossipPort, p.Etcd.ClientPort, p.Etcd.PeerPort = 7946, 2379, 2380
	const refuses, wrong = "refuses the connection", "uses etcd's port instead of the gossip port 7946"
	for seed, want := range map[string]string{"10.0.0.2:2379": wrong, "[fd00::2]:2380": wrong, "pi.lan:2379": wrong,
		"10.0.0.2": refuses, "fd00::2379": refuses, "10.0.0.2:17946": refuses} {
		if got := failedSeed(discovery.FailedSeed{Seed: seed, Why: refuses}, p); got.Seed != seed || got.Why != want {
			t.Errorf("%s: %+v", seed, got)
		}
	}
}
