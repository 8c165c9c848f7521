// Package exit turns an error into an exit code, a message and a hint. Doing that in one place makes all commands
// report the same fault in the same way.
package exit

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime"
	"strings"

	"muster/agent"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/via"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
	"muster/profiles"
)

// Exit codes, as promised to owners and scripts.
const (
	Done     = 0
	Failed   = 1
	BadUsage = 2
	NoAgent  = 3
	Timeout  = 4
	Refused  = 5
)

// Meanings explains the exit codes in agent(8) and docs/reference/commands.md.
var Meanings = [...]string{
	Done:     "done",
	Failed:   "failed",
	BadUsage: "incorrect usage or invalid profile",
	NoAgent:  "the agent is not reachable",
	Timeout:  "timed out waiting",
	Refused:  "refused because it is not safe",
}

// Failure is how a command ends when it does not end well. It is printed as
//
//	agent: what: why
//	  hint: what to do next
type Failure struct {
	Code int
	What string // the command; "" for the program itself
	Err  error  // the reason; nil prints only the lines
	Hint problem.Remedy
	// Lines, and then Problems, are printed before the reason.
	Lines    []string
	Problems []problem.Problem
}

func (f *Failure) Error() string {
	if f.Err == nil {
		return fmt.Sprintf("exit code %d", f.Code)
	}
	return f.Err.Error()
}

func (f *Failure) Unwrap() error { return f.Err }

// Print writes the failure for a person.
func (f *Failure) Print(w io.Writer, reader wording.Reader) {
	for _, line := range f.Lines {
		fmt.Fprintln(w, output.Printable(line))
	}
	for _, p := range f.Problems {
		fmt.Fprintln(w, output.Printable(reader.About(p).Problem(p)))
	}
	if f.Err == nil {
		return
	}
	text := "agent: "
	if f.What != "" {
		text += f.What + ": "
	}
	p, remedy := problem.Of(f.Err), f.Hint
	if len(p.Remedy.Steps) > 0 { // the error's own remedy comes first
		remedy = problem.Remedy{Cause: p.Remedy.Cause, Steps: p.Remedy.Steps.Union(f.Hint.Steps)}
	}
	text += output.OneLine(plain.Error(p.Fault)) + "\n"
	if hint := reader.Remedy(remedy); hint != "" && output.IsTerminal(w) {
		text += "  hint: " + reader.List(remedy, len("  hint: ")) + "\n"
	} else if hint != "" { // scripts are promised one line
		text += "  hint: " + output.OneLine(hint) + "\n"
	}
	_ = output.Print(w, text, len("  hint: "))
}

// Hint is a remedy, or a text that reads the same on a board and on a laptop.
type Hint interface{ string | problem.Remedy }

// Usage is a failure of the command line itself.
func Usage[H Hint](hint H, format string, args ...any) *Failure {
	return New(BadUsage, fmt.Errorf(format, args...), hint)
}

// New gives err an exit code and a hint.
func New[H Hint](code int, err error, hint H) *Failure {
	remedy, isRemedy := any(hint).(problem.Remedy)
	if !isRemedy {
		remedy = problem.Note(fmt.Sprint(hint))
	}
	return &Failure{Code: code, Err: err, Hint: remedy}
}

// Fail is a failure with exit code 1.
func Fail[H Hint](why string, hint H) *Failure { return New(Failed, errors.New(why), hint) }

// Refuse is a failure with exit code 5.
func Refuse(why string, remedy problem.Remedy) *Failure {
	return New(Refused, errors.New(why), remedy)
}

// Decline is Refuse for a whole problem.
func Decline(p problem.Problem) *Failure { return Refuse(p.Fault, p.Remedy) }

// OfRefusal makes the remedy of the agent's refusal the hint. otherwise is the hint of a refusal without a remedy.
func OfRefusal(err error, otherwise problem.Remedy) *Failure {
	if p := problem.Of(err); len(p.Remedy.Steps) > 0 {
		return Decline(p)
	}
	return New(Refused, err, otherwise)
}

