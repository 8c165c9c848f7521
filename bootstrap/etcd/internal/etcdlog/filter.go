package etcdlog

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/internal/bugreport"
)

// maxLine is the length in bytes at which a child's log line is truncated.
const maxLine = 64 << 10

// maxWords is the length in bytes at which a child's last words are truncated.
const maxWords = 500

// Phase is the stage of a child's life.
type Phase int

const (
	Starting Phase = iota
	Serving
	Ending // the parent asked it to stop
)

// Filter forwards a child's log lines to the parent's logger, demotes noise to debug level, and remembers the last
// words, which explain why the child ended.
type Filter struct {
	log zerolog.Logger

	mu         sync.Mutex
	phase      Phase
	words      string // the last line at level warn or above
	exitReason string // the reason for the exit, from the child or the Go runtime
	crashed    bool   // exitReason comes from the Go runtime
	stack      bugreport.Stack
	told       repeats
}

// NewFilter returns a filter that forwards to log.
func NewFilter(log zerolog.Logger) *Filter { return &Filter{log: log, told: repeats{}} }

// ChildLevel returns the level at which a child must log so that the filter misses no line; see displayLevel.
func (r *Filter) ChildLevel() string {
	if max(r.log.GetLevel(), zerolog.GlobalLevel()) <= zerolog.DebugLevel {
		return zerolog.InfoLevel.String()
	}
	return zerolog.WarnLevel.String()
}

// Line handles one line of standard error: JSON from etcd, written by bridge, or plain text such as the Go runtime's
// crash report.
func (r *Filter) Line(b []byte) {
	if len(bytes.TrimSpace(b)) == 0 {
		return
	}
	fields := map[string]any{}
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.UseNumber() // IDs and revisions have more digits than a float64
	if err := dec.Decode(&fields); err != nil {
		r.text(string(b))
		return
	}
	name, _ := fields[zerolog.LevelFieldName].(string)
	level, err := zerolog.ParseLevel(name)
	if err != nil || name == "" {
		level = zerolog.InfoLevel
	}
	text, _ := fields[zerolog.MessageFieldName].(string)
	delete(fields, zerolog.LevelFieldName)
	delete(fields, zerolog.MessageFieldName)
	delete(fields, zerolog.TimestampFieldName)

	r.mu.Lock()
	words := withError(text, fields)
	if level >= zerolog.WarnLevel && !ContainsAny(alwaysNoise, words) {
		r.words = words
	}
	if level = displayLevel(level, words, r.phase); level == zerolog.WarnLevel && r.told.again(text, fields, time.Now()) {
		level = zerolog.DebugLevel
	}
	r.mu.Unlock()
	r.log.WithLevel(level).Fields(fields).Msg(text)
}

// text forwards plain text. Of a crash report it logs the first line as an error and the stacks at debug level;
// the one that matters follows when the child has ended.
func (r *Filter) text(line string) {
	r.mu.Lock()
	r.stack.Add(line)
	s := strings.TrimSpace(line)
	_, crash := bugreport.BeginsCrash(s)
	if crash && r.exitReason == "" {
		r.exitReason, r.crashed = s, true
	}
	level := zerolog.DebugLevel
	if crash {
		level = zerolog.ErrorLevel
	}
	if !r.crashed {
		// Not etcd and not a crash: a loader's error, a wrong command.
		level = zerolog.WarnLevel
		r.words = s
	}
	r.mu.Unlock()
	r.log.WithLevel(level).Msg(s)
}

// SetExitReason records the reason that the child gave for its exit. A requested stop has none.
func (r *Filter) SetExitReason(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.exitReason = cmp.Or(r.exitReason, why)
}

// SetPanic records the stack that the child gave for its exit, in the words of the Go runtime.
func (r *Filter) SetPanic(report string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stack.Add(report)
}

// LogStack logs and returns the stack of the child's panic, if it had one.
func (r *Filter) LogStack() string {
	r.mu.Lock()
	frames := r.stack.String()
	r.mu.Unlock()
	if frames != "" {
		r.log.Error().Str("stack", frames).Msg("stack trace of the etcd crash")
	}
	return frames
}

