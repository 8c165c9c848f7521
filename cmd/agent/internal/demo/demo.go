package demo

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"muster/cmd/agent/internal/output"
)

// MaxBoards limits the size of a demo: each board is an agent process, and each voter an etcd process too.
const MaxBoards = 15

const (
	demoGrace   = 5 * time.Second // for the boards to shut down cleanly
	demoLogTail = 15              // lines of each log that are shown after a timeout
)

// Options are the flags of "agent demo".
type Options struct {
	Boards         int           // 0: four, or as many as the fleet in Keep has
	Keep           string        // directory that outlasts the demo; "": a temporary one
	ExitAfterReady bool          // return as soon as every board has its role
	Timeout        time.Duration // until every board has its role
}

// Host is the demo's view of its own process.
type Host struct {
	Executable string // the agent binary that the boards run
	Environ    []string
	Now        func() time.Time
	Stdout     io.Writer
	Colour     bool
	// Keyboard returns a reader that ends with the context. Nil if standard input is not a terminal.
	Keyboard func(context.Context) io.Reader
}

// Error is a failure for which the demo has a hint.
type Error struct {
	Err     error
	Hint    string
	Usage   bool     // the options are at fault
	Timeout bool     // the fleet was not ready in time
	Logs    []string // after a timeout, the end of each board's log
}

