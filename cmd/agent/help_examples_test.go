package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// TestExamplesCanBeTyped types the examples of every command into a shell, in which agent only prints its arguments.
// Each of its command lines must then name a command, with flags and arguments that it accepts.
func TestExamplesCanBeTyped(t *testing.T) {
	const stubs = `exec 3>&1; agent() { printf '%s\n' "$(printf '%s\t' "$@")" >&3; }
		sudo() { if [ "${1##*/}" = agent ]; then shift; agent "$@"; fi; }
		ssh() { shift; "$@"; }; etcdctl() { :; }; my-program() { :; }; : >lab.yaml
	`
	remark := regexp.MustCompile(`(?m)(\S)  +\S.*$`) // the second column
	typed := 0
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		shell := exec.Command("bash", "-c", stubs+remark.ReplaceAllString(c.Example, "$1")+"\nwait")
		shell.Dir = t.TempDir()
		shell.Env = []string{"PATH=/usr/bin:/bin", "HOME=" + shell.Dir}
		var complaints strings.Builder
		shell.Stderr = &complaints
		out, err := shell.Output()
		if forFish := strings.Contains(c.Example, "fish | source"); err != nil || complaints.Len() > 0 && !forFish {
			t.Errorf("%s: %v: %s", c.CommandPath(), err, &complaints)
		}
		for line := range strings.Lines(string(out)) {
			typed++
			args := strings.Split(strings.TrimSuffix(line, "\t\n"), "\t")
			if err := accepts(newTestApp(t).Root(), args); err != nil {
				t.Errorf("%s: %q: %v", c.CommandPath(), args, err)
			}
		}
		for _, sub := range c.Commands() {
			visit(sub)
		}
	}
	if visit(newTestApp(t).Root()); typed < 80 {
		t.Errorf("only %d examples were typed", typed)
	}
}

func accepts(root *cobra.Command, args []string) error {
	command, rest, err := root.Find(args)
	if err != nil || command.DisableFlagParsing {
		return err
	}
	if err := command.ParseFlags(rest); err != nil {
		return err
	}
	return command.ValidateArgs(command.Flags().Args())
}
