package statedir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"muster/bootstrap"
)

func TestReceivedDataBecomesTheBoardsOwn(t *testing.T) {
	b, d := Record{ID: "a", Life: "a1"}, newDir(t)
	h, g := d.Handover(), Given{Cluster: "c1", From: "/var/lib/etcd"}
	if err := h.Receive(g, func(dir string) error {
		put(t, filepath.Join(dir, "member", "wal", "0.wal"), "log")
		return nil
	}); err != nil {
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
}
