package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/clitest"
)

// commandsAndFlags lists every command below cmd, once by itself and once with each spelling of its flags.
func commandsAndFlags(cmd *cobra.Command) (lines []string) {
	for _, c := range documented(cmd) {
		lines = append(lines, c.CommandPath())
		c.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
			lines = append(lines, c.CommandPath()+" --"+f.Name)
			if f.Shorthand != "" {
				lines = append(lines, c.CommandPath()+" -"+f.Shorthand)
			}
		})
		lines = append(lines, commandsAndFlags(c)...)
	}
	return lines
}

// Scripts depend on commands and flags. The reference is regenerated without a second look, so -update only adds to
// this list. A flag that was never released can be removed from it by hand.
func TestNoCommandOrFlagDisappears(t *testing.T) {
	const list = "testdata/flags.txt"
	today := commandsAndFlags(newTestApp(t).Root())
	for line := range strings.Lines(document(t, "cmd/agent/"+list)) {
		if line = strings.TrimSpace(line); !slices.Contains(today, line) {
			t.Errorf("%q no longer exists", line)
		}
	}
	if t.Failed() {
		return
	}
	slices.Sort(today)
	clitest.Generated(t, list, strings.Join(today, "\n")+"\n")
}
