package wording

import (
	"slices"
	"strings"
	"testing"

	"muster/internal/problem"
)

var testWording = Reader{Profile: "lab.yaml", Speaker: "pi-1", Arguments: []string{"restore", "--from=./this agent.db"},
	Boards: []Board{{"1", "pi-1", "10.0.0.1"}, {"2", "pi-2", "10.0.0.2"}}}

// relayed words a remedy that has arrived as text.
func relayed(r Reader, text string) string { return r.Remedy(problem.Relayed("", text)) }

func TestFactsKeepTheirCommands(t *testing.T) {
	for board, laptop := range map[string]string{
		"as a result of `agent join`, this board changed":    "as a result of `agent join`, pi-1 changed",
		"it will stop working after `agent rotate --finish`": "it will stop working after `agent rotate --finish`",
		"`agent adopt` has not finished; run `agent doctor`": "`agent adopt` has not finished; run `agent doctor --profile lab.yaml`",
	} {
		if got := testWording.Sentence(board); got != laptop {
			t.Errorf("got %s\nwant %s", got, laptop)
		}
	}
}

func TestRemediesWithoutSteps(t *testing.T) {
	for board, laptop := range map[string]string{
		"All is well, as far as this board sees": "All is well, as far as pi-1 sees",
		"this board's disk; this agent waits":    "pi-1's disk; pi-1's agent waits",
		"etcd runs here; 3 boards here":          "etcd runs on pi-1; 3 boards here",

		"`agent doctor` says why":               "`agent doctor --profile lab.yaml` says why",
		`"agent rollout cancel" stops it`:       `"agent rollout cancel --profile lab.yaml" stops it`,
		"`agent etcdctl alarm list`":            "`agent etcdctl --profile lab.yaml alarm list`",
		"`agent expel BOARD`":                   "`agent expel --profile lab.yaml BOARD --out FILE`",
		"`agent salvage --dismiss delete-a`":    "`agent salvage --profile lab.yaml --dismiss delete-a`",
		"`agent recover --from FILE` on any of": "`agent recover --profile lab.yaml --from FILE` on any of",

		"`journalctl -u muster` shows":                   "`agent report --profile lab.yaml` shows",
		"`agent snapshot list` shows":                    "`agent snapshot list --profile lab.yaml --board pi-1` shows",
		"`agent recover` here makes":                     "`agent recover --profile lab.yaml --board pi-1` makes",
		"`agent status` on pi-2 says":                    "`agent status --profile lab.yaml --board pi-2` on pi-2 says",
		"`agent status` there says":                      "`agent status --profile lab.yaml --board BOARD` there says",
		"`agent status` on a voter":                      "`agent status --profile lab.yaml --board BOARD` on a voter",
		"on pi-2, `agent delete --resume delete-a` ends": "on pi-2, `agent delete --profile lab.yaml --board pi-2 --resume delete-a` ends",
		"on this board, `agent restore --resume r` ends": "on pi-1, `agent restore --profile lab.yaml --board pi-1 --resume r` ends",

		// These must never run on the laptop, nor on a board that the sentence does not mean.
		"run `agent yield` here":                   "run `ssh 10.0.0.1 sudo agent yield`",
		"`agent yield` there":                      "`ssh BOARD sudo agent yield` there",
		"`agent yield` on each board of":           "`ssh BOARD sudo agent yield` on each board of",
		"run `agent leave` on pi-2, which":         "run `ssh 10.0.0.2 sudo agent leave` on pi-2, which",
		"`dmesg`":                                  "`ssh 10.0.0.1 sudo dmesg`",
		"`chgrp a /f; chmod g+r /f`":               "`ssh 10.0.0.1 sudo chgrp a /f`; then `ssh 10.0.0.1 sudo chmod g+r /f`",
		"`agent join` with it on every board":      "`ssh BOARD sudo agent join` with it on every board",
		"`agent leave` on pi-2, then `agent join`": "`ssh 10.0.0.2 sudo agent leave` on pi-2, then `ssh 10.0.0.2 sudo agent join`",
		"`journalctl --vacuum-size=50M`":           "`ssh 10.0.0.1 sudo journalctl --vacuum-size=50M`",
		"`agent join --profile FILE` puts":         "`ssh 10.0.0.1 sudo agent join --profile FILE` puts",
		"`agent profile apply /etc/p.yaml`":        "`ssh 10.0.0.1 sudo agent profile apply /etc/p.yaml`",
		"`agent restore --after 7 0003-a` now":     "`ssh 10.0.0.1 sudo agent restore --after 7 0003-a` now",

		"on pi-2, `agent salvage a` lists and `agent yield` drops; `agent claim`": "on pi-2, `ssh 10.0.0.2 sudo agent salvage a` " +
			"lists and `ssh 10.0.0.2 sudo agent yield` drops; `ssh 10.0.0.1 sudo agent claim`",

		`the prefix "this board/" on this board`: `the prefix "this board/" on pi-1`,
		"open ./this agent.db: no such file":     "",
		"`agent rollout sign` makes one":         "",
		`"agent cert issue --help" tells`:        "",
		`"sudo agent profile show" on a board`:   "",
	} {
		if laptop == "" {
			laptop = board
		}
		got := relayed(testWording, board)
		if sentence, _, noted := strings.Cut(got, " (needs a login on "); sentence != laptop || relayed(testWording, got) != got ||
			noted != strings.Contains(laptop, "`ssh ") {
			t.Errorf("%s\n got %s\nwant %s\nthen %s", board, got, laptop, relayed(testWording, got))
		}
		if got := relayed(Reader{}, board); got != board {
			t.Errorf("on a board, %s has become %s", board, got)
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
		{problem.Hint("[there] `agent leave`").At("2"), []Line{{"`ssh 10.0.0.2 sudo agent leave` (needs a login on pi-2)", ""}}},
		{problem.Hint("[there] `agent leave`").At("9"), []Line{{"`ssh BOARD sudo agent leave` (needs a login on BOARD)", ""}}},
		{problem.Hint("[there] `agent leave`").At("1", "2"),
			[]Line{{"`ssh BOARD sudo agent leave` (needs a login on pi-1 and pi-2)", ""}}},
		{problem.Hint("`agent forget {NAME}`", "'this board'"), []Line{{"`agent forget --profile lab.yaml 'this board'`", ""}}},
		{problem.Note("`agent yield` \x1b"), []Line{{"`agent yield` \\x1b", ""}}},
	} {
		if got := testWording.Lines(c.remedy); !slices.Equal(got, c.want) {
			t.Errorf("%s\n got %q\nwant %q", c.remedy, got, c.want)
		}
	}
}

func TestHintsNameTheWayWithoutALogin(t *testing.T) {
	const reboot, card = "`agent reboot --profile lab.yaml --all`", "`agent card --profile lab.yaml`"
	usual := func(k *problem.Kind) problem.Remedy { return k.Found("a fault").Remedy }
	for remedy, way := range map[problem.Remedy]string{
		usual(problem.RebootRequired):        reboot,
		usual(problem.OtherVersionInstalled): reboot,
		problem.GiveUpData.Remedy():          card,
		problem.SecretLost.Remedy():          strings.Replace(card, "lab.yaml", presentProfile, 1),
		usual(problem.RolloutKept):           card,
		problem.NoInodes.Remedy():            card,
		usual(problem.ProfileNotUsed):        "boot partition",

		problem.RestoreFileTooLate.Remedy("/etc/muster/restore.db"): "`agent recover --profile lab.yaml --from FILE --replace`",

		// No other way does these jobs, or none safely.
		usual(problem.Environment): "", problem.StateTooNew.Remedy(): "", problem.WitnessRequired.Remedy(): "",
		problem.ChooseData.Remedy(): "", problem.MemberDiffers.Remedy(): "", problem.ClaimData.Remedy(): "",
		problem.AgentsTurn.Remedy(): "", usual(problem.ProfileOpen): "", problem.HasLeft.Remedy(): "",
		usual(problem.EjectUnfinished): "",
	} {
		// An older board passes on only the sentence.
		for _, got := range []string{testWording.Remedy(remedy), relayed(testWording, remedy.String()),
			testWording.Sentence("a fault; " + remedy.String())} {
			if _, note, offered := strings.Cut(got, ". If you cannot log in, "); offered != (way != "") || !strings.Contains(note, way) ||
				!strings.Contains(got, "(needs a login on ") {
				t.Errorf("want %q: %s", way, got)
			}
		}
	}
}

func TestHintsTellNamesakesApart(t *testing.T) {
	r := Reader{Profile: "lab.yaml", Speaker: "pi", // as an older board lists them
		Boards: []Board{{"1", "pi", "10.0.0.1"}, {"2", "pi", "10.0.0.2"}}}
	if got := r.Quoted("agent explain"); got != `"agent explain --profile lab.yaml --board 10.0.0.1"` {
		t.Error(got)
	}
}

func TestLockedOutBoardGivesNoProfile(t *testing.T) {
	got := testWording.Remedy(problem.SecretLost.Remedy())
	if !strings.Contains(got, "`agent profile show --profile CURRENT-PROFILE --join-only --out FILE`") ||
		!strings.Contains(got, "`agent card --profile CURRENT-PROFILE`") {
		t.Errorf("the laptop's profile is the former one: %s", got)
	}
}

// Boards up to 0.4.0 repeat the reason for a failed change in the words of the board on which it failed.
func TestAnOlderBoardsFailureNamesTheFailedBoard(t *testing.T) {
	for board, laptop := range map[string]string{
		"settings revision 4 failed on pi-2: not healthy within 20s: this board cannot serve its dashboard": "settings " +
			"revision 4 failed on pi-2: not healthy within 20s: pi-2 cannot serve its dashboard",
		"version 1.1 failed on pi-2: it had failed on pi (a1b2): this board's disk is full": "version 1.1 failed on " +
			"pi-2: it had failed on pi (a1b2): pi (a1b2)'s disk is full",
		"this board waits, as it failed on pi-2: this board is full; check this board": "pi-1 waits, as it failed on " +
			"pi-2: pi-2 is full; check pi-1",
		"version 1.1 failed on this board: this board is full": "version 1.1 failed on pi-1: pi-1 is full",
	} {
		if got := testWording.Sentence(board); got != laptop {
			t.Errorf("got %s\nwant %s", got, laptop)
		}
	}
}
