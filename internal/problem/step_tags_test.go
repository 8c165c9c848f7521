package problem

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	opensWithCondition = regexp.MustCompile(`^(or,? )?(if|only if|unless|once|otherwise|as a last resort|to|you can also)\b`)
	// leadsToCommand matches the words before a command that make it one choice among others.
	leadsToCommand = regexp.MustCompile(`(?i)\b(if|unless|once|otherwise|last resort)\b|, or |\. (or|to) `)
	limitsCommand  = regexp.MustCompile(`\b(only if|once)\b`)
	opensAsChoice  = regexp.MustCompile(`^(or|otherwise)\b`)
	continues      = regexp.MustCompile(`^(then|afterwards)\b`)
)

// TestConditionsAndAlternativesAreMarked requires that a script can tell from the fields what a person reads in the text.
func TestConditionsAndAlternativesAreMarked(t *testing.T) {
	for name, r := range Remedies() {
		var previous Step
		for _, s := range r.Steps {
			conditional := opensWithCondition.MatchString(s.Text)
			if before, after, _ := strings.Cut(s.Text, s.Command); s.Command != "" {
				conditional = conditional || leadsToCommand.MatchString(before) || limitsCommand.MatchString(after)
			}
			if continues.MatchString(s.Text) && (previous.Conditional || previous.Alternative) {
				conditional = true
			}
			if conditional && !s.Conditional {
				t.Errorf("%s needs the tag [if]: %s", name, s.Text)
			}
			if opensAsChoice.MatchString(s.Text) && !s.Alternative {
				t.Errorf("%s needs the tag [or]: %s", name, s.Text)
			}
			previous = s
		}
	}
}

// TestEveryCommandIsHarmlessOrDestructive makes the author of a step with a new command decide which it is.
func TestEveryCommandIsHarmlessOrDestructive(t *testing.T) {
	harmless := regexp.MustCompile(`^(` + strings.Join([]string{
		// These only read.
		`agent (status|members|doctor|explain|events|logs|report|env|service status|profile (check|show)|(snapshot|cert) list)\b.*`,
		`agent (rollout( --watch)?|rollout sign.*|salvage( [A-Z]+)?|.* --(help|check))`,
		`(agent )?etcdctl (endpoint|alarm list|member list|get)\b.*`,
		`(dmesg|du|ping|ss|ip -brief|journalctl -u|systemctl status|dpkg --audit)\b.*`,
		// These add or repair something, or make their change only when it is safe.
		`agent (init|card|install|hostname|cert issue|snapshot (save|verify)|postgresql dump FILE|profile (apply|set|back)|reboot|upgrade)\b.*`,
		`agent (rotate|profile new|recover --cancel|join --profile FILE|service (install|start|restart)|VERB --profile FILE)`,
		`(agent )?etcdctl defrag --cluster`,
		`etcdctl --endpoints URL --user root snapshot save FILE`,
		`(chgrp|chmod|chown|install|timedatectl|ip link set lo up|apt clean|dpkg --configure)\b.*`,
		`agent (snapshot export -- COMMAND|etcdctl --user ADMIN user grant-role root root)`,
		`systemctl (start muster-setup|stop muster-reboot|unmask .*)`,
		`(agent )?[A-Z]+`, // a placeholder, which is judged when it has its value
	}, "|") + `)$`)
	toRun := regexp.MustCompile("\\b[Rr]un `[^`]+`")
	for name, r := range Remedies() {
		for _, s := range r.Steps {
			switch {
			case s.Command == "" && toRun.MatchString(s.Text) && !s.Has(Mention):
				t.Errorf("%s runs a program that command.go does not list: %s", name, s.Text)
			case s.Command != "" && !s.Destructive && !harmless.MatchString(s.Command):
				t.Errorf("%s: add %q to Command.destroys, or to the harmless commands of this test", name, s.Command)
			}
		}
	}
}

// A step whose program is unknown gets no command, so nothing would mark a quoted `rm -r` as destructive.
func TestQuotedCommandsUseKnownPrograms(t *testing.T) {
	// A profile key stands alone or ends with a colon, so a first word with arguments after it is a program.
	commandLine := regexp.MustCompile(`^[a-z./][\w./-]* `)
	// These are harmless, and stay mere text on purpose: a laptop would wrap the command of a step in ssh and sudo.
	elsewhere := []string{"make deb", "ssh BOARD agent status", "sudo agent profile show --full --out FILE"}
	for name, r := range Remedies() {
		for _, s := range r.Steps {
			for _, m := range commandPattern.FindAllStringSubmatch(s.Text, -1) {
				quoted := m[1] + m[2] + m[3]
				if !commandLine.MatchString(quoted) || slices.Contains(elsewhere, quoted) {
					continue
				}
				if !slices.Contains(programs, ParseCommand(quoted).Program) {
					t.Errorf("%s: add the program of %q to programs in command.go", name, quoted)
				}
			}
		}
	}
}

func TestAnAlternativeIsMarkedWithAllItsSteps(t *testing.T) {
	got := Hint("wait").Or(Hint("run `agent rotate`\nrestart it")).Then(Hint("look")).Steps
	want := []Step{
		{Text: "wait"},
		{Text: "or run `agent rotate`", Command: "agent rotate", Alternative: true, Tags: "or"},
		{Text: "restart it", Conditional: true, Tags: "if"},
		{Text: "look"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}

// Events that 0.4.0 has stored mark fewer commands as destructive.
func TestStoredStepsGetTheirMissingFields(t *testing.T) {
	for sent, want := range map[string]Step{
		`{"command":"agent cert revoke web","destructive":false}`: {Command: "agent cert revoke web", Destructive: true},
		`{"command":"agent future","destructive":true}`:           {Command: "agent future", Destructive: true},

		`{"tags":"last-resort"}`: {Conditional: true, Tags: "last-resort"},
		`{"tags":"or if"}`:       {Conditional: true, Alternative: true, Tags: "or if"},
	} {
		var got Steps
		if err := json.Unmarshal([]byte("["+sent+"]"), &got); err != nil || !slices.Equal(got, Steps{want}) {
			t.Errorf("%s: got %+v, %v", sent, got, err)
		}
	}
}

// Without a quorum some steps are left out, so their alternatives must make sense by themselves.
func TestNoRemedyBeginsWithOrWithoutAQuorum(t *testing.T) {
	for name, r := range Remedies() {
		all, left := r.Steps, r.Steps.WithoutQuorum()
		if len(all) > 0 && !all[0].Alternative && opensAsChoice.MatchString(left[0].Text) {
			t.Errorf("%s begins with: %s", name, left[0].Text)
		}
	}
}
