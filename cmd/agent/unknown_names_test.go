package main

import (
	"strings"
	"testing"

	"muster/cmd/agent/internal/exit"
)

// TestUnknownNames: a real board says what kind of name it lacks, and where the right ones are.
func TestUnknownNames(t *testing.T) {
	b := startHintBoard(t)
	const list = "`agent snapshot list`"
	for _, tt := range []struct {
		command string
		code    int
		want    string
	}{
		{"salvage nope", exit.Failed,
			"salvage: this board has no archive entry or snapshot \"nope\" hint: run `agent snapshot list`"},
		{"restore nope --yes", exit.Failed, list},
		{"snapshot verify nope", exit.Failed, list},
		{"snapshot rehearse nope", exit.Failed, list},
		{"snapshot rm nope", exit.Failed, list},
		{"snapshot rm ./lab.db", exit.Failed, list},
		{"snapshot rehearse ./nope.db", exit.Failed, "no such file"},
		{"snapshot rehearse ./lab.db", exit.Done, "./lab.db: test restore succeeded"},
		{"recover --check --from nope", exit.Refused, list},
		{"forget nobody", exit.Refused, "offline or have left: none"},
		{"expel nobody --yes", exit.Refused, "`agent status` to see the board names"},
	} {
		cmd := b.process(t.Context(), strings.Fields(tt.command)...)
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != tt.code ||
			!strings.Contains(strings.Join(strings.Fields(string(out)), " "), tt.want) {
			t.Errorf("%s: exit %d, %swant %d and %q", tt.command, code, out, tt.code, tt.want)
		}
	}
}
