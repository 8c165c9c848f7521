package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/etcdlog"
	"muster/bootstrap/etcd/internal/memlimit"
	"muster/internal/environ"
)

// EventKind is what a child reports about itself.
type EventKind string

// The events of a child come in this order, each at most once. The exceptions are members, progress, position,
// history, access, disk, space and defragmenting, which come any number of times. Members, position and history can
// come from started on. The values are transmitted, so EventPosition keeps the value "mark".
const (
	EventStarted  EventKind = "started"   // peers are served and the IDs are known; no quorum yet
	EventMembers  EventKind = "members"   // its own member list has changed, by replay of its log or by the quorum
	EventReady    EventKind = "ready"     // there is a leader and a quorum: clients are served
	EventProgress EventKind = "progress"  // the member leads, and what it sees of the others has changed
	EventPosition EventKind = "mark"      // how far it has applied its log has changed
	EventHistory  EventKind = "history"   // its log has entered another era
	EventAccess   EventKind = "access"    // whether access control shuts the agent out, or needs work, has changed
	EventDisk     EventKind = "disk"      // how much it has written, and how fast it did in the last hour
	EventCatchUp  EventKind = "catch-up"  // how far it has come, while it lags
	EventDiskWait EventKind = "disk-wait" // whether one of its threads waits for the disk has changed
	EventStopped  EventKind = "stopped"   // it has ended; always the last one
	eventFound    EventKind = "found"     // the result of an offline job

	EventCongestion    EventKind = "congestion"    // whether it leads over a link that is too slow for the log has changed
	EventSpace         EventKind = "space"         // the size of its database or its alarms have changed
	EventDefragmenting EventKind = "defragmenting" // it is busy with that until the next event space
	EventLoad          EventKind = "load"          // its keys or its clients have changed by a part of their limit
)

// eventBuffer is how many events a child keeps for a slow reader.
const eventBuffer = 32

// Event is one report of a child.
type Event struct {
	Kind EventKind
	// MemberID and ClusterID come with started and ready.
	MemberID, ClusterID string
	// Members comes with started and members: the list as this server has it, also
	// in its database. A quorum may have changed it since.
	Members []Member
	// Progress comes with progress, one for each member, sorted by ID. It is nil
	// if the member does not lead any more: nothing is known then.
	Progress []bootstrap.Progress
	// Position comes with EventPosition. It is the last entry that it had applied some seconds ago. It is
	// on this board's disk.
	Position bootstrap.LogPosition
	// History comes with history.
	History bootstrap.History
	// ShutOut comes with access: the agent may not change the membership or move leadership.
	ShutOut bool
	// AccessDuty comes with access too.
	AccessDuty bootstrap.AccessDuty
	// Used comes with disk: within so many ms 99 of 100 writes of its log were on the disk; 0: there were too few.
	// Written are the bytes that it has written since it began, to whatever file. Once it has ended, [Written] has
	// them.
	Used    int
	Written int64
	// CatchUp comes with catch-up, and Waits with disk-wait. Both come any number of times, Waits even before started.
	CatchUp bootstrap.CatchUp
	Waits   bool
	// Space and Alarmed come with space. Alarmed says that an alarm stands, or stood at the last report.
	Space   bootstrap.LocalSpace
	Alarmed bool
	// Congested comes with congestion, any number of times.
	Congested bool
	// Load comes with load, any number of times.
	Load bootstrap.Load
	// Why comes with stopped, in words; Child.Exit has it in full.
	Why   string
	found *jobResult
}

// Child is a running etcd.
type Child struct {
	cmd       *exec.Cmd
	stdin     io.WriteCloser
	events    chan Event
	done      chan struct{}
	logFilter *etcdlog.Filter
	oom       *memlimit.OOMWatch // used by the reader of standard output, and then by own

	started bool // it has said so; used like oom

	mu            sync.Mutex
	stopRequested bool
	killed        bool // by Kill
	exit          Exit
}

// Spawn is [Launch] and [Child.Configure] in one.
func Spawn(argv []string, c Config, log zerolog.Logger, inherit ...*os.File) (*Child, error) {
	child, err := Launch(argv, log, inherit...)
	if err != nil {
		return nil, err
	}
	return child, child.Configure(c)
}

