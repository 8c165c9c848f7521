package wording

import (
	"slices"
	"strings"
	"testing"

	"muster/internal/problem"
)

var testWording = Reader{Profile: "lab.yaml", Speaker: "pi-1",
	Boards: []Board{{"1", "pi-1", "10.0.0.1"}, {"2", "pi-2", "10.0.0.2"}}}

func TestALaptopNamesTheBoardThatItQuotes(t *testing.T) {
	const words = "as a result of `agent join`, this board has changed"
	if laptop, board := testWording.Reported(words), (Reader{}).Reported(words); laptop != "pi-1 reports: "+words ||
		board != words {
		t.Errorf("a laptop shows %q, and a board %q", laptop, board)
	}
}

func TestCommandsWorkOnALaptop(t *testing.T) {
	for step, want := range map[string]string{
		"`agent doctor`":                      "`agent doctor --profile lab.yaml`",
		`"agent rollout cancel"`:              `"agent rollout cancel --profile lab.yaml"`,
		"`agent etcdctl alarm list`":          "`agent etcdctl --profile lab.yaml alarm list`",
		"`agent expel BOARD`":                 "`agent expel --profile lab.yaml BOARD --out FILE`",
		"`agent salvage --dismiss delete-a`":  "`agent salvage --profile lab.yaml --dismiss delete-a`",
		"[anywhere] `agent recover --from F`": "`agent recover --profile lab.yaml --from F`",
		"`agent logs`":                        "`agent logs --profile lab.yaml --board pi-1`",
		"`agent snapshot list`":               "`agent snapshot list --profile lab.yaml --board pi-1`",
		"[there] `agent status`":              "`agent status --profile lab.yaml --board pi-2`",
		"[chosen] `agent status`":             "`agent status --profile lab.yaml --board BOARD`",
		"[there] `agent delete --resume a`":   "`agent delete --profile lab.yaml --board pi-2 --resume a`",
		"`agent rollout sign`":                "`agent rollout sign`",
		"`agent cert issue --help`":           "`agent cert issue --help`",

		// These must never run on the laptop, nor on a board that the step does not mean.
		"`agent yield`":                     "`agent yield --profile lab.yaml --board pi-1`",
		"[there] `agent leave`":             "`agent leave --profile lab.yaml --board pi-2`",
		"[chosen] `agent yield`":            "`agent yield --profile lab.yaml --board BOARD`",
		"`agent reboot --poweroff`":         "`ssh -t 10.0.0.1 sudo agent reboot --poweroff`",
		"`dmesg`":                           "`ssh -t 10.0.0.1 sudo dmesg`",
		"`journalctl --vacuum-size=50M`":    "`ssh -t 10.0.0.1 sudo journalctl --vacuum-size=50M`",
		"`agent join --profile FILE`":       "`ssh -t 10.0.0.1 sudo agent join --profile FILE`",
		"`agent profile apply /etc/p.yaml`": "`ssh -t 10.0.0.1 sudo agent profile apply /etc/p.yaml`",
		"`agent restore --after 7 0003-a`":  "`ssh -t 10.0.0.1 sudo agent restore --after 7 0003-a`",
	} {
		got, _, noted := strings.Cut(testWording.Remedy(problem.Hint(step).At("2")), " (needs a login on ")
		if got != want || noted != strings.Contains(want, "`ssh ") {
			t.Errorf("%s\n got %s (login: %v)\nwant %s", step, got, noted, want)
		}
	}
}

