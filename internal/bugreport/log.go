package bugreport

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	maxLog   = 128 << 10 // bytes of all lines
	maxField = 2 << 10
	maxStack = 8 << 10 // functions, files and lines
)

// TimeFormat is that of the field "time".
const TimeFormat = "2006-01-02T15:04:05.000Z07:00"

// ApplicationField names the application that a line is about. The owner needs it in the log, but a bug report goes to
// strangers, and must pass through [WithoutApplications].
const ApplicationField = "application"

var applicationNames = regexp.MustCompile(`("` + ApplicationField + `":)` + quoted)

// WithoutApplications returns the lines of a log without the names of applications.
func WithoutApplications(lines []json.RawMessage) (clean []json.RawMessage) {
	for _, line := range lines {
		clean = append(clean, applicationNames.ReplaceAll(line, []byte(`${1}"`+omitted+`"`)))
	}
	return clean
}

// Log keeps the newest lines of the agent's JSON log. The zero value is ready; any goroutine may use it.
type Log struct {
	mu      sync.Mutex
	lines   []json.RawMessage
	size    int
	dropped int // lines before the first
	notify  func()
	// etcdPanics is set from the first line of a crash of etcd until its stack. The lines between may continue a panic's
	// message, and the dump of all goroutines would push everything else out of the log.
	etcdPanics bool
}

// Write takes one line. It never fails, so that the real log goes on; a line that is no JSON object is dropped.
func (l *Log) Write(p []byte) (int, error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(p, &fields) != nil || fields == nil {
		return len(p), nil
	}
	// Not by fields: etcd has a "from" of its own, which comes later in the line.
	etcd := bytes.Contains(p, []byte(`"from":"etcd"`))
	if etcd && l.continuesPanic(fields) {
		return len(p), nil
	}
	for name, value := range fields {
		if text := ""; bytes.Contains(value, []byte("panic: ")) && json.Unmarshal(value, &text) == nil {
			value = jsonString(withoutPanicMessage(text))
		}
		if etcd {
			value = withoutUserData(name, value)
		}
		if len(value) > maxField && (name != "stack" || len(value) > maxStack) {
			value = jsonString(omitted) // a part of it could hold a part of a secret, which no mask finds
		}
		fields[name] = value
	}
	if etcd {
		fields["from"] = jsonString("etcd")
	}
	fields["time"] = jsonString(time.Now().Format(TimeFormat))
	if line, err := json.Marshal(fields); err == nil {
		if notify := l.add(line); notify != nil {
			notify()
		}
	}
	return len(p), nil
}

// continuesPanic reports whether a line of etcd is one of those that the Go runtime prints after the first line
// of a crash.
func (l *Log) continuesPanic(fields map[string]json.RawMessage) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if string(fields["level"]) == `"debug"` {
		return l.etcdPanics
	}
	_, l.etcdPanics = BeginsCrash(strings.TrimPrefix(string(fields["message"]), `"`))
	return false
}

// Notify sets a function that is called after each new line. It must not block.
func (l *Log) Notify(notify func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.notify = notify
}

func (l *Log) add(line json.RawMessage) (notify func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines, l.size = append(l.lines, line), l.size+len(line)
	for l.size > maxLog {
		l.size -= len(l.lines[0])
		l.lines[0], l.lines = nil, l.lines[1:]
		l.dropped++
	}
	return l.notify
}

// Lines returns the lines, the oldest first. They have no user data, and are yet to be scrubbed.
func (l *Log) Lines() []json.RawMessage {
	_, lines := l.After(0)
	return lines
}

// After is like Lines, but leaves out those up to the given number. It also returns the number of its first line. The
// first line ever written has the number 1.
func (l *Log) After(number int) (first int, lines []json.RawMessage) {
	l.mu.Lock()
	defer l.mu.Unlock()
	skipped := min(max(number, l.dropped)-l.dropped, len(l.lines))
	return l.dropped + skipped + 1, slices.Clone(l.lines[skipped:])
}

// withoutUserData returns what may be kept of a field of etcd: numbers, booleans, and the fields that describe members.
func withoutUserData(name string, value json.RawMessage) json.RawMessage {
	var text string
	switch {
	case !bytes.ContainsRune(value, '"') && value[0] != '[', describesServer(name), name == ApplicationField:
		return value
	case !slices.Contains([]string{"message", "error", "last_words"}, name), json.Unmarshal(value, &text) != nil:
		return jsonString(omitted)
	}
	text = memoryWords.ReplaceAllString(text, "_")
	return jsonString(quotedText.ReplaceAllStringFunc(text, func(q string) string {
		if strings.HasPrefix(q, `"http://`) || strings.HasPrefix(q, `"https://`) {
			if !strings.Contains(text, ":"+q) { // a member's URL in an error of net/http, not a field of a request
				return q
			}
		}
		return omitted
	}))
}

func describesServer(field string) bool {
	return slices.Contains([]string{"level", "logger", "exit", "took", "path", "remote-addr", "address", "alarm",
		"stack", "denied-call"}, field) ||
		slices.ContainsFunc([]string{"-id", "_id", "-url", "-urls", "-duration", "-interval", "-timeout", "-version",
			"-size", "-dir"}, func(suffix string) bool { return strings.HasSuffix(field, suffix) })
}