// Launch starts argv as a child, which touches no file and no port until it is configured. argv must run [Serve]. The
// child gets a process group of its own, so that a Ctrl-C is the parent's alone,
// and an environment without what etcd or the service manager would take for
// theirs. Its log lines go to log. A child lives until it ends by itself, Stop
// is called, or this process ends.
//
// The child keeps the inherit files open for as long as it lives and does nothing
// with them: an flock(2) on one of them outlives this process until the child has
// ended too. The caller may close its own; LOCK_UN would take the lock from both.
//
// No parent-death signal is asked for: Linux sends it when the thread that
// started the child ends, and Go's threads come and go.
func Launch(argv []string, log zerolog.Logger, inherit ...*os.File) (*Child, error) {
	if len(argv) == 0 {
		return nil, errors.New("cannot start etcd: no command was given (this is a bug in Muster, please report it)")
	}
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = childEnv(os.Environ())
	cmd.ExtraFiles = inherit
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	stdin, errIn := cmd.StdinPipe()
	stdout, errOut := cmd.StdoutPipe()
	stderr, errLog := cmd.StderrPipe()
	if err := cmp.Or(errIn, errOut, errLog); err != nil {
		return nil, fmt.Errorf("cannot start etcd: %w", err)
	}
	oom := memlimit.WatchOOM("/", time.Now())
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("cannot start etcd: %w", err)
	}
	ch := &Child{
		cmd: cmd, stdin: stdin, logFilter: etcdlog.NewFilter(log), oom: oom,
		events: make(chan Event, eventBuffer), done: make(chan struct{}),
	}
	go ch.supervise(stdout, stderr)
	return ch, nil
}

// Configure tells a launched child which server to run. Call it once. After an error the child has ended.
func (c *Child) Configure(config Config) error {
	if config.LogLevel == "" {
		config.LogLevel = c.logFilter.ChildLevel()
	}
	text, err := json.Marshal(config)
	if err != nil {
		c.Kill()
		return fmt.Errorf("cannot start etcd: %w", err)
	}
	// It is far smaller than a pipe's buffer. If the child is dead already, its
	// exit tells more than this error.
	_, _ = c.stdin.Write(text)
	return nil
}

// supervise is the child's owner: it reads what the child says, waits for its end and
// closes done.
func (c *Child) supervise(stdout, stderr io.Reader) {
	var readers sync.WaitGroup
	readers.Go(func() { etcdlog.Lines(stdout, c.handleMessage) })
	readers.Go(func() { etcdlog.Lines(stderr, c.logFilter.Line) })
	// Wait closes the pipes, so all must be read before.
	readers.Wait()
	_ = c.cmd.Wait() // the process state tells it all
	words, crashed := c.logFilter.LastWords()
	stack := c.logFilter.LogStack()

	c.mu.Lock()
	c.exit = exitOf(c.cmd.ProcessState, c.stopRequested, crashed, words)
	c.exit.Starting, c.exit.Stack = c.exit.Kind == ExitPanic && !c.started, stack
	if c.exit.Signal == syscall.SIGKILL.String() && !c.stopRequested && !c.killed && c.oom.Killed() {
		c.exit.OutOfMemory, c.exit.LastWords = true, memlimit.OOMMessage
	}
	exit := c.exit
	c.mu.Unlock()
	c.push(Event{Kind: EventStopped, Why: exit.String()})
	close(c.events)
	close(c.done)
}

// handleMessage takes one line of the child's standard output.
func (c *Child) handleMessage(line []byte) {
	c.oom.Alive(time.Now())
	var m message
	if err := json.Unmarshal(line, &m); err != nil {
		c.logFilter.Line(line)
		return
	}
	switch m.Event {
	case EventStarted, EventReady:
		c.started = true
		if m.Event == EventReady {
			c.logFilter.Enter(etcdlog.Serving)
		}
		c.push(Event{Kind: m.Event, MemberID: m.Member, ClusterID: m.Cluster, Members: m.Members})
	case EventMembers, EventProgress, EventPosition, EventDisk:
		c.push(Event{Kind: m.Event, Members: m.Members, Progress: m.Progress, Position: m.Position, Used: m.Used,
			Written: m.Written})
	case EventAccess:
		c.push(Event{Kind: m.Event, ShutOut: m.ShutOut, AccessDuty: m.AccessDuty})
	case EventCatchUp, EventDiskWait:
		c.push(Event{Kind: m.Event, CatchUp: m.CatchUp, Waits: m.Waits})
	case EventSpace, EventDefragmenting:
		c.push(Event{Kind: m.Event, Space: m.Space, Alarmed: m.Alarmed})
	case EventCongestion:
		c.push(Event{Kind: m.Event, Congested: m.Congested})
	case EventLoad:
		c.push(Event{Kind: m.Event, Load: m.Load})
	case EventHistory:
		c.push(Event{Kind: m.Event, History: m.History})
	case eventFound:
		c.push(Event{Kind: m.Event, found: m.Found})
	case EventStopped:
		c.logFilter.SetExitReason(m.Why)
		c.logFilter.SetPanic(m.Stack)
	}
}

