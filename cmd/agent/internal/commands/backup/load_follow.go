package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
)

const (
	loadPoll = 500 * time.Millisecond
	// agentRestartTime is how long a command on a board waits for its agent. A laptop waits across gaps anyway.
	agentRestartTime = time.Minute
)

var errNoPostgreSQL = exit.New(exit.Failed, errors.New("the board that answers has not set up PostgreSQL"),
	problem.NoPostgreSQL.Remedy())

// load follows the load of one dump.
type load struct {
	*Group
	dump    soundDump
	request control.Loading
	say     func(string) // prints a line of progress, unless it is the same as the last
	created bool         // the boards create a new database for it
}

func (g *Group) newLoad(dump soundDump, timeout time.Duration, gone []string) *load {
	print, last := g.ProgressLines(), ""
	return &load{Group: g, dump: dump,
		request: control.Loading{SHA256: dump.checksum, Version: dump.Version, Gone: gone, Timeout: timeout},
		say: func(text string) {
			if g.Laptop.Fleet == nil { // on a laptop, the line may begin with a board's name
				text = plain.Capital(text)
			}
			if text != last {
				last = text
				print(text)
			}
		}}
}

func (l *load) ask(ctx context.Context, route control.Route[control.Loading, control.LoadState]) (
	state control.LoadState, err error) {
	began := time.Now()
	for range poll.Every(ctx, loadPoll) {
		err = l.Client().AcrossGaps(ctx, func(ctx context.Context) (err error) {
			state, err = l.Client().Call(ctx, route, l.request)
			return err
		})
		if !errors.Is(err, control.ErrNoAgent) || time.Since(began) > agentRestartTime {
			break
		}
	}
	return shownLoad(state, l.Reader()), orTooOld(err)
}

// shownLoad returns the state with the board's words as the reader is to see them.
func shownLoad(state control.LoadState, r wording.Reader) control.LoadState {
	state = output.Escaped(state)
	state.Waiting, state.Failure = r.Reported(state.Waiting), r.Reported(state.Failure)
	return state
}

// prepare waits until the board knows what the load would do. The state is Started if an earlier run of the command has
// begun it.
func (l *load) prepare(ctx context.Context) (state control.LoadState, err error) {
	began := time.Now()
	for range poll.Every(ctx, time.Second) {
		switch state, err = l.ask(ctx, control.GetLoadState); {
		case err != nil:
			return state, err
		case state.Absent:
			return state, errNoPostgreSQL
		case state.Started:
			l.Note("an earlier run of this command has already begun to load this dump")
			return state, nil
		case state.Waiting == "":
			return state, nil
		case time.Since(began) > l.request.Timeout:
			return state, exit.New(exit.Timeout, fmt.Errorf("timed out after %v, %s", l.request.Timeout, state.Waiting),
				problem.Hint(`nothing was loaded. Run "agent status" to see what PostgreSQL is doing`))
		default:
			l.say(state.Waiting)
		}
	}
	return state, exit.Fail("interrupted", "nothing was loaded")
}

// run carries out a load that has been prepared and confirmed.
func (l *load) run(ctx context.Context, state control.LoadState) (err error) {
	if l.created = state.Creates; !state.Started {
		if state, err = l.start(ctx); err != nil {
			return err
		}
	}
	l.request.Follows = true
	for range poll.Every(ctx, loadPoll) {
		if state, err = l.ask(ctx, control.GetLoadState); err != nil || !state.Started || state.Done || state.Failure != "" {
			break
		}
		if state.Waiting != "" {
			l.say(state.Waiting)
		} else if state.Percent > 0 {
			l.say(percentText(state.Percent, l.dump.Size))
		}
	}
	switch {
	case ctx.Err() != nil:
		return exit.Fail("interrupted", problem.Note("the board continues with the load").Then(l.again("to see the result")))
	case err != nil && !errors.Is(err, control.ErrRefused):
		return exit.New(exit.Of(err).Code, fmt.Errorf("the result of the load is not known: %w", err), l.again("to find out"))
	case !state.Started:
		return exit.Fail("the board's agent has restarted during the load", l.again("to finish the load"))
	}
	_ = l.Client().Send(ctx, control.ForgetLoad, l.request.SHA256) // otherwise the next run only reports this result again
	if !state.Done {
		return exit.Fail("the load has failed: "+state.Failure, l.again("once the cause is corrected"))
	}
	l.say("The dump has been loaded, and PostgreSQL takes writes")
	if l.created {
		return l.Println("The role postgres has a new password. Clients that have a copy of the service file need the new one, from " +
			l.Reader().Quoted("agent etcdctl get --print-value-only /cards/postgresql/service") + ".")
	}
	return nil
}

func (l *load) start(ctx context.Context) (state control.LoadState, err error) {
	l.say("Sending the dump to the board (" + output.Size(&l.dump.Size) + ")")
	if l.request.Upload, err = l.Client().Upload(ctx, l.dump.file, l.dump.Size); err != nil {
		return state, exit.New(exit.Of(err).Code, err, l.again("nothing was loaded. To try again"))
	}
	defer l.Client().Send(ctx, control.ReleaseTransfer, l.request.Upload) // the load keeps the file open
	if state, err = l.ask(ctx, control.StartLoad); err != nil {
		return state, cli.NotAccepted(err)
	}
	return state, nil
}

// again names the command that repeats or follows this load.
func (l *load) again(why string) problem.Remedy {
	return problem.Hint("{WHY}, run `agent postgresql load {FILE}`", why, quote.Shell(l.dump.Path))
}
