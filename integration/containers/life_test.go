package containers

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
)

var (
	lifeFor    = flag.Duration("life", 0, "how long TestLife begins new episodes")
	lifeSeed   = flag.Uint64("life-seed", 1, "chooses TestLife's boards, profile, commands and faults")
	lifeRemote = flag.Bool("life-laptop", false, "TestLife's owner runs all commands that it can from the laptop")
	lifeOnly   = flag.String("life-commands", "", "a regular expression for the commands of TestLife's owner")
)

// episode is one command of the owner, and what the world does meanwhile. The seed alone decides it, so a run can be
// replayed; only the race between the two differs.
type episode struct {
	command lifeAction
	at      int           // picks the board at which the owner types
	drop    time.Duration // after which the terminal drops; 0: never
	faults  []plannedFault
	remote  bool // the owner types on the laptop, if the command can come from there
}

func drawEpisode(r *rand.Rand, command lifeAction) episode {
	e := episode{command: command, at: r.IntN(60)}
	if r.IntN(4) == 0 {
		e.drop = time.Duration(1+r.IntN(3000)) * command.lasts / 3000
	}
	at := time.Duration(r.Int64N(int64(command.lasts)))
	for range 1 + r.IntN(2) {
		f := plannedFault{lifeFault: lifeFaults[r.IntN(len(lifeFaults))], victim: r.IntN(60), at: at,
			lasts: time.Duration(5+r.IntN(85)) * time.Second}
		if r.IntN(6) == 0 {
			f.lasts += lifeReplaceAfter
		}
		e.faults, at = append(e.faults, f), at+time.Duration(r.Int64N(int64(f.lasts)))
	}
	e.remote = r.IntN(2) == 0 || *lifeRemote
	return e
}

// TestLife lets an owner and the world act at once on packaged boards with the default times. `make life` runs it.
func TestLife(t *testing.T) {
	if *lifeFor == 0 {
		t.Skip("make life runs it")
	}
	commands := slices.DeleteFunc(slices.Clone(lifeActions), func(o lifeAction) bool {
		return !regexp.MustCompile(*lifeOnly).MatchString(o.name)
	})
	if len(commands) == 0 {
		t.Fatalf("no command is called %q", *lifeOnly)
	}
	r := rand.New(rand.NewPCG(*lifeSeed, 0))
	l := newLife(t, r)
	defer l.report()
	for i := 0; time.Since(l.born) < *lifeFor && !t.Failed(); i++ {
		if i%len(commands) == 0 {
			r.Shuffle(len(commands), func(a, b int) { commands[a], commands[b] = commands[b], commands[a] })
		}
		l.live(drawEpisode(r, commands[i%len(commands)]))
	}
	if !t.Failed() {
		outside.MustLeakNoGoroutine(t, must(t, l.in[0], "agent", "report", "-"), len(l.in))
	}
}

// live plays an episode, waits for the fleet to be whole, and checks what is left.
func (l *life) live(e episode) {
	l.episodes++
	l.reported = false
	l.chooseDesk(e.remote)
	c := e.command.prepare(l, l.in[e.at%len(l.in)])
	l.note("episode %d: %s on %s", l.episodes, e.command.name, c.on.Hostname())
	ended := make(chan int, 1)
	l.typing.Go(func() { ended <- l.typeIn(c, e.drop) })
	l.inflict(e.faults, c.impairs)
	code := <-ended
	if l.t.Failed() {
		return
	}
	l.await(c)
	if err := c.holds(l.t.Context()); err != nil {
		if code == 0 && !l.reported {
			l.t.Fatalf("the command succeeded, no board reported a failure, and yet: %v", err)
		}
		l.note("the owner repeats the command: %v", err)
		if c = c.again(); l.typeIn(c, 0) != 0 {
			l.t.Fatal("the repeated command fails, although the faults have ended")
		}
		l.await(c)
		if err := c.holds(l.t.Context()); err != nil {
			l.t.Fatalf("after the repeated command: %v", err)
		}
	}
	if c.then != nil {
		c.then()
		l.settle()
	}
	l.checkWrites()
}

// await gives a command the time to take effect.
func (l *life) await(c lifeCommand) {
	if !c.vital {
		l.settle()
		return
	}
	for end := time.Now().Add(time.Minute); c.holds(l.t.Context()) != nil && time.Now().Before(end); {
		time.Sleep(3 * time.Second)
	}
}

// typeIn runs a command until it ends or the terminal drops, and returns its exit code.
func (l *life) typeIn(c lifeCommand, drop time.Duration) int {
	ctx, cancel := context.WithTimeout(l.t.Context(), cmp.Or(drop, lifePatience))
	defer cancel()
	c.on.findInit()
	out, errs, code := c.on.Exec(ctx, "bash", "-eo", "pipefail", "-c", l.shell(c.on, c.script))
	l.note("%s# %s\n    exit %d: %s", c.on.Hostname(), c.script, code,
		strings.ReplaceAll(lastLines(strings.TrimSpace(out)+"\n"+errs, 4), "\n", "\n    "))
	if drop == 0 && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		l.t.Errorf("the command has not ended after %v", lifePatience)
	}
	return code
}

// note logs a step.
func (l *life) note(format string, args ...any) {
	l.t.Helper()
	l.t.Logf("%s  %s", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

func (l *life) report() {
	l.note("seed %d: %d episodes and %d true power cuts in %v; %d writes acknowledged", *lifeSeed, l.episodes, l.cuts,
		time.Since(l.born).Round(time.Second), l.writer.Acknowledged())
	if l.t.Failed() {
		l.t.Logf("replay with -life %v -life-seed %d -life-commands %q -life-laptop=%t", *lifeFor, *lifeSeed, *lifeOnly,
			*lifeRemote)
	}
}
