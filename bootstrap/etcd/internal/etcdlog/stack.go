package etcdlog

import (
	"path"
	"strings"
)

// maxStack is the length in bytes after which further frames are left out.
const maxStack = 4 << 10

// stack collects the first goroutine of a report of the Go runtime, which is the one that failed. It keeps each frame's
// function, file and line. Arguments may hold a client's data, and addresses would make equal stacks differ.
type stack struct {
	goroutines int
	function   string // waits for its file
	frames     strings.Builder
}

// read takes the next line of the report.
func (s *stack) read(line string) {
	line = strings.TrimSpace(line)
	if strings.HasPrefix(line, "goroutine ") && strings.HasSuffix(line, "]:") {
		s.goroutines++
	}
	if s.goroutines != 1 || s.frames.Len() > maxStack {
		return
	}
	place, _, _ := strings.Cut(line, " +0x")
	if strings.Contains(place, ".go:") || strings.Contains(place, ".s:") {
		place, _, _ = strings.Cut(path.Base(place), " ")
		s.frames.WriteString(s.function + " " + place + "\n")
		return
	}
	s.function, _, _ = strings.Cut(line, " in goroutine ")
	if arguments := strings.LastIndexByte(s.function, '('); arguments > 0 && strings.HasSuffix(s.function, ")") {
		s.function = s.function[:arguments]
	}
}

func (s *stack) String() string { return strings.TrimSpace(s.frames.String()) }
