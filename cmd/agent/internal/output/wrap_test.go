package output

import (
	"slices"
	"strings"
	"testing"
)

func TestWrap(t *testing.T) {
	for line, want := range map[string][]string{
		"   0.9s  short":                        {"   0.9s  short"},
		"   0.9s  found after a while":          {"   0.9s  found after a", "         while"},
		"   0.9s  " + strings.Repeat("x", 30):   {"   0.9s  " + strings.Repeat("x", 30)},
		"   0.9s  größer als größer als größer": {"   0.9s  größer als", "         größer als", "         größer"},
	} {
		if got := Wrap(line, 22, "         "); !slices.Equal(got, want) {
			t.Errorf("%q:\ngot  %q\nwant %q", line, got, want)
		}
	}
}

func TestFit(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"lines that fit": {"one\n\ntwo  three\n", "one\n\ntwo  three\n"},
		"backquotes": {"if it lasts, run `agent yield --yes` here",
			"if it lasts, run\n  `agent yield --yes`\n  here"},
		"double quotes": {`to see more, "agent status -w" helps`, "to see more,\n  \"agent status -w\"\n  helps"},
		"a quoted text": {`it said "no such file here"`, "it said \"no such file\n  here\""},
		"an open quote": {"a stray ` does not stop it", "a stray ` does not\n  stop it"},
		"a long command": {"run `agent recover --from /mnt/usb/lab.db` there",
			"run\n  `agent recover --from /mnt/usb/lab.db`\n  there"},
		"a bare command":  {"hint: sudo agent join --profile lab.yaml", "hint:\n  sudo agent join --profile lab.yaml"},
		"an indented one": {"    agent restore --missing 0007-1234", "    agent restore --missing 0007-1234"},
		"the word agent":  {"look whether the agent runs here", "look whether the agent\n  runs here"},
		"a long word":     {strings.Repeat("x", 30) + " and more", strings.Repeat("x", 30) + "\n  and more"},
		"colours": {"\x1b[1mtwenty-two\x1b[0m columns fit here",
			"\x1b[1mtwenty-two\x1b[0m columns fit\n  here"},
		"a prompt": {"it is kept. Continue? [y/N] ", "it is kept. Continue?\n  [y/N] "},
	} {
		if got := Fit(c.text, 22, 2); got != c.want {
			t.Errorf("%s:\ngot  %q\nwant %q", name, got, c.want)
		}
		if got := Fit(c.text, 0, 2); got != c.text {
			t.Errorf("%s without a width: %q", name, got)
		}
	}
}

func TestFitLosesNothingAtAnyWidth(t *testing.T) {
	const command = "`agent etcdctl endpoint hashkv --cluster`"
	const text = "hint      switch on all voters; if no majority agrees, " + command + " shows the sides"
	for width := 1; width < len(text)+2; width++ {
		got := Fit(text, width, LabelWidth)
		if !slices.Equal(strings.Fields(got), strings.Fields(text)) || !strings.Contains(got, command) {
			t.Errorf("at %d columns:\n%s", width, got)
		}
	}
}
