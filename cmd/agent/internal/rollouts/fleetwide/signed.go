// Package fleetwide checks that the fleet can accept a settings change, a signed upgrade or a signed reboot before the
// rollout starts. Afterwards it works out from the boards' reports whether the rollout has succeeded.
package fleetwide

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/signed"
)

// Admit returns the living boards, or refuses a signed request that not all of them can carry out. key has signed it.
func Admit(request signed.Request, key string, reports control.Reports) ([]signed.Candidate, error) {
	boards, objections := candidates(request, reports)
	if objections = append(objections, request.Objections(key, boards)...); len(objections) > 0 {
		return nil, &exit.Failure{Code: exit.Refused, Problems: objections,
			Err: errors.New("some boards cannot take part in this rollout"), Hint: problem.NoBoardChanged.Remedy()}
	}
	return boards, nil
}

// CheckPackage makes root's checks of a package before any board is bothered with it.
func CheckPackage(p signed.Package, r io.Reader) error {
	f, err := os.CreateTemp("", "muster-*.deb")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := errors.Join(p.Copy(f, r), f.Close()); err != nil {
		return err
	}
	return p.CheckFile(f.Name())
}

func followedSerial(f *control.Following, kind rollout.Kind) int64 {
	return signed.Record{Package: f.Package, Reboot: f.Reboot}.Serial(kind)
}

// candidates returns the living boards, and an objection for those of which too little is known.
func candidates(request signed.Request, reports control.Reports) (boards []signed.Candidate, objections []problem.Problem) {
	silent := slices.Clone(reports.Silent)
	for i, r := range reports.Boards {
		if r.Following == nil {
			silent = append(silent, r.Name)
			continue
		}
		b := signed.Board{Version: r.Version, Arch: r.Following.Arch, Followed: followedSerial(r.Following, request.Kind)}
		boards = append(boards, signed.Candidate{Board: b, Name: r.Name, Keys: r.Settings["owner_keys"], Room: r.Room,
			Disk: r.DiskFault(), Starts: i == 0})
	}
	if len(silent) > 0 {
		objections = append(objections, problem.TryAgain.Refuses("did not respond in time").ReportedBy(silent...))
	}
	return boards, objections
}

// Outcome is what the boards report about a signed request while no rollout is running.
type Outcome struct {
	failure         string
	unable, lagging []problem.Problem // one for each board
	Gone            []string
}

func outcomeOf(request signed.Request, id string, before, reports control.Reports) Outcome {
	// An agent that has restarted has forgotten the boards that are off.
	out := Outcome{Gone: slices.Concat(before.Gone, reports.Gone)}
	for _, r := range before.Boards {
		out.Gone = append(out.Gone, r.Name)
	}
	slices.Sort(out.Gone)
	out.Gone = slices.Compact(out.Gone)
	for _, name := range reports.Silent {
		out.lagging = append(out.lagging, problem.RequestRefused.Found("not responding").ReportedBy(name))
	}
	for _, r := range reports.Boards {
		out.Gone = slices.DeleteFunc(out.Gone, func(name string) bool { return name == r.Name })
		switch f := r.Following; {
		case f != nil && f.Failures[id] != "":
			out.failure = f.Failures[id]
		case f != nil && followedSerial(f, request.Kind) >= request.Serial:
		case f != nil && f.Troubles[id] != "":
			out.unable = append(out.unable, problem.Split(f.Troubles[id], f.Remedies[id]).ReportedBy(r.Name))
		default:
			out.lagging = append(out.lagging,
				problem.RolloutSaysWhy.Refuses("has not started the upgrade or reboot").ReportedBy(r.Name))
		}
	}
	return out
}

const (
	askBoardsEvery = time.Second
	// lagPatience is how long a board may lag while no rollout is running. It covers the time that the signed request
	// needs to reach all boards.
	lagPatience = 45 * time.Second
)

// Watch keeps o up to date. The wait ends when the living boards have carried out the signed request, or no more of
// them will.
func (o *Outcome) Watch(agent *control.Client, request signed.Request, id string, before control.Reports) Ended {
	var asked time.Time
	rolled := time.Now()
	return func(ctx context.Context, p control.Rollout) bool {
		if p.State == rollout.Running {
			rolled = time.Now()
		}
		if p.State == rollout.Halted {
			return true
		}
		if p.State == rollout.Running || time.Since(asked) < askBoardsEvery {
			return false
		}
		reports, err := agent.Ask(ctx, control.GetReports)
		if asked = time.Now(); err != nil {
			return false
		}
		*o = outcomeOf(request, id, before, reports)
		return o.failure != "" || len(o.lagging) == 0 || time.Since(rolled) > lagPatience
	}
}

// Err says why not all living boards have carried out the signed request. p is the last progress.
func (o *Outcome) Err(p control.Rollout) error {
	switch {
	case o.failure != "":
		return exit.Fail(o.failure, problem.SignedEnded.Remedy().Then(p.Remedy()))
	case len(o.unable)+len(o.lagging) > 0:
		return &exit.Failure{Code: exit.Failed, Err: errors.New("the rollout did not complete on all boards"),
			Problems: append(o.unable, o.lagging...), Hint: problem.SignedStands.Remedy()}
	}
	return nil
}
