package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/internal/problem"
)

var testWording = wording{profile: "lab.yaml", subject: "pi-1", arguments: []string{"restore", "--from=./this agent.db"},
	boards: []control.Whereabouts{{Name: "pi-1", Address: "10.0.0.1"}, {Name: "pi-2", Address: "10.0.0.2"}}}

func TestWording(t *testing.T) {
	for board, laptop := range map[string]string{
		"All is well, as far as this board sees": "All is well, as far as pi-1 sees",
		"This board, pi-1, will leave":           "pi-1 will leave",
		"The state of this board, pi-1: voter":   "The state of pi-1: voter",
		"this board's disk; this agent waits":    "pi-1's disk; pi-1's agent waits",
		"pi-1 (this)  10.0.0.1":                  "pi-1 (asked) 10.0.0.1",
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
		"`chgrp a /f; chmod g+r /f`":               "`ssh 10.0.0.1 sudo chgrp a /f; ssh 10.0.0.1 sudo chmod g+r /f`",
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
		got := testWording.text(board)
		if sentence, _, noted := strings.Cut(got, " (needs a login on "); sentence != laptop || testWording.text(got) != got ||
			noted != strings.Contains(laptop, "`ssh ") {
			t.Errorf("%s\n got %s\nwant %s\nthen %s", board, got, laptop, testWording.text(got))
		}
		if got := (wording{}).text(board); got != board {
			t.Errorf("on a board, %s has become %s", board, got)
		}
	}
}

func TestWordingOfFindings(t *testing.T) {
	got := testWording.findings([]doctor.Finding{{Boards: []string{"pi-2"}, Text: "pi-2: this board's disk is full",
		Help: []string{"on pi-2:  agent explain", "on pi-2:  agent service start", "run `agent claim` here",
			"agent cert issue web --out DIR", "if web is no longer in use:  agent cert revoke web"}}})[0]
	want := `pi-2: pi-2's disk is full
agent explain --profile lab.yaml --board pi-2
on pi-2:  agent service start
needs a login on pi-2; without one, switch it off and on, which starts the agent unless its service is disabled
run ` + "`ssh 10.0.0.2 sudo agent claim`" + ` (needs a login on pi-2)
agent cert issue --profile lab.yaml web --out DIR
if web is no longer in use:  agent cert revoke --profile lab.yaml web`
	if text := got.Text + "\n" + strings.Join(got.Help, "\n"); text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}

func TestDoctorSendsNoCommandToAGoneBoard(t *testing.T) {
	for _, gone := range [][]string{{"pi-2"}, {"pi-2", "pi-3"}} {
		got := testWording.findings([]doctor.Finding{{Check: problem.GoneCheck.ID, Boards: gone,
			Help: []string{problem.RecoverWithout.Remedy().String()}}})[0].Help
		if len(got) != 1 || !strings.Contains(got[0], "`agent recover --profile lab.yaml --board pi-1 --check`") {
			t.Errorf("%v: %q", gone, got)
		}
	}
}

func TestDoctorAsksEachBoardFromALaptop(t *testing.T) {
	for _, verb := range []string{"explain", "status"} {
		got := testWording.findings([]doctor.Finding{{Boards: []string{"pi-1", "pi-2"},
			Help: []string{"on pi-1 and pi-2:  agent " + verb}}})[0].Help
		ask := "agent " + verb + " --profile lab.yaml --board "
		if !slices.Equal(got, []string{ask + "pi-1", ask + "pi-2"}) {
			t.Errorf("%q", got)
		}
	}
}

func TestRebootHintNamesTheCluster(t *testing.T) {
	a := newTestApp(t)
	a.do(t, "status", "--profile", laptopProfile(t, a))
	if got := a.wording().text(problem.RebootRequired.Remedy); !strings.Contains(got, "sign --cluster lab --reboot") {
		t.Error(got)
	}
}

func TestHintsNameTheWayWithoutALogin(t *testing.T) {
	const reboot = "`agent rollout sign --cluster NAME --reboot > FILE` and `agent rollout start --profile lab.yaml FILE`"
	const card = "only while the other boards have a quorum without it, give it a newly flashed card with the profile from " +
		"`agent profile show --profile lab.yaml --join-only --out FILE`, and keep the old card"
	for hint, way := range map[string]string{
		problem.RebootRequired.Remedy:                                        reboot,
		problem.OtherVersionInstalled.Remedy:                                 reboot,
		problem.GiveUpData.Advice:                                            card,
		problem.SecretLost.Advice:                                            strings.Replace(card, "lab.yaml", presentProfile, 1),
		problem.RolloutKept.Remedy:                                           card,
		problem.NoInodes.Advice:                                              card,
		problem.ProfileNotUsed.Remedy:                                        "boot partition",
		problem.RestoreFileTooLate.Remedy("/etc/muster/restore.db").String(): "`agent recover --profile lab.yaml --from FILE --replace`",

		// No other way does these jobs, or none safely.
		problem.Environment.Remedy: "", problem.StateTooNew.Remedy().String(): "", problem.WitnessRequired.Remedy().String(): "",
		problem.ChooseData.Advice: "", problem.MemberDiffers.Advice: "", problem.ClaimData.Advice: "",
		problem.AgentsTurn.Remedy().String(): "", problem.ProfileOpen.Remedy: "",
		problem.HasLeft.Advice: "", problem.KeepTheAgent: "",
	} {
		got := testWording.text(hint)
		if _, note, offered := strings.Cut(got, "; without one, "); offered != (way != "") || !strings.Contains(note, way) ||
			!strings.Contains(got, "(needs a login on ") {
			t.Errorf("want %q: %s", way, got)
		}
	}
}

