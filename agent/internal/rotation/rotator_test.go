package rotation

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/discovery"
	"muster/profiles"
)

type savingHost struct{}

func (savingHost) Recertify(_ *profiles.Authority, save func() error) error { return save() }
func (savingHost) Use(*profiles.Profile, discovery.Secrets) error           { return nil }

// justAdvanced returns a board that has begun to accept the next secret since its state was observed.
func justAdvanced(t *testing.T) (*Rotator, Board) {
	t.Helper()
	present, _ := profiles.NewSecret(nil)
	next, _ := profiles.NewSecret(nil)
	p := &profiles.Profile{Cluster: "lab", Secret: present}
	r, err := Open(keyDir(t), p, nil, savingHost{}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if err := r.enter(r.Epoch().WithNext(p.With(next).SecretName()), next, nil); err != nil {
		t.Fatal(err)
	}
	b := Board{ID: "a", State: &bootstrap.State{Now: time.Now(), Secret: r.Facts(nil)}}
	if err := r.Advance(); err != nil {
		t.Fatal(err)
	}
	return r, b
}

func TestStopIsRefusedJustAfterAnAdvance(t *testing.T) {
	r, b := justAdvanced(t)
	want := r.Epoch()
	if refusal := r.Request(b, bootstrap.RequestRotateStop, nil, profiles.Secret{}); refusal.ID == "" || r.Epoch() != want {
		t.Errorf("epoch %v, want %v; refusal %q", r.Epoch(), want, refusal.Text())
	}
}

func TestAPeersStopIsIgnoredJustAfterAnAdvance(t *testing.T) {
	r, b := justAdvanced(t)
	want := r.Epoch()
	b.State.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Epoch: b.State.Secret.Epoch.WithNext("")}}
	if err := r.askSecret(b); err != nil || r.Epoch() != want {
		t.Errorf("epoch %v, want %v; %v", r.Epoch(), want, err)
	}
}

// Versions up to 0.3.0 could store a cancellation together with a later phase, and then crashed at every start.
func TestAStoredLateStopOpens(t *testing.T) {
	r, _ := justAdvanced(t)
	stored := r.secrets.Secrets
	stored.Epoch, stored.Coming.Secret = stored.Epoch.WithNext(""), profiles.Secret{}
	if err := r.dir.KeepSecrets(&r.secrets.Secrets, stored); err != nil {
		t.Fatal(err)
	}
	r, err := Open(r.dir, r.secrets.installed, nil, savingHost{}, zerolog.Nop())
	if err != nil || r.Epoch().Phase != bootstrap.PhaseAlone {
		t.Fatalf("epoch %v, %v", r.Epoch(), err)
	}
}
