package statedir

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"

	"muster/agent/hardware"
	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// What is written down about data that is being archived comes back whole.
func TestIntentToArchiveOutlivesTheAgent(t *testing.T) {
	s := newDir(t)
	in := Archiving{Entry: removedEntry(), Life: "b2", ID: "c3",
		Fingerprints: hardware.Labelled("x").Fingerprints,
		Plan: &founding.Plan{Cluster: "lab", Generation: 1, Token: "other", Founders: []founding.Founder{
			{Board: "b", Life: "b1", Name: "b", PeerURL: "https://10.0.0.2:2380"}}}, Gone: "c1", Left: true}
	if err := s.write("board.json", Record{ID: "a", Archiving: &in, Life: "a1",
		Intent: bootstrap.Intent{Do: bootstrap.IntentArchive}}); err != nil {
		t.Fatal(err)
	}
	b, err := s.Identity()
	if err != nil {
		t.Fatal(err)
	}
	got := b.Archiving
	if got == nil || got.Entry != in.Entry || got.Life != in.Life || got.ID != in.ID ||
		!slices.Equal(got.Fingerprints, in.Fingerprints) ||
		got.Plan == nil || !got.Plan.Equal(*in.Plan) || got.Gone != in.Gone || got.Left != in.Left {
		t.Errorf("got %+v, want %+v", got, in)
	}
}

func trait(kind, value string, weight hardware.Weight) hardware.Fingerprint {
	return hardware.Fingerprint{Kind: kind, Value: value, Weight: weight}
}

// TestFormerIDsComeFromTheArchive tells the IDs that this machine had before from those of boards whose cards were
// copied to it, or came from elsewhere.
func TestFormerIDsComeFromTheArchive(t *testing.T) {
	s := newDir(t)
	id := trait(hardware.KindMachineID, "1", hardware.Weak)
	serial := trait(hardware.KindSerial, "s", hardware.Strong)
	entry := func(name, board string, r Reason, prints ...hardware.Fingerprint) {
		put(t, s.Path("archive", name, "x"), "")
		if err := errors.Join(s.write(filepath.Join("archive", name, "owner.json"),
			signature{Board: board, Fingerprints: prints}),
			s.write(filepath.Join("archive", name, "reason.json"), r)); err != nil {
			t.Fatal(err)
		}
	}
	entry("0001", "drawn", Reason{}, trait(hardware.KindMAC, "before", ""), trait(hardware.KindMachineID, "1", ""))
	entry("0002", "copied", Reason{Copied: true}, trait(hardware.KindMAC, "other", hardware.Weak), id)
	entry("0003", "moved", Reason{}, serial, id)
	entry("0004", "now", Reason{}, trait(hardware.KindMAC, "now", hardware.Weak), id)
	hw := hardware.Machine{Fingerprints: []hardware.Fingerprint{trait(hardware.KindMAC, "now", hardware.Weak), id}}
	if was := s.Archive().FormerIDs(hw, "now"); !slices.Equal(was, []string{"drawn"}) {
		t.Errorf("it was %q", was)
	}
	if was := newDir(t).Archive().FormerIDs(hw, "now"); len(was) != 0 {
		t.Errorf("without an archive it was %q", was)
	}
}
