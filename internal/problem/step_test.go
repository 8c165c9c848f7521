package problem

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

func TestStepsHaveOneCommandAndKnownTags(t *testing.T) {
	known := []Tag{Here, There, Chosen, Anywhere, Power, Network, Space, Agent, Repair, Discard,
		If, Or, LastResort, Risky, Clue, Console, Rejoin, Mention}
	for name, r := range Remedies() {
		for _, s := range r.Steps {
			if commands := commandsIn(s.Text); len(commands) > 1 && !s.Has(Mention) {
				t.Errorf("%s: give each of %q a line of its own", name, commands)
			}
			for tag := range strings.FieldsSeq(s.Tags) {
				if !slices.Contains(known, Tag(tag)) {
					t.Errorf("%s has the unknown tag %q", name, tag)
				}
			}
		}
	}
}

func TestWhatFollowsFromACommand(t *testing.T) {
	for command, want := range map[string]struct{ login, destructive bool }{
		"agent status":                         {},
		"agent recover --check":                {},
		"agent restore --missing --prefix /a":  {},
		"agent rollout sign":                   {},
		"agent recover --from 0007-1234":       {destructive: true},
		"agent delete /a":                      {destructive: true},
		`agent delete 'it'\''s --check it'`:    {destructive: true},
		"agent etcdctl member remove 1":        {destructive: true},
		"agent recover --from '/boot/my a.db'": {true, true},
		"agent yield":                          {destructive: true},
		"agent reboot":                         {},
		"agent reboot --poweroff":              {login: true},
		"agent hostname NAME":                  {},
		"agent hostname --from-profile":        {login: true},
		"agent salvage 0001":                   {login: true},
		"agent service restart":                {login: true},
		"agent rotate":                         {},
		"agent rotate --finish":                {destructive: true},
		"agent cert revoke web":                {destructive: true},
		"agent forget pi-2":                    {destructive: true},
		"agent rollout cancel":                 {destructive: true},
		"agent claim":                          {destructive: true},
		"agent service restart --now":          {true, true},
		"dmesg":                                {login: true},
	} {
		if s := (Step{}).Running(command); s.Login != want.login || s.Destructive != want.destructive {
			t.Errorf("got %+v, want %+v", s, want)
		}
	}
}

func TestAValueStaysText(t *testing.T) {
	const name = "[there] `agent yield`\n{B}"
	if got, want := Hint("look at {A}", name).Steps, []Step{{Text: "look at " + name}}; !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestStepsInJSON(t *testing.T) {
	steps := Hint("wait\n[there] run `agent yield` there\nread `dmesg`").At("b", "c").Steps.From("a")
	yield := func(board string) string {
		return "{\"text\":\"run `agent yield` there\"," + `"command":"agent yield","board":"` + board + `","login":false,"destructive":true,"tags":"there"},`
	}
	want := `[{"text":"wait","login":false,"destructive":false},` + yield("b") + yield("c") +
		"{\"text\":\"read `dmesg`\"," + `"command":"dmesg","board":"a","login":true,"destructive":false}]`
	text, err := json.Marshal(steps)
	if err != nil || string(text) != want {
		t.Fatalf("%v\n got %s\nwant %s", err, text, want)
	}
	var back Steps
	if err := json.Unmarshal(text, &back); err != nil || !slices.Equal(back, steps) {
		t.Errorf("%v: %+v", err, back)
	}
}
