package service

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"muster/cmd/agent/internal/exit"
)

func (g *Group) manCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "man DIR",
		Short: "Write the manual pages of all commands to a directory",
		Long: `Writes agent.8, agent-join.8 and so on into DIR, which must exist. The pages are
dated today, unless SOURCE_DATE_EPOCH is set (in seconds since 1970).`,
		Example: `  mkdir man8 && agent man man8`,
		Hidden:  true, // packages and tar installs need it, owners of boards do not
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("takes one DIR, got %d arguments", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			date, err := g.sourceDate()
			if err != nil {
				return err
			}
			return writeManual(cmd.Root(), args[0], date)
		},
	}
}

// sourceDate is when what is built was last changed, so that two builds of it
// are equal: see reproducible-builds.org/specs/source-date-epoch.
func (g *Group) sourceDate() (time.Time, error) {
	value, ok := g.Getenv("SOURCE_DATE_EPOCH")
	if !ok || value == "" {
		return g.Now().UTC(), nil
	}
	seconds, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		return time.Time{}, exit.Usage("set it to seconds since 1970, or unset it",
			"environment variable SOURCE_DATE_EPOCH=%q: not a number", value)
	}
	return time.Unix(seconds, 0).UTC(), nil
}

// writeManual writes one page for a command and each that is below it.
func writeManual(command *cobra.Command, dir string, date time.Time) error {
	for _, below := range command.Commands() {
		if below.IsAvailableCommand() {
			if err := writeManual(below, dir, date); err != nil {
				return err
			}
		}
	}
	page, err := manualPage(command, date)
	if err != nil {
		return err
	}
	name := strings.ReplaceAll(command.CommandPath(), " ", "-") + ".8"
	if err := os.WriteFile(filepath.Join(dir, name), page, 0o644); err != nil {
		return fmt.Errorf("cannot write a manual page: %w", err)
	}
	return nil
}

func manualPage(command *cobra.Command, date time.Time) ([]byte, error) {
	// The tool that made a page is of no interest to who reads it.
	command.DisableAutoGenTag = true
	var page bytes.Buffer
	err := doc.GenMan(command, &doc.GenManHeader{Section: "8", Date: &date, Source: "Muster", Manual: "Muster"}, &page)
	if err != nil {
		return nil, fmt.Errorf("internal error: cannot generate the manual page of %s: %w", command.CommandPath(), err)
	}
	if command.HasParent() {
		return page.Bytes(), nil
	}
	at := bytes.Index(page.Bytes(), []byte(".SH SEE ALSO\n"))
	if at < 0 {
		return nil, fmt.Errorf("internal error: the manual page of %s has no SEE ALSO section", command.CommandPath())
	}
	var codes strings.Builder
	for code, meaning := range exit.Meanings {
		fmt.Fprintf(&codes, ".TP\n%d\n%s\n", code, meaning)
	}
	return slices.Insert(page.Bytes(), at, fmt.Appendf(nil, manualOfProgram, &codes)...), nil
}

// manualOfProgram holds the sections of agent(8) that cobra does not generate; %s takes the exit codes.
const manualOfProgram = `.SH NOTES
\fBmuster\fP is a second name for \fBagent\fP.
.SH ENVIRONMENT
Each global option is also an environment variable: \fB--run-dir\fP is \fBMUSTER_RUN_DIR\fP.
The option takes precedence. \fBNO_COLOR\fP turns colours off.
.PP
On a computer without an agent, \fBMUSTER_PROFILE\fP is the default for \fB--profile\fP, and
\fBMUSTER_VIA\fP for \fB--via\fP.
.SH EXIT STATUS
%s.SH FILES
.TP
\fI/etc/muster/profile.yaml\fP
the profile of the fleet, see \fBmuster.yaml\fP(5)
.TP
\fI/boot/firmware/muster.yaml\fP, \fI/boot/muster.yaml\fP
a profile on the boot partition, which is imported once
.TP
\fI~/.config/muster/profile.yaml\fP
the profile that a computer without an agent uses, unless \fB--profile\fP or \fBMUSTER_PROFILE\fP is set
.TP
\fI/var/lib/muster\fP
the board's persistent state: its identity, etcd's data and the archive
.TP
\fI/run/muster/agent.sock\fP
the control socket, which accepts commands from root and the group \fB_muster\fP
.TP
\fI/run/muster/status.sock\fP
a read-only socket that shows the status to every user
.TP
\fI/usr/share/doc/muster/examples/profile.yaml\fP
an example profile that explains every key
`
