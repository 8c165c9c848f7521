package agent

import (
	"muster/agent/control"
	"muster/agent/internal/crashes"
	"muster/internal/linux"
	"muster/internal/problem"
	"muster/systemd"
)

// recordStart finds out how the previous run ended, and records that in the event "started".
func (a *Agent) recordStart() {
	b := &a.board
	ifBooted := crashes.None
	if b.abrupt {
		ifBooted = crashes.Power
	} else if len(a.reports.events.After(0)) > 0 {
		ifBooted = crashes.Clean
	}
	var err error
	if b.run, err = crashes.Begin(b.config.RunDir, systemd.BootID(), b.config.Version, ifBooted); err != nil {
		b.log.Warn().Err(err).Msg("cannot record this start of the agent, so a crash may not be reported. Check the " +
			"free space of the run directory")
	}
	previous := b.run.Previous
	a.reports.events.Add(startedEvent(b.config.Version, previous, a.reports.events.After(0)))
	if previous.Crashed() {
		b.log.Warn().Msg("the agent's previous run " + previous.Words() + ". No action is needed unless this repeats")
	}
	if previous.Output == "" || a.reports.events == nil { // without events, the directory may be a newer version's
		return
	}
	if err := b.dir.KeepCrashOutput(previous.Output); err != nil {
		b.log.Warn().Err(err).Msg("could not save the output of the agent's crash. Check this board's disk")
	}
}

func startedEvent(version string, previous crashes.Previous, earlier []control.Event) control.Event {
	e := control.Event{Kind: "agent", Name: "started", Text: "agent " + version + " started", Cause: string(previous.Ending)}
	if words := previous.Words(); words != "" {
		e.Text += ". The previous run " + words
	}
	if stack := previous.Stack(); stack != "" && !hasStack(earlier, stack) {
		e.Stack, e.Hint, e.Steps = stack, problem.Bug.Remedy().String(), problem.Bug.Remedy().Steps
	}
	return e
}

func (b *board) crashWarning() problem.Problem { return b.run.Problem(linux.Uptime()) }

// recordEnd tells the next run that this one has not crashed.
func (a *Agent) recordEnd() {
	if err := a.board.run.End(); err != nil {
		a.board.log.Warn().Err(err).Msg("could not record a clean stop, so the next start will report a crash. No " +
			"action is needed")
	}
}
