package bootstrap

import (
	"testing"
	"time"

	"muster/internal/problem"
)

func TestWorstWarning(t *testing.T) {
	power, slow := problem.UnderVoltage.Found("low"), problem.DiskSlow.Found("slow")
	for name, c := range map[string]struct {
		all  []problem.Problem
		want SharedWarning
	}{
		"none":               {nil, SharedWarning{Grade: problem.Fine}},
		"the first of equal": {Warn(power, slow), SharedWarning{ID: "power", Grade: problem.Weak}},
		"the gravest":        {Warn(power, problem.DiskFull.Found("full")), SharedWarning{ID: "disk/full", Grade: problem.Broken}},
		"not what all boards see": {Warn(problem.SpaceAlarm.Found("alarm"), problem.DiskOfPeer.Found("full"), power),
			SharedWarning{ID: "power", Grade: problem.Weak}},
		"with a remedy of its own": {Warn(fullVolume(NoInodes)),
			SharedWarning{ID: "disk/full", Grade: problem.Broken, Specific: true}},
	} {
		if got := worstWarning(c.all); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestOnlyALastingWarningChangesTheMetadata(t *testing.T) {
	var s State
	s.Now = time.Unix(1000, 0)
	power := Warn(problem.UnderVoltage.Found("low"))
	for i, step := range []struct {
		warnings []problem.Problem
		want     problem.Grade
	}{{nil, "ok"}, {power, "ok"}, {nil, "ok"}, {power, "ok"}, {power, "ok"}, {power, "weak"}, {nil, "weak"},
		{power, "weak"}, {nil, "weak"}, {nil, "weak"}, {nil, "ok"}} {
		s.Now, s.Warnings = s.Now.Add(time.Second), step.warnings
		s.Sharing = foldSharing(s)
		if got := Metadata(s, Own{}).Worst.Grade; got != step.want {
			t.Errorf("second %d: got %q, want %q", i, got, step.want)
		}
	}
}

func TestStandbysOfALargeFleetShareOnlyTheirOwnBrokenWarnings(t *testing.T) {
	for shown, shared := range map[SharedWarning]bool{{Grade: problem.Fine}: false, {ID: "power", Grade: problem.Weak}: false,
		{ID: "port/client", Grade: problem.Broken}: false, {ID: "disk/low", Grade: problem.Broken}: true} {
		s, o := State{Sharing: Sharing{Shown: shown}}, Own{Want: Want{Boards: LargeFleet + 1}}
		if got := Metadata(s, o).Worst; (got == shown) != shared || !shared && got != (SharedWarning{}) {
			t.Errorf("a standby with %+v shares %+v", shown, got)
		}
		if o.Disk.State = DiskMember; Metadata(s, o).Worst != shown {
			t.Errorf("a member does not share %+v", shown)
		}
	}
}

func TestFullMetadataKeepsTheGradeLongest(t *testing.T) {
	p := fullMetadata()
	p.Worst = SharedWarning{ID: "newer-version/message", Grade: problem.Broken, Specific: true}
	for most := range room + 100 {
		text, err := EncodeMetadata(p, most)
		if _, without := EncodeMetadata(fullMetadata(), most); err != nil && without == nil {
			t.Fatalf("the warning costs a board its metadata: %v", err)
		}
		got, _ := DecodeMetadata(text)
		if got.State != "" && got.Worst.Grade != problem.Broken || got.Name != p.Name && got.Worst.ID != "" ||
			most == room+99 && got.Worst != p.Worst {
			t.Fatalf("in %d bytes: %+v", most, got)
		}
	}
}

// Each new run would otherwise withdraw the warning for a moment, in which the alarm could ping.
func TestCrashesAreSharedFromTheFirstMoment(t *testing.T) {
	want := SharedWarning{ID: problem.AgentCrashes.ID, Grade: problem.Broken}
	if got := Metadata(State{}, Own{Crashing: true}).Worst; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