// TestHintsDoNoHarmOnALaptop wants no quoted command of the catalogue to act on the laptop, or on a board that is not meant.
func TestHintsDoNoHarmOnALaptop(t *testing.T) {
	// These only name a cause, or work with the files that they are given.
	harmless := regexp.MustCompile(`--help$|^(make deb|etcdctl|ssh BOARD|sudo agent (doctor|profile show)|` +
		`agent (%s --profile|rollout sign|profile check|etcdutl))`)
	// These are printed only by verbs that refuse --profile.
	local := []string{"apt install muster", "apt remove muster", "agent env",
		"install -m 0755 agent /usr/local/bin/agent"}
	sent := 0
	for _, h := range hintedCommands(t) {
		if !strings.HasPrefix(h.file, "internal/problem/") || harmless.MatchString(h.command) || slices.Contains(local, h.command) {
			continue
		}
		got := testWording.about("pi-2").text("`" + h.command + "`")
		if !strings.Contains(document(t, h.file), "`"+strings.Fields(h.command)[0]) { // a step of doctor, behind a label
			if steps := testWording.step("on pi-2:  "+h.command, nil); strings.HasPrefix(steps[len(steps)-1], "needs a login on pi-2") {
				continue
			}
		}
		for command := range strings.SplitSeq(strings.Split(got, "`")[1], "; ") {
			switch {
			case strings.HasPrefix(command, "ssh 10.0.0.2 sudo ") && strings.Contains(got, "(needs a login on pi-2"):
				sent++
			case !isRemote(verbOf(command)) || !strings.Contains(command, " --profile ") || strings.Contains(command, "pi-1"):
				t.Errorf("%s: %s", h.file, got)
			}
		}
		if strings.Contains(got, "--yes") {
			t.Errorf("%s asks nothing: %s", h.file, got)
		}
	}
	if sent < 40 {
		t.Errorf("only %d commands go to a board", sent)
	}
}

// TestHintsSuitALaptop wants every hinted command either sent to a board, or accepted where it is printed.
func TestHintsSuitALaptop(t *testing.T) {
	remote := 0
	for _, h := range hintedCommands(t) {
		command := testWording.command(h.command, "pi-1", false)
		if !strings.HasPrefix(h.command, "agent ") || strings.HasPrefix(command, "ssh ") ||
			!strings.Contains(command, "--profile lab.yaml") || verbOf(command) == "etcdctl" {
			if verb := verbOf(command); isRemote(verb) && !strings.Contains(command, " --profile") &&
				!strings.Contains(command, " --help") {
				t.Errorf("%q asks no fleet", command)
			}
			continue
		}
		remote++
		cmd, rest, err := newTestApp(t).newRoot().Find(strings.Fields(command)[1:])
		if err == nil {
			_ = cmd.ParseFlags(rest) // a placeholder is no number
			_, err = needsOf(cmd, cmd.Flags().Args())
		}
		if err != nil || cmd.Flags().Lookup("profile") == nil {
			t.Errorf("%q: %v", command, err)
		}
	}
	if remote < 50 {
		t.Errorf("only %d hints were tried", remote)
	}
}

func TestHintsTellNamesakesApart(t *testing.T) {
	w := wording{profile: "lab.yaml", subject: "pi", // as an older board lists them
		boards: []control.Whereabouts{{Name: "pi", Address: "10.0.0.1"}, {Name: "pi", Address: "10.0.0.2"}}}
	if got := w.text("`agent explain`"); got != "`agent explain --profile lab.yaml --board 10.0.0.1`" {
		t.Error(got)
	}
}

func TestLockedOutBoardGivesNoProfile(t *testing.T) {
	got := testWording.text(problem.SecretLost.Advice)
	if strings.Count(got, "`agent profile show --profile PRESENT-PROFILE --join-only --out FILE`") != 2 {
		t.Errorf("the laptop's profile is the former one: %s", got)
	}
}
