package provision

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
	"muster/internal/rollout"
	"muster/profiles"
)

const (
	ownKey   = "RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3"
	otherKey = "RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO4"
)

// newProfile returns a new profile, after replacing each old text in it with the new one that follows it.
func newProfile(t *testing.T, o profiles.NewOptions, oldAndNew ...string) *profiles.Profile {
	t.Helper()
	text, err := profiles.New(o)
	if err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Parse("test", []byte(strings.NewReplacer(oldAndNew...).Replace(string(text))))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

var smallQuota = []string{"#etcd:", "etcd:", "#quota: 2GiB", "quota: 1GiB"}

// received returns the profile as a new board reads it.
func received(t *testing.T, plan *Plan) *profiles.Profile {
	t.Helper()
	p, err := profiles.Parse("the board's profile", plan.ProfileText())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestWhoMayCreateACluster(t *testing.T) {
	waiting := Fleet{Answered: true}
	running := Fleet{Answered: true, HasCluster: true}
	for _, c := range []struct {
		name                       string
		isNew, bootstrap, joinOnly bool
		fleet                      Fleet
		may                        bool
		note                       string
	}{
		{name: "the first card", isNew: true, may: true, note: "This fleet is new"},
		{name: "the first boards are waiting", isNew: true, fleet: waiting, may: true, note: "This fleet is new"},
		{name: "the cluster is seen for the first time", isNew: true, fleet: running, note: "only join"},
		{name: "a later card", fleet: running, note: "only join"},
		{name: "the fleet is switched off", note: "Add --bootstrap only"},
		{name: "only a blank board is on", fleet: waiting, note: "Add --bootstrap only"},
		{name: "the owner has forbidden it", isNew: true, joinOnly: true, note: "founding: never"},
		{name: "all cards were lost", note: "agent recover --from FOLDER"},
		{name: "lost, with a saved join-only profile", joinOnly: true, note: "agent recover --from FOLDER"},
		{name: "a new start", bootstrap: true, may: true, note: "Because of --bootstrap"},
		{name: "a new start with a join-only profile", bootstrap: true, joinOnly: true, may: true, note: "Because of"},
		{name: "a needless flag", bootstrap: true, fleet: running, note: "--bootstrap is ignored"},
	} {
		t.Run(c.name, func(t *testing.T) {
			own := newProfile(t, profiles.NewOptions{})
			if c.joinOnly {
				own = own.JoinOnly()
			}
			plan, err := decide(own, c.isNew, c.bootstrap, c.fleet)
			if err != nil {
				t.Fatal(err)
			}
			founding := received(t, plan).Founding
			if plan.MayBootstrap != c.may || (founding == profiles.FoundingAuto) != c.may {
				t.Errorf("may bootstrap: %v, with founding: %s", plan.MayBootstrap, founding)
			}
			if !strings.Contains(plan.Notes[0], c.note) {
				t.Errorf("the notes lack %q: %q", c.note, plan.Notes)
			}
		})
	}
}

// Whoever has the secret can pose as a board, and must not get a signing key onto a new one.
func TestTheFleetSuppliesOnlyWhatARolloutMayChange(t *testing.T) {
	own := newProfile(t, profiles.NewOptions{Cluster: "lab", OwnerKeys: []string{ownKey}})
	board := newProfile(t, profiles.NewOptions{Cluster: "lab", OwnerKeys: []string{otherKey}, GossipPort: 7000},
		smallQuota...)
	status := control.Status{}
	status.Cluster.Founded = true
	plan, err := decide(own, false, false, FleetOf(status, board))
	if err != nil {
		t.Fatal(err)
	}
	got := received(t, plan)
	if !slices.Equal(got.OwnerKeys, []string{ownKey}) || got.Secret != own.Secret {
		t.Errorf("the new board trusts %v, or has another secret", got.OwnerKeys)
	}
	if differing := got.JoinOnly().Settings().Differing(own.JoinOnly().Settings()); !slices.Equal(differing, []string{"etcd.quota"}) {
		t.Errorf("taken from the fleet: %v", differing)
	}
	for _, want := range []string{"differ from your profile: etcd.quota.", otherKey, "discovery.gossip_port is 7946"} {
		if notes := strings.Join(plan.Notes, "\n"); !strings.Contains(notes, want) {
			t.Errorf("the owner is not told of %q: %s", want, notes)
		}
	}
}

func TestNoBoardGetsSettingsThatAreOnTrial(t *testing.T) {
	own := newProfile(t, profiles.NewOptions{})
	for _, c := range []struct {
		kind    rollout.Kind
		state   rollout.State
		refused bool
	}{
		{rollout.Settings, rollout.Running, true},
		{rollout.Settings, rollout.Halted, true},
		{rollout.Settings, rollout.Stopped, false},
		{rollout.Package, rollout.Halted, false},
		{rollout.Reboot, rollout.Running, false},
	} {
		status := control.Status{Rollout: &control.Rollout{Kind: &c.kind, State: c.state}}
		if _, err := decide(own, false, false, FleetOf(status, own)); (err != nil) != c.refused {
			t.Errorf("%s, %s: %v", c.kind, c.state, err)
		}
	}
}

func TestSettingsCountOnlyOnceThereIsACluster(t *testing.T) {
	board := newProfile(t, profiles.NewOptions{}, smallQuota...)
	if fleet := FleetOf(control.Status{}, board); fleet.Settings != nil || fleet.HasCluster || !fleet.Answered {
		t.Errorf("a fleet without a cluster: %+v", fleet)
	}
}

func TestAProfileWithAnOutdatedSecretIsRefused(t *testing.T) {
	own := newProfile(t, profiles.NewOptions{})
	rotated := Fleet{otherSecret: remote.ErrSecret}
	for _, bootstrap := range []bool{false, true} {
		if _, err := decide(own, false, bootstrap, rotated); !errors.Is(err, remote.ErrSecret) {
			t.Errorf("a board that could never join, with --bootstrap=%v: %v", bootstrap, err)
		}
	}
	// The profile of a new fleet cannot be outdated, so the running fleet only has the same name.
	plan, err := decide(own, true, false, rotated)
	if err != nil || !strings.Contains(strings.Join(plan.Notes, "\n"), "already has the cluster name") {
		t.Errorf("a new fleet beside its namesake: %+v, %v", plan, err)
	}
}

func TestANewBoardGetsTheNextSecretDuringARotation(t *testing.T) {
	own := newProfile(t, profiles.NewOptions{})
	next := newProfile(t, profiles.NewOptions{}).Secret
	plan, err := decide(own, false, false, Fleet{Answered: true, HasCluster: true, secret: next})
	if err != nil {
		t.Fatal(err)
	}
	if received(t, plan).Secret != next {
		t.Error("the board gets the secret that is about to end")
	}
}

func TestFleetOf(t *testing.T) {
	online := func(version string) control.BoardSeen { return control.BoardSeen{Alive: true, Version: &version} }
	offline := func(version string) control.BoardSeen { return control.BoardSeen{Version: &version} }
	member := online("1.0")
	member.ClusterID = new("9f3e")
	for _, c := range []struct {
		name       string
		boards     []control.BoardSeen
		version    string
		hasCluster bool
	}{
		{"only the board that answers", nil, "0.9", false},
		{"most online boards", []control.BoardSeen{online("1.0"), online("1.1"), online("1.0")}, "1.0", false},
		{"offline boards do not count", []control.BoardSeen{offline("1.0"), offline("1.0"), online("1.1")}, "1.1", false},
		{"a tie goes to the newer one", []control.BoardSeen{online("1.10"), online("1.9")}, "1.10", false},
		{"another board has a cluster", []control.BoardSeen{member}, "1.0", true},
	} {
		status := control.Status{Boards: c.boards}
		status.Board.Version = "0.9"
		if got := FleetOf(status, nil); got.Version != c.version || got.HasCluster != c.hasCluster {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}