// push keeps an event for the reader and never waits for it: a child that talks
// must not stand still because nobody listens. It has one caller at a time, the
// reader of standard output and then own.
func (c *Child) push(e Event) {
	for {
		select {
		case c.events <- e:
			return
		default:
		}
		// The newest says how things are, so the oldest goes.
		select {
		case <-c.events:
		default:
		}
	}
}

// Events are the child's; the channel is closed after EventStopped. A child never
// waits for its reader: of more than 32 events that nobody has taken the oldest
// are lost.
func (c *Child) Events() <-chan Event { return c.events }

// Done is closed when the child has ended and Exit is known.
func (c *Child) Done() <-chan struct{} { return c.done }

// Exit is how the child ended; before Done its Kind is ExitUnknown.
func (c *Child) Exit() Exit {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.exit
}

// CutRevoked has the child read the list of revoked certificates again, and end the connections of those on it.
func (c *Child) CutRevoked() {
	// It fails if the child has ended, and its connections with it.
	_, _ = c.stdin.Write([]byte("\n"))
}

// SetWeakest tells the child what the other members can apply. Until then it goes by its own board.
func (c *Child) SetWeakest(w bootstrap.WeakestMember) {
	// It fails only if the child has ended.
	_ = json.NewEncoder(c.stdin).Encode(w)
}

// Stop asks the child to hand over its leadership and to end, which takes
// 2 s at most, and waits for that. If ctx ends before, the child is killed. It
// returns nil when the child has ended as requested (or had ended before), and
// the cause of ctx when it had to be killed. It may be called any number of
// times and at once.
func (c *Child) Stop(ctx context.Context) error {
	c.mu.Lock()
	first := !c.stopRequested
	c.stopRequested = true
	c.mu.Unlock()
	if first {
		c.logFilter.Enter(etcdlog.Ending)
		if err := c.cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
			// The end of its input is the same request.
			_ = c.stdin.Close()
		}
	}
	select {
	case <-c.done:
		return nil
	case <-ctx.Done():
	}
	err := c.cmd.Process.Kill()
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("cannot kill etcd: %w", err)
	}
	<-c.done
	return fmt.Errorf("etcd did not stop in time and was killed: %w", context.Cause(ctx))
}

// Kill ends the child at once, without handing over its leadership, and waits for
// that: for a board whose address is gone, which reaches no one to hand over to.
// The log on disk is safe at any moment.
func (c *Child) Kill() {
	c.mu.Lock()
	c.killed = true
	c.mu.Unlock()
	c.logFilter.Enter(etcdlog.Ending)
	// Its only error is that the child has ended already.
	_ = c.cmd.Process.Kill()
	<-c.done
}

// childEnv removes what would change the child: the variables of libraries, and the service manager's channel, which
// belongs to the parent alone. It lets the child listen by plain TCP: Go listens by Multipath TCP where it can
// (net.ListenConfig), whose sockets do not take the limit on silence.
func childEnv(parent []string) []string {
	var env []string
	var debug strings.Builder
	debug.WriteString("GODEBUG=multipathtcp=0")
	parent, _ = environ.Clean(parent)
	for _, v := range parent {
		switch name, value, _ := strings.Cut(v, "="); {
		case name == "NOTIFY_SOCKET", strings.HasPrefix(name, "WATCHDOG_"), strings.HasPrefix(name, "LISTEN_"):
		case name == "GODEBUG" && value != "":
			debug.WriteString("," + value)
		default:
			env = append(env, v)
		}
	}
	return append(env, debug.String())
}
