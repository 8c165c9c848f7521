package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/agent/placing"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
)

// diagnosis is the document of `agent doctor -o json`.
type diagnosis struct {
	Cluster  string           `json:"cluster"`
	From     string           `json:"from"`
	Boards   int              `json:"boards"` // that answered
	Health   control.Health   `json:"health"`
	Headline string           `json:"headline,omitempty"` // while the cluster takes no writes
	Findings []doctor.Finding `json:"findings"`
}

func (a *app) doctorVerb() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose the fleet, and suggest a fix for each problem",
		Long: `Makes all boards probe each other, and lists each problem once, with the
affected board and the fix. Takes up to seven seconds. If this board's agent
does not answer, doctor checks the local setup instead.

Exit code 0 if nothing is broken, else 1.`,
		GroupID: groupInspect,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			d, err := a.diagnose(cmd.Context())
			if err != nil {
				return err
			}
			if format == "json" {
				err = output.WriteJSON(a.stdout, d)
			} else {
				_, err = io.WriteString(a.stdout, diagnosisText(d, a.reader(), output.Palette(a.colour(a.stdout))))
			}
			if err == nil && d.Health.Level == control.LevelBroken {
				err = exit.Silent(exit.Failed)
			}
			return err
		},
	}
	addOutputFlag(cmd, &format)
	return cmd
}

// diagnose collects the observations and judges them.
func (a *app) diagnose(ctx context.Context) (diagnosis, error) {
	r, err := a.reportsAfterRestart(ctx)
	o := doctor.Observations{Reports: r}
	switch remedy := exit.RemoteRemedy(err); {
	case remedy.Cause() != "":
		o.Local = []problem.Problem{problem.AgentCheck.Found(err.Error()).Because(remedy)}
	case errors.Is(err, control.ErrNoAgent):
		o.Local = a.withoutAgent(ctx, err)
	case err != nil:
		return diagnosis{}, err
	case a.laptop.fleet != nil:
		o.Closed = a.closedToLaptop(ctx)
	}
	if len(r.Boards) > 0 && r.Status == nil { // an older agent sends it only on request
		if s, err := a.client().Status(ctx); err == nil && s.Board.ID == r.Boards[0].Board {
			o.Status = &s
		}
	}
	return diagnosisOf(o), nil
}

func diagnosisOf(o doctor.Observations) diagnosis {
	d := doctor.Diagnose(o)
	return diagnosis{Cluster: o.Cluster, From: o.From, Boards: doctor.Answered(o.Reports), Health: d.Health,
		Headline: cmp.Or(d.Outage, &control.Outage{}).Text, Findings: d.Findings}
}

// reportsAfterRestart waits for an agent that has announced its restart, as in a rollout: that board is not broken.
func (a *app) reportsAfterRestart(ctx context.Context) (r control.Reports, err error) {
	for range poll.Every(ctx, poll.Often) {
		r, err = a.client().Survey(ctx)
		if err == nil || errors.Is(err, fs.ErrPermission) || !control.Restarting(a.global.runDir) {
			return r, err
		}
	}
	return r, err
}

// withoutAgent is what can be said where no agent answers.
func (a *app) withoutAgent(ctx context.Context, err error) []problem.Problem {
	p := problem.AgentCheck.Found("no agent answers on this board").Because(problem.NoAgentHere.Remedy())
	if errors.Is(err, fs.ErrPermission) {
		p = problem.AgentCheck.Found("you may not ask the agent of this board").Because(problem.AgentNeedsRoot.Remedy())
	} else if s, _ := a.service.state(ctx); a.startFailure(s).ID != "" {
		p = a.startFailure(s)
	} else if unfinished := a.unfinishedHandover(); unfinished.ID != "" {
		return []problem.Problem{unfinished, a.localProfile()}
	}
	return []problem.Problem{p.Then(a.laptopRemedy("doctor")), a.localProfile()}
}

// localProfile checks the profile that an agent would start with.
func (a *app) localProfile() problem.Problem {
	path := placing.ProfilePath(a.global.configDir)
	switch e, err := placing.InEffect(path, a.global.stateDir); {
	case errors.Is(err, fs.ErrNotExist):
		return problem.LocalProfile.Found("there is no profile at " + path).Because(problem.NoProfileHere.Remedy())
	case errors.Is(err, fs.ErrPermission):
		return problem.LocalProfile.Found("you may not read " + path).Because(problem.ProfileUnreadable.Remedy())
	case err != nil:
		return problem.LocalProfile.Found(err.Error(), quote.Shell(path))
	case e.Warning != "":
		return problem.LocalProfile.Found(e.Warning).Because(problem.ProfileFlawed.Remedy())
	}
	return problem.LocalProfile.Fine(path + " can be used")
}

// doctorWidth is how wide its lines are, on any terminal.
const doctorWidth = 80

// diagnosisText is the diagnosis for people.
func diagnosisText(d diagnosis, r wording.Reader, p output.Palette) string {
	d = printable(d)
	n := map[doctor.Grade]int{}
	for _, f := range d.Findings {
		n[f.Grade]++
	}
	var b strings.Builder
	if d.Boards > 0 {
		fmt.Fprintf(&b, "%s: %s answered %s; ", output.OrDash(d.Cluster), output.Count(d.Boards, "board"), d.From)
	}
	fmt.Fprintf(&b, "%d broken, %d weak", n[doctor.Broken], n[doctor.Weak])
	if n[doctor.Unknown] > 0 {
		fmt.Fprintf(&b, ", %d unknown", n[doctor.Unknown])
	}
	summary := strings.Join(output.Wrap(b.String(), doctorWidth, "  "), "\n")
	b.Reset()
	if d.Health.Text != "" && d.Health.Text != d.Findings[0].Text {
		b.WriteString(healthText(heard(r, d.Health), doctorWidth, p) + "\n")
	}
	b.WriteString(summary + "\n\n")
	plain := func(s string) string { return s }
	for _, f := range d.Findings {
		head, paint := "ok", p.Good
		switch f.Grade {
		case doctor.Broken:
			head, paint = "BROKEN", p.Bad
		case doctor.Weak:
			head, paint = "WEAK", p.Warn
		case doctor.Unknown:
			head, paint = "?", plain
		}
		r := r.Hearing(f.Speaker)
		text := strings.Join(output.Wrap(fmt.Sprintf("%-6s  %s", head, r.Sentence(f.Text)), doctorWidth, "        "), "\n")
		b.WriteString(paint(text[:len("BROKEN")]) + text[len("BROKEN"):] + "\n")
		for _, help := range r.Lines(f.Advice()) {
			b.WriteString(strings.Join(helpLines(help), "\n") + "\n")
		}
	}
	return b.String()
}

// helpLines lays out a line of help. A command is never broken: if it does not fit behind its label, it gets a line of
// its own, with as much of the indent as there is room for.
func helpLines(help wording.Line) []string {
	const indent = "          "
	if help.Command == "" {
		return output.Wrap(indent+help.Text, doctorWidth, indent)
	}
	if line := indent + help.Text + help.Command; len(line) <= doctorWidth || help.Text == "" {
		return []string{line}
	}
	margin := min(len(indent)+2, max(doctorWidth-len(help.Command), 0))
	return append(output.Wrap(indent+strings.TrimSpace(help.Text), doctorWidth, indent), strings.Repeat(" ", margin)+help.Command)
}
