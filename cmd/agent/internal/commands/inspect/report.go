package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/wording"
)

// boardsAtOnce bounds the dossiers that the agent and this command hold in memory.
const boardsAtOnce = 8

func (g *Group) reportCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "report [FILE]",
		Short: "Collect a bug report from all boards, without secrets or data",
		Long: `Writes a .tar.gz file with the fleet's status and the findings of doctor. Every
online board adds its own status, events, versions, effective settings, and the
recent logs of its agent and etcd, with the end of the previous run. The included
README.txt lists the boards that are offline or did not respond.

The report does not contain secrets, tokens, private keys or passwords, or any
keys, values or user names from etcd. It does contain the names and addresses of
the boards, and file paths on them.

FILE defaults to muster-report-TIME.tar.gz. Use - for standard output. An
existing file is never overwritten.`,
		Example: `  agent report           from a laptop
  sudo agent report      on a board`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || slices.Contains(args, "") {
				return errors.New("takes at most one FILE, whose name must not be empty")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			path := "muster-report-" + g.Now().UTC().Format("20060102-150405") + ".tar.gz"
			if len(args) == 1 {
				path = args[0]
			}
			if path == cli.StandardStream {
				return g.reportToStdout(ctx)
			}
			return g.reportToFile(ctx, path)
		},
	}
}

func (g *Group) reportToStdout(ctx context.Context) error {
	summary, err := g.writeReport(ctx, cli.ContextWriter(ctx, g.Stdout))
	if err == nil {
		fmt.Fprintln(g.Stderr, summary)
	}
	return err
}

func (g *Group) reportToFile(ctx context.Context, path string) error {
	give := sudo.ForCaller(g.App, path)
	summary, opened := "", false
	err := durable.Create(path, 0o600, func(f *os.File) (err error) {
		opened = true
		summary, err = g.writeReport(ctx, f)
		return err
	})
	switch {
	case err == nil:
	case opened:
		return err
	case errors.Is(err, fs.ErrExist):
		return exit.New(exit.Failed, fmt.Errorf("%s already exists", path), "choose another file name")
	default:
		return exit.New(exit.Failed, err, "choose a FILE in a directory that you can write to")
	}
	give()
	return g.Println(output.Printable("Wrote "+path+": ") + summary)
}

// writeReport writes the archive, and returns which boards it covers.
func (g *Group) writeReport(ctx context.Context, to io.Writer) (summary string, err error) {
	status, err := g.Client().StatusForChange(ctx)
	if errors.Is(err, control.ErrNoAgent) && !errors.Is(err, fs.ErrPermission) && g.Laptop.Fleet == nil {
		return "", exit.New(exit.NoAgent, err,
			`run the command on another board. To see why this agent stopped, run "agent logs --previous" on `+
				"this board")
	} else if err != nil {
		return "", err
	}
	status = status.WithoutHardwareIDs()
	archive := newReportArchive(to, g.Now())
	archive.json("status.json", status)
	archive.text("status.txt", statusText(status, wording.Reader{}, g.Now(), output.Palette(false)))
	archive.json("version.json", g.ReadVersions())
	var gaps []string
	// An agent that cannot ask the others is itself worth a report.
	reports, err := g.reportsAfterRestart(ctx)
	if err != nil {
		gaps = append(gaps, "the findings of doctor are missing: "+err.Error())
	} else {
		hideApplications(reports.Certificates)
		d := diagnosisOf(doctor.Observations{Reports: reports})
		archive.json("doctor.json", d)
		archive.text("doctor.txt", diagnosisText(d, true, wording.Reader{}, output.Palette(false)))
	}
	whole, expected := 0, len(status.Boards)
	for boards := range slices.Chunk(status.Boards, boardsAtOnce) {
		parts := make([]boardPart, len(boards))
		var fetching sync.WaitGroup
		for i, b := range boards {
			fetching.Go(func() { parts[i] = g.fetchPart(ctx, b, reports) })
		}
		fetching.Wait()
		for i, part := range parts {
			archive.board(boards[i], part.Dossier)
			switch {
			case boards[i].Left:
				expected--
				gaps = append(gaps, boards[i].Name+": has left the fleet, and is not counted")
			case part.gap == "":
				whole++
			default:
				gaps = append(gaps, boards[i].Name+": "+part.gap)
			}
		}
	}
	if ctx.Err() != nil {
		return "", errors.New("interrupted")
	}
	summary = fmt.Sprintf("complete for %d of %s", whole, output.Count(expected, "board"))
	summary = output.Printable(strings.Join(append([]string{summary}, gaps...), "\n  "))
	archive.text("README.txt", fmt.Sprintf(reportReadme, output.Printable(status.Board.Name), summary))
	return summary, archive.close()
}

// hideApplications replaces the names of applications, which are users of etcd, by numbers.
func hideApplications(certificates []control.Certificate) {
	aliases := map[string]string{}
	for i, c := range certificates {
		if aliases[c.Name] == "" {
			aliases[c.Name] = fmt.Sprintf("application-%d", len(aliases)+1)
		}
		certificates[i].Name = aliases[c.Name]
	}
}

// boardPart is what a board has contributed, and why that is not all.
type boardPart struct {
	control.Dossier
	gap string
}

// fetchPart fetches a board's dossier. Failing that, it keeps what the board has told doctor.
func (g *Group) fetchPart(ctx context.Context, b control.BoardSeen, reports control.Reports) (part boardPart) {
	if !b.Alive {
		return boardPart{gap: "is offline"}
	}
	d, err := g.Client().Call(ctx, control.GetDossier, b.ID)
	if err == nil {
		return boardPart{Dossier: d}
	}
	part.gap = "did not respond: " + err.Error()
	if i := slices.IndexFunc(reports.Boards, func(r control.Report) bool { return r.Board == b.ID }); i >= 0 {
		r := reports.Boards[i]
		part.Settings, part.Versions = r.Settings, map[string]string{"agent": r.Version}
		part.Events, _ = json.Marshal(r.Events) // they came as JSON
	}
	return part
}

const reportReadme = `A Muster bug report, created by "agent report" on %s.
It is %s

status.*, doctor.*   the fleet as that board sees it
version.json         the version of the program that created this report
boards/NAME-ID/      the files from each board: status.json, events.json, versions.json,
                     settings.txt, state.json (as "agent explain --dump"), log.jsonl
                     (agent and etcd, since the agent started), previous.jsonl
                     (as "agent logs --previous"), and goroutineleak.txt (the agent's
                     goroutines that are stuck for good)

"(omitted)" replaces text that may contain a secret or user data.
`