func (e *Error) Error() string { return e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

func usage(hint, format string, args ...any) error {
	return &Error{Usage: true, Err: fmt.Errorf(format, args...), Hint: hint}
}

// Run starts the boards and shows them until ctx ends or the viewer quits. It leaves no process behind, and no file
// outside of Options.Keep. The calling process must have no other children: Run kills them as orphans.
func Run(ctx context.Context, h Host, o Options) (err error) {
	if err := adoptOrphans(); err != nil {
		return err
	}
	g, err := prepareGround(o.Keep, o.Boards)
	if err != nil {
		return err
	}
	defer func() {
		if e := g.remove(); e != nil && err == nil {
			err = fmt.Errorf("remove the folder of the demo: %w", e)
		}
	}()
	var boards []*demoBoard
	for n := range g.addresses {
		boards = append(boards, g.board(n+1, h.Executable, boardEnviron(h.Environ)))
	}
	fleet := newDemoFleet(boards, h.Now)
	fleet.kept = g.kept
	defer fleet.shutdown(demoGrace)
	if err := fleet.powerOnAll(); err != nil {
		return err
	}
	return h.playDemo(ctx, fleet, o)
}

// boardEnviron is what boards inherit: not what was meant for this process.
func boardEnviron(environ []string) []string {
	var all []string
	for _, v := range environ {
		name, _, _ := strings.Cut(v, "=")
		switch {
		case strings.HasPrefix(name, "MUSTER_"), strings.HasPrefix(name, "ETCDCTL_"),
			name == "NOTIFY_SOCKET", name == "WATCHDOG_USEC", name == "WATCHDOG_PID":
		default:
			all = append(all, v)
		}
	}
	return all
}

// playDemo shows the fleet until the viewer or a signal ends it. All goroutines
// that it starts have ended when it returns.
func (h Host) playDemo(ctx context.Context, fleet *demoFleet, o Options) error {
	ctx, quit := context.WithCancel(ctx)
	var beside sync.WaitGroup
	defer beside.Wait()
	defer quit()
	beside.Go(func() { fleet.poll(ctx) })
	beside.Go(func() { h.showDemo(ctx, fleet) })
	if h.Keyboard != nil {
		beside.Go(func() { h.readDemoKeys(ctx, fleet, quit) })
	}

	waiting, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	ready := fleet.until(waiting, allPlaced)
	switch {
	case ctx.Err() != nil:
		return nil
	case !ready && o.ExitAfterReady:
		quit()
		beside.Wait()
		return demoNotReady(fleet, o.Timeout)
	case !ready:
		fleet.say("not all boards have a place after %v; their logs: %s", o.Timeout, fleet.boards[0].logPath())
		if !fleet.until(ctx, allPlaced) {
			return nil
		}
	}
	views, _, founded, _ := fleet.snapshot()
	if o.ExitAfterReady {
		quit()
		beside.Wait()
		_, err := fmt.Fprintln(h.Stdout, demoSummary(views, founded, fleet.kept))
		return err
	}
	fleet.say("%s", demoSummary(views, founded, fleet.kept))
	if err := fleet.tour(ctx); err != nil && ctx.Err() == nil {
		fleet.say("the tour ends early: %v", err)
	}
	if ctx.Err() == nil {
		for _, line := range howToPlay(fleet.boards[0]) {
			fleet.say("%s", line)
		}
	}
	<-ctx.Done()
	return nil
}

// demoNotReady shows the end of each board's log: that is where the reason is.
func demoNotReady(fleet *demoFleet, patience time.Duration) error {
	views, _, _, _ := fleet.snapshot()
	f := &Error{Timeout: true, Err: fmt.Errorf("not all boards have a place after %v", patience),
		Hint: `"agent demo --keep DIR" keeps the logs`}
	for i, v := range views {
		_, state, why := v.telling()
		f.Logs = append(f.Logs, fmt.Sprintf("--- %s: %s, %s: %s", v.Name, v.power(), state, why))
		data, err := os.ReadFile(fleet.boards[i].logPath())
		if err != nil {
			f.Logs = append(f.Logs, err.Error())
			continue
		}
		lines := strings.Split(strings.TrimRight(string(data), "\n"), "\n")
		f.Logs = append(f.Logs, lines[max(0, len(lines)-demoLogTail):]...)
	}
	return f
}

// showDemo shows the fleet: repainted on a terminal, else a line for whatever
// is new.
func (h Host) showDemo(ctx context.Context, fleet *demoFleet) {
	if output.IsTerminal(h.Stdout) {
		h.paintDemo(ctx, fleet)
		return
	}
	before, _, _, _ := fleet.snapshot()
	told := 0
	for {
		views, said, _, old := fleet.snapshot()
		for _, line := range demoChanges(before, views) {
			fmt.Fprintf(h.Stdout, "%6.1fs  %s\n", fleet.elapsed().Seconds(), line)
		}
		for _, line := range said[told:] {
			fmt.Fprintln(h.Stdout, line)
		}
		before, told = views, len(said)
		select {
		case <-ctx.Done():
			return
		case <-old:
		}
	}
}

func (h Host) paintDemo(ctx context.Context, fleet *demoFleet) {
	display := output.NewScreen(h.Stdout, "> ")
	colours := output.Palette(h.Colour)
	told := 0
	pace := time.NewTicker(demoPoll)
	defer pace.Stop()
	for {
		views, said, founded, old := fleet.snapshot()
		width, height := display.Size()
		table := fleetTable(views, fleet.elapsed(), founded, fleet.kept, colours)
		// A key was pressed, or something else moved the cursor: paint afresh
		// whenever there is something new to tell.
		display.Paint(demoScreen(table, said, width, height), len(said) != told)
		told = len(said)
		select {
		case <-ctx.Done():
			fmt.Fprintln(h.Stdout)
			return
		case <-old:
		}
		// There is news more often than eyes and serial lines can take.
		select {
		case <-ctx.Done():
		case <-pace.C:
		}
	}
}

// readDemoKeys switches boards as the viewer says, until ctx ends.
func (h Host) readDemoKeys(ctx context.Context, fleet *demoFleet, quit func()) {
	lines := bufio.NewScanner(h.Keyboard(ctx))
	for lines.Scan() {
		key, err := parseDemoKey(lines.Text(), len(fleet.boards))
		switch {
		case err != nil:
			fleet.say("%v", err)
		case key.quit:
			quit()
			return
		case key.board > 0:
			on, err := fleet.toggle(key.board)
			switch {
			case err != nil:
				fleet.say("%v", err)
			case on:
				fleet.say("you gave board-%d its power back", key.board)
			default:
				fleet.say("you cut the power of board-%d", key.board)
			}
		default:
			fleet.say("a board's number, or q")
		}
	}
}
