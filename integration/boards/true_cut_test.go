package boards

import (
	"os"
	"path/filepath"
	"testing"
)

// The control of all true power cuts.
func TestCardLosesWhatWasNotSynced(t *testing.T) {
	t.Parallel()
	b := New(t, 1, Cards()).Board(1)
	b.PowerCut()
	b.GiveDisk(16)
	b.PowerOn()
	for _, dir := range []string{"/etc", "/var/lib", stateDir} {
		// Any sync(2) on the host flushes the card too, so the loss gets three tries.
		lost := false
		for try := 0; try < 3 && !lost; try++ {
			script := `cd "$0" && rm -f loose && echo kept >synced && sync synced . && echo text >loose`
			if _, stderr, code := b.Exec(t.Context(), "sh", "-c", script, dir); code != 0 {
				t.Fatal(stderr)
			}
			b.StartCommand("sleep", "infinity") // its nsenter must not hold the cut up
			b.PowerCut()
			b.PowerOn()
			if text, err := b.ReadFile(dir + "/synced"); string(text) != "kept\n" {
				t.Fatalf("the synced file in %s: %q, %v", dir, text, err)
			}
			text, _ := b.ReadFile(dir + "/loose")
			lost = len(text) == 0
		}
		if !lost {
			t.Errorf("%s keeps a file that was not synced", dir)
		}
	}
	b.PowerCut()
	if text, err := b.ReadFile("/var/lib/synced"); string(text) != "kept\n" {
		t.Errorf("while the board is off: %q, %v", text, err)
	}
}

// Only the proof is tried here, because a fault in it would shut down the host's file system.
func TestOnlyTheOwnImageIsShutDown(t *testing.T) {
	t.Parallel()
	l := New(t, 2, Cards())
	card, err := l.Board(1).HostPath("/var/lib")
	if err != nil {
		t.Fatal(err)
	}
	own, other := l.Board(1).volume().Image(), l.Board(2).volume().Image()
	for _, c := range []struct {
		dir, image string
		want       bool
	}{{card, own, true}, {card, other, false}, {filepath.Dir(own), own, false}, {card, "", false}} {
		dir, err := os.Open(c.dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := mustLieIn(int(dir.Fd()), c.image); (err == nil) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
		dir.Close()
	}
}
