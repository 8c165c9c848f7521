package bootstrap

import (
	"testing"

	"muster/internal/problem"
)

func TestVolumeWarning(t *testing.T) {
	const mib, card = 1 << 20, 32 << 30
	free := func(n int64) Disk { return Disk{Volume: Volume{Size: card, Free: n * mib}} }
	for name, c := range map[string]struct {
		disk     Disk
		database int64
		row      Row
		want     string
	}{
		"unknown":                    {want: ""},
		"below doctor's precaution":  {disk: free(900), want: ""},
		"low":                        {disk: free(500), want: "disk/low weak"},
		"still room for the log":     {disk: free(200), want: "disk/low broken"},
		"room for one copy":          {disk: free(2000), database: 1000, want: "disk/low weak"},
		"no room for a copy":         {disk: free(1100), database: 1000, want: "disk/low broken"},
		"a tiny disk that is in use": {disk: Disk{Volume: Volume{Size: 224 * mib, Free: 150 * mib}}, database: 1, want: ""},
		"a tiny disk that fills":     {disk: Disk{Volume: Volume{Size: 224 * mib, Free: 60 * mib}}, want: "disk/low broken"},
		"full":                       {disk: Disk{Volume: Volume{Size: card, Full: true}}, want: "disk/full broken"},
		"no inodes": {disk: Disk{Volume: Volume{Size: card, Free: card / 2, Full: true, Lacks: NoInodes}},
			want: "disk/full broken disk/no-inodes"},
		"a refused write":   {disk: Disk{Unwritable: FaultFull, Shortage: OverQuota}, want: "disk/full broken disk/quota"},
		"read-only":         {disk: Disk{Volume: Volume{ReadOnly: true}}, want: "disk/read-only broken"},
		"I/O errors":        {disk: Disk{Unwritable: FaultIO}, want: "disk/read-only broken"},
		"the state says so": {disk: free(0), row: DiskFull, want: ""},
	} {
		var s State
		s.Disk, s.Row = c.disk, c.row
		s.Space.InUse = c.database * mib
		if got := volumeVerdict(s); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func volumeVerdict(s State) (text string) {
	for _, w := range volumeWarning(s) {
		if text += w.ID + " " + string(w.Grade); worstWarning([]problem.Problem{w}).Specific {
			text += " " + w.Remedy.Cause
		}
	}
	return text
}

func TestLowDiskDoesNotFlap(t *testing.T) {
	var s State
	for _, step := range []struct {
		mib  int64
		want string
	}{{513, ""}, {511, "disk/low weak"}, {520, "disk/low weak"}, {255, "disk/low broken"}, {264, "disk/low broken"},
		{280, "disk/low weak"}, {264, "disk/low weak"}, {530, ""}, {520, ""}} {
		s.Disk.Volume = Volume{Size: 32 << 30, Free: step.mib << 20}
		if got := volumeVerdict(s); got != step.want {
			t.Errorf("with %d MiB: got %q, want %q", step.mib, got, step.want)
		}
		s.Warnings = volumeWarning(s)
	}
}

func TestDefragmentationDoesNotCountItsCopyTwice(t *testing.T) {
	var s State
	s.Space = LocalSpace{InUse: 1 << 30, Defragmenting: true}
	s.Disk.Volume = Volume{Size: 32 << 30, Free: 600 << 20}
	if got := volumeVerdict(s); got != "disk/low weak" {
		t.Error(got)
	}
}
