package statedir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"muster/bootstrap"
)

// TestGiveFinishesWhatWasCutOff hands over a data directory whose log lies elsewhere, with a power cut after each step.
func TestGiveFinishesWhatWasCutOff(t *testing.T) {
	b := Record{ID: "a", Record: bootstrap.Record{Life: "a1"}}
	ready := func(string) error { return nil }
	for name, cutOff := range map[string]func(h Handover, g Given, log string) error{
		"before anything": func(Handover, Given, string) error { return nil },
		"after the log": func(_ Handover, g Given, log string) error {
			return os.Rename(log, filepath.Join(g.From, "member", "wal"))
		},
		"after all of it": func(h Handover, g Given, log string) error { return h.Give(g, log, ready) },
		"after the note": func(h Handover, g Given, log string) error {
			return errors.Join(h.Give(g, log, ready), os.WriteFile(g.From, []byte("it is elsewhere"), 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			d, from := newDir(t), filepath.Join(t.TempDir(), "data.etcd")
			h, g, log := d.Handover(), Given{Cluster: "c1", From: from}, filepath.Join(t.TempDir(), "wal")
			put(t, filepath.Join(from, "member", "snap", "db"), "keys")
			put(t, filepath.Join(log, "0.wal"), "log")
			if err := errors.Join(cutOff(h, g, log), h.Give(g, log, ready)); err != nil {
				t.Fatal(err)
			}
			if got, there, err := h.Given(); err != nil || !there || got != g {
				t.Fatalf("given: %+v, %t, %v", got, there, err)
			}
			if err := errors.Join(h.Sign(b), h.Accept()); err != nil {
				t.Fatal(err)
			}
			if text, err := os.ReadFile(d.Path("etcd", "member", "wal", "0.wal")); err != nil || string(text) != "log" {
				t.Errorf("the log: %q, %v", text, err)
			}
			if m := d.SignatureMatch(b); m != bootstrap.MatchSame {
				t.Errorf("the data belongs to its board: %v", m)
			}
			if _, there, err := h.Given(); err != nil || there {
				t.Errorf("it still waits: %t, %v", there, err)
			}
		})
	}
}

// TestGiveTouchesNothingIfItFails: the hand-made server can be started again.
func TestGiveTouchesNothingIfItFails(t *testing.T) {
	d, from, log := newDir(t), filepath.Join(t.TempDir(), "data.etcd"), filepath.Join(t.TempDir(), "wal")
	put(t, filepath.Join(from, "member", "snap", "db"), "keys")
	put(t, filepath.Join(log, "0.wal"), "log")
	h, old := d.Handover(), errors.New("an old request")
	if err := h.Give(Given{Cluster: "c1", From: from}, log, func(string) error { return old }); !errors.Is(err, old) {
		t.Errorf("%v, want %v", err, old)
	}
	for _, path := range []string{filepath.Join(from, "member", "snap", "db"), filepath.Join(log, "0.wal")} {
		if _, err := os.Stat(path); err != nil {
			t.Error(err)
		}
	}
	if _, there, err := h.Given(); err != nil || there {
		t.Errorf("something waits to be taken: %t, %v", there, err)
	}
	put(t, d.Path("etcd", "member", "snap", "db"), "own")
	if err := h.Give(Given{Cluster: "c1", From: from}, log, func(string) error { return nil }); err == nil {
		t.Error("it was given to a board that has data")
	}
}
