package bugreport

import (
	"path"
	"regexp"
	"strings"
)

// These bound the output of a crash, in bytes. The goroutine that failed comes first.
const (
	MaxCrash       = 64 << 10
	maxSharedCrash = 16 << 10
	maxFrames      = 4 << 10
)

var (
	// memoryWords are arguments and registers, which may hold pieces of a key.
	memoryWords = regexp.MustCompile(`0x[0-9a-f]+`)
	// urlPaths may hold a token, as that of alert.ping does.
	urlPaths    = regexp.MustCompile(`(://[^\s"/]+/)[^\s"]+`)
	crashBegins = regexp.MustCompile(`^(panic:|fatal error:|unexpected fault address|(SIG[A-Z]+):)`)
	// runtimeLine matches what the Go runtime itself prints above the stacks.
	runtimeLine = regexp.MustCompile(`^(\s*panic: |fatal error: |runtime: |runtime stack:|SIG[A-Z]+: |\[signal |PC=|\s*$)`)
	// runtimePanic matches the messages of the Go runtime, which have only numbers and types.
	runtimePanic = regexp.MustCompile(`^(runtime error: |interface conversion: |assignment to entry in nil map|` +
		`(close of|send on) (closed|nil) channel)[^\n]*$`)
)

// BeginsCrash reports whether a text begins like the Go runtime's output for a crash, and which signal that names, if any.
func BeginsCrash(text string) (signal string, crash bool) {
	if match := crashBegins.FindStringSubmatch(text); match != nil {
		return match[2], true
	}
	return "", false
}

// beginsStack relies on the Go runtime, which indents the further lines of a panic's message.
func beginsStack(line string) bool { return strings.HasPrefix(line, "goroutine ") }

// CrashForOwner returns the beginning of a crash's output without secrets. It keeps the panic's message, which may quote
// a client's data, so it is only for a private file on the board.
func CrashForOwner(output string) string {
	output = memoryWords.ReplaceAllString(Scrub(output), "_")
	return wholeLines(urlPaths.ReplaceAllString(output, "${1}..."), MaxCrash)
}

// CrashOutput returns the beginning of a crash's output without secrets or user data.
func CrashOutput(output string) string {
	var clean strings.Builder
	stacks := false
	for line := range strings.Lines(CrashForOwner(output)) {
		line = strings.TrimSuffix(line, "\n")
		if stacks = stacks || beginsStack(line); stacks || runtimeLine.MatchString(line) {
			clean.WriteString(withoutPanicMessage(line) + "\n")
		}
	}
	return wholeLines(clean.String(), maxSharedCrash)
}

func wholeLines(text string, most int) string {
	text = text[:min(len(text), most)]
	return text[:strings.LastIndexByte(text, '\n')+1]
}

// withoutPanicMessage cuts a text off after "panic: ", unless the message comes from the Go runtime. Any other message
// may contain a key or a value, in a form that no mask recognizes.
func withoutPanicMessage(text string) string {
	before, message, found := strings.Cut(text, "panic: ")
	if !found || runtimePanic.MatchString(message) {
		return text
	}
	return before + "panic: " + omitted
}

// Stack collects the first goroutine of a crash's output, which is the one that failed. It keeps each frame's function,
// file and line. Arguments may hold a client's data, and addresses would make equal stacks differ.
type Stack struct {
	goroutines int
	function   string // waits for its file
	frames     strings.Builder
}

// Add takes the next lines of the output, with their indentation.
func (s *Stack) Add(output string) {
	for line := range strings.Lines(output) {
		if beginsStack(line) {
			s.goroutines++
		}
		if s.goroutines == 1 && s.frames.Len() <= maxFrames {
			s.addLine(strings.TrimSpace(line))
		}
	}
}

func (s *Stack) addLine(line string) {
	if strings.Contains(line, ".go:") || strings.Contains(line, ".s:") {
		place, _, _ := strings.Cut(path.Base(line), " ")
		s.frames.WriteString(s.function + " " + place + "\n")
		return
	}
	s.function, _, _ = strings.Cut(line, " in goroutine ")
	if arguments := strings.LastIndexByte(s.function, '('); arguments > 0 && strings.HasSuffix(s.function, ")") {
		s.function = s.function[:arguments]
	}
}

func (s *Stack) String() string { return strings.TrimSpace(s.frames.String()) }