func TestLines(t *testing.T) {
	const ask = "agent explain --profile lab.yaml --board "
	for _, c := range []struct {
		remedy problem.Remedy
		want   []Line
	}{
		{problem.ExplainThere.Remedy("both").At("1", "2"), []Line{{"", ask + "pi-1"}, {"", ask + "pi-2"}}},
		{problem.Ping.Remedy("pi-2", "10.0.0.3").At("2"),
			[]Line{{"on pi-2:  ", "ping -c 3 10.0.0.3"}, {"needs a login on pi-2", ""}}},
		{problem.Hint("if unused:  agent cert revoke web"), []Line{{"if unused:  ", "agent cert revoke --profile lab.yaml web"}}},
		{problem.Hint("[there] `agent eject`").At("2"), []Line{{"`ssh -t 10.0.0.2 sudo agent eject` (needs a login on pi-2)", ""}}},
		{problem.Hint("[there] `agent eject`").At("9"), []Line{{"`ssh -t BOARD sudo agent eject` (needs a login on BOARD)", ""}}},
		{problem.Hint("[there] `agent eject`").At("1", "2"),
			[]Line{{"`ssh -t BOARD sudo agent eject` (needs a login on pi-1 and pi-2)", ""}}},
		{problem.Hint("`agent forget {NAME}`", "'this board'"), []Line{{"`agent forget --profile lab.yaml 'this board'`", ""}}},
		{problem.Note("`agent yield` \x1b"), []Line{{"`agent yield` \\x1b", ""}}},
	} {
		if got := testWording.Lines(c.remedy); !slices.Equal(got, c.want) {
			t.Errorf("%s\n got %q\nwant %q", c.remedy, got, c.want)
		}
	}
}

func TestAHintNamesATwinByItsAddress(t *testing.T) {
	r := Reader{Profile: "lab.yaml", Default: true, Speaker: "pi-1",
		Boards: []Board{{"1", "pi-1", "10.0.0.7"}, {"1", "pi-1", "10.0.0.1"}}}
	if got := r.Remedy(problem.Hint("`agent yield`")); got != "`agent yield --board 10.0.0.7`" {
		t.Error(got)
	}
}

func TestHintsNameTheWayWithoutALogin(t *testing.T) {
	const reboot, card = "`agent reboot --profile lab.yaml --board pi-1`", "`agent card --profile lab.yaml`"
	usual := func(k *problem.Kind) problem.Remedy { return k.Found("a fault").Remedy }
	for way, remedies := range map[string][]problem.Remedy{
		reboot: {usual(problem.OtherVersionInstalled)},
		card:   {usual(problem.RolloutKept), problem.NoInodes.Remedy(), problem.ChooseData.Remedy(), problem.MemberDiffers.Remedy()},

		"`agent card --profile CURRENT-PROFILE`": {problem.SecretLost.Remedy()},
		"boot partition":                         {usual(problem.ProfileNotUsed)},

		"`agent recover --profile lab.yaml --from FILE --replace`": {problem.RestoreFileTooLate.Remedy("/etc/muster/restore.db")},

		// No other way does these jobs, or none safely.
		"": {usual(problem.Environment), problem.StateTooNew.Remedy(), problem.WitnessRequired.Remedy(),
			problem.AgentRestartsSoon.Remedy(), usual(problem.ProfileOpen), problem.HasLeft.Remedy(), usual(problem.EjectUnfinished)},
	} {
		for _, remedy := range remedies {
			got := testWording.Remedy(remedy)
			if _, note, offered := strings.Cut(got, ". If you cannot log in, "); offered != (way != "") || !strings.Contains(note, way) ||
				!strings.Contains(got, "(needs a login on ") {
				t.Errorf("want %q: %s", way, got)
			}
		}
	}
}

func TestLockedOutBoardGivesNoProfile(t *testing.T) {
	got := testWording.Remedy(problem.SecretLost.Remedy())
	if !strings.Contains(got, "`agent profile show --profile CURRENT-PROFILE --join-only --out FILE`") ||
		!strings.Contains(got, "`agent card --profile CURRENT-PROFILE`") {
		t.Errorf("the laptop's profile is the former one: %s", got)
	}
}

func TestCommandsGoThroughTheSSHHost(t *testing.T) {
	r := testWording
	r.Via, r.ViaFlag = "pi@shop", "pi@shop"
	for command, want := range map[string]string{
		"agent doctor":        `"agent doctor --profile lab.yaml --via pi@shop"`,
		"agent service start": `"ssh -t -J pi@shop 10.0.0.1 sudo agent service start"`,
	} {
		if got := r.Quoted(command); got != want {
			t.Errorf("got %s\nwant %s", got, want)
		}
	}
}