// On puts the name of a board before a failure that is about that board, or has its words. It returns nil for nil.
func On(board string, err error) error {
	if err == nil {
		return nil
	}
	named := *Of(err)
	named.Err = fmt.Errorf("%s: %w", board, named.Err)
	return &named
}

// Silent ends the process with a code and says nothing: all is said.
func Silent(code int) *Failure { return &Failure{Code: code} }

// Of gives any error its exit code and, where there is a next step, its hint.
func Of(err error) *Failure {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f
	}
	f := &Failure{Code: Failed, Err: err}
	var problems profiles.Problems
	var foreign *placing.ForeignFleetError
	switch {
	case errors.As(err, &problems):
		f.Code = BadUsage
		for _, p := range problems {
			f.Lines = append(f.Lines, p.Error())
		}
		f.Err = fmt.Errorf("the profile is not valid: %s", output.Count(len(problems), "problem"))
		f.Hint = problem.Hint(`fix the profile, then check it with "agent profile check FILE"`)
	case errors.As(err, &foreign):
		f.Code = Refused
		f.Hint = problem.OtherFleet.Remedy()
	case errors.Is(err, statedir.ErrNewer):
		f.Code = Refused
		f.Hint = problem.FileTooNew.Remedy()
	case errors.Is(err, placing.ErrIdentity):
		f.Hint = problem.IdentityUnreadable.Remedy()
	case errors.Is(err, agent.ErrSecondAgent):
		f.Code = Refused
		f.Hint = problem.SecondAgent.Remedy()
	case errors.Is(err, control.ErrRefused):
		return OfRefusal(err, problem.RequestChangedNothing.Remedy())
	case errors.Is(err, agent.ErrNoIdentity):
		f.Hint = problem.IdentityMissing.Remedy()
	case RemoteRemedy(err).Cause != "":
		if f.Hint = RemoteRemedy(err); errors.Is(err, control.ErrNoAgent) {
			f.Code = NoAgent
		}
	case errors.Is(err, control.ErrNoAgent):
		f.Code = NoAgent
		f.Hint = problem.AgentSilent.Remedy()
		if errors.Is(err, fs.ErrPermission) {
			f.Hint = problem.SocketForbidden.Remedy()
		}
	case errors.Is(err, fs.ErrPermission):
		f.Hint = problem.NeedsRoot.Remedy()
	}
	return f
}

// RemoteRemedy says what to do when no board can be read. It returns no remedy for any other error.
func RemoteRemedy(err error) problem.Remedy {
	none, notFound := errors.AsType[*remote.NotFoundError](err)
	broken, _ := errors.AsType[*via.Error](err)
	switch {
	case errors.Is(err, remote.ErrSecret):
		return problem.RemoteSecret.Remedy()
	case errors.Is(err, control.ErrLost):
		return problem.RemoteLost.Remedy()
	case errors.As(err, new(*remote.StandInError)):
		return problem.RemoteStandIn.Remedy()
	case notFound && none.Via != "":
		return problem.ViaNotFound.Remedy(quote.Shell(none.Via))
	case errors.Is(err, via.ErrNoSSH):
		return problem.ViaNoSSH.Remedy()
	case errors.Is(err, via.ErrConnect):
		return problem.ViaConnect.Remedy(quote.Shell(broken.Host))
	case broken != nil && broken.OldKey.Name != "":
		return ChangedKeys(broken.OldKey)
	case errors.Is(err, via.ErrLogin):
		return problem.ViaLogin.Remedy(quote.Shell(broken.Host))
	case errors.Is(err, via.ErrForbidden):
		return problem.ViaForbidden.Remedy(quote.Shell(broken.Host))
	case notFound && runtime.GOOS == "darwin":
		return problem.RemoteNotFoundOnMac.Remedy()
	case notFound:
		return problem.RemoteNotFound.Remedy()
	}
	return problem.Remedy{}
}

// ChangedKeys says what to do if hosts no longer show the keys that ssh has stored for them.
func ChangedKeys(keys ...via.OldKey) problem.Remedy {
	var commands []string
	for _, key := range keys {
		commands = append(commands, "`"+key.Removal()+"`")
	}
	return problem.HostKeyChanged.Remedy(strings.Join(commands, " and "))
}