// Enter advances the phase to p. The phase never goes back.
func (r *Filter) Enter(p Phase) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.phase = max(r.phase, p)
}

// LastWords returns the message that best explains the exit, and whether it is a crash report of the Go runtime.
func (r *Filter) LastWords() (words string, crashed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	words = cmp.Or(r.exitReason, r.words)
	if len(words) > maxWords {
		words = strings.ToValidUTF8(words[:maxWords], "") + "…"
	}
	return words, r.crashed
}

// displayLevel returns the level at which the parent logs a line from etcd. Info becomes debug, because a start alone
// has eighty lines, and so do warnings that indicate no fault. During a requested stop all warnings become debug,
// because the connections to peers close one by one, and so does etcd's error about its closed client port.
func displayLevel(level zerolog.Level, text string, p Phase) zerolog.Level {
	switch {
	case level == zerolog.InfoLevel:
		return zerolog.DebugLevel
	case level == zerolog.WarnLevel && p == Ending,
		level == zerolog.ErrorLevel && p == Ending && strings.Contains(text, "setting up serving from embedded etcd failed"),
		level <= zerolog.ErrorLevel && ContainsAny(alwaysNoise, text),
		level == zerolog.WarnLevel && p == Starting && ContainsAny(startNoise, text):
		return min(level, zerolog.DebugLevel)
	case level > zerolog.ErrorLevel && level < zerolog.NoLevel:
		// Fatal and panic end the child, not the parent.
		return zerolog.ErrorLevel
	default:
		return level
	}
}

// alwaysNoise lists the warnings and errors of etcd v3.7.5 that no owner can act on. A lost peer is still logged once,
// as "peer became inactive".
var alwaysNoise = []string{
	// Caused by Muster's settings: clients and health checks share a port, and JWT is unused.
	"Running http and grpc server on single port",
	"simple token is not cryptographically signed",
	// A new database has no version until the first snapshot (version/monitor.go
	// tries every 4 s).
	"Failed to detect schema version",
	"failed to update storage version",
	// Logged for each stream of a lost peer, and each time that peer dials in.
	"lost TCP streaming connection",
	"closed TCP streaming connection",
	"failed to find remote peer in cluster",
	// A read waited for an election, which is logged anyway.
	"request stats",
	"waiting for ReadIndex response took too long",
	"ignored out-of-date read index response",
	"timed out waiting for read index response",
	// Repeated for as long as a peer is off or unreachable.
	"prober detected unhealthy status",
	"failed to reach the peer URL",
	"failed to get version",
	// Refused membership changes. The leader's agent gets them as errors, retries, and reports what it waits for.
	"rejecting member add",
	"rejecting member promote",
	"rejecting member remove",
	"rejecting promote learner",
	// The agents look users and roles up, and several may add the same one at once. The caller gets the error.
	"auth: role not found",
	"auth: role already exists",
	"auth: user not found",
	"auth: user already exists",
	"auth: user name is empty",
	// Twice a minute for each board without a clock battery. etcd needs no common time.
	"prober found high clock drift",
}

// startNoise lists the warnings about peers that have not started yet.
var startNoise = []string{
	"failed to get cluster response",
	"failed hash kv request",
	"cannot fetch hash from",
	"failed to check hash",
	"peer became inactive",
	"rejected connection",
}

// ContainsAny reports whether text contains one of the known messages.
func ContainsAny(known []string, text string) bool {
	return slices.ContainsFunc(known, func(k string) bool { return strings.Contains(text, k) })
}

func withError(text string, fields map[string]any) string {
	if e, ok := fields["error"].(string); ok && e != "" {
		return text + ": " + e
	}
	return text
}

// Lines calls f with each line of r, truncated to maxLine. It always reads to the end, because a full pipe would block
// the writer.
func Lines(r io.Reader, f func([]byte)) {
	br := bufio.NewReaderSize(r, maxLine)
	for {
		line, err := br.ReadSlice('\n')
		cut := bytes.Clone(line)
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = br.ReadSlice('\n')
		}
		f(cut)
		if err != nil {
			return
		}
	}
}
