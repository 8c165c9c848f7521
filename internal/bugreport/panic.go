package bugreport

import (
	"regexp"
	"strings"
)

// maxCrashOutput is enough for the goroutine that failed, which comes first.
const maxCrashOutput = 16 << 10

var (
	// memoryWords are arguments and registers, which may hold pieces of a key.
	memoryWords = regexp.MustCompile(`0x[0-9a-f]+`)
	// crashBegins matches the first line of a crash as a JSON string.
	crashBegins = regexp.MustCompile(`^"(panic:|fatal error:|unexpected fault address|SIG[A-Z]+:)`)
	// runtimeLine matches what the Go runtime itself prints above the stacks.
	runtimeLine = regexp.MustCompile(`^(\s*panic: |fatal error: |runtime: |runtime stack:|SIG[A-Z]+: |\[signal |PC=|\s*$)`)
	// runtimePanic matches the messages of the Go runtime, which have only numbers and types.
	runtimePanic = regexp.MustCompile(`^(runtime error: |interface conversion: |assignment to entry in nil map|` +
		`(close of|send on) (closed|nil) channel)[^\n]*$`)
)

// withoutPanicMessage cuts a text off after "panic: ", unless the message comes from the Go runtime. Any other message
// may contain a key or a value, in a form that no mask recognizes.
func withoutPanicMessage(text string) string {
	before, message, found := strings.Cut(text, "panic: ")
	if !found || runtimePanic.MatchString(message) {
		return text
	}
	return before + "panic: " + omitted
}

// CrashOutput returns the beginning of what the Go runtime printed for a crash, without secrets or user data.
func CrashOutput(output string) string {
	var clean strings.Builder
	stacks := false
	for line := range strings.Lines(Scrub(output)) {
		line = strings.TrimSuffix(line, "\n")
		stacks = stacks || strings.HasPrefix(line, "goroutine ") // the runtime indents the further lines of a message
		if !stacks && !runtimeLine.MatchString(line) {
			continue
		}
		if line = memoryWords.ReplaceAllString(withoutPanicMessage(line), "_"); clean.Len()+len(line) >= maxCrashOutput {
			break
		}
		clean.WriteString(line + "\n")
	}
	return clean.String()
}
