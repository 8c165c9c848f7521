package crashes

import (
	"regexp"
	"strings"

	"muster/internal/bugreport"
)

const (
	// maxOutput bounds what is kept of a crash's output. The goroutine that failed comes first.
	maxOutput = 64 << 10
	maxStack  = 4 << 10
)

var (
	// memoryWords are arguments and registers, which may hold pieces of a key.
	memoryWords = regexp.MustCompile(`0x[0-9a-f]+`)
	// urlPaths may hold a token, as that of alert.ping does.
	urlPaths = regexp.MustCompile(`(://[^\s"/]+/)[^\s"]+`)
	// parentNumber differs between two panics at the same place.
	parentNumber = regexp.MustCompile(` in goroutine \d+`)
)

// redact removes what may be secret from the output of a crash, and bounds it.
func redact(output string) string {
	output = urlPaths.ReplaceAllString(memoryWords.ReplaceAllString(bugreport.Scrub(output), "_"), "${1}...")
	return wholeLines(output, maxOutput)
}

func wholeLines(text string, most int) string {
	text = text[:min(len(text), most)]
	return text[:strings.LastIndexByte(text, '\n')+1]
}

// Stack returns the frames of the goroutine that panicked, or "". It leaves out the panic's message, which may quote a
// client's key.
func (p Previous) Stack() string {
	if p.Ending != Panic {
		return ""
	}
	_, frames, _ := strings.Cut(p.Output, "]:\n")
	frames, _, _ = strings.Cut(frames, "\n\n")
	return strings.TrimSpace(wholeLines(parentNumber.ReplaceAllString(frames, "")+"\n", maxStack))
}
