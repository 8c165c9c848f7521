package card

import (
	"errors"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const memoryCgroup = "cgroup_enable=memory"

// cmdlinePaths returns where a Raspberry Pi's firmware looks for the kernel's command line, in that order.
func cmdlinePaths(config string) []string {
	prefix, name := "", cmdlineFile
	applies := true
	for line := range strings.Lines(config) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch {
		case key == "[tryboot]" || key == "[none]":
			applies = false
		case key == "[all]":
			applies = true
		case applies && key == "os_prefix":
			prefix = value
		case applies && key == "cmdline":
			name = value
		}
	}
	var paths []string
	for _, p := range []string{prefix + name, name} {
		if p = path.Clean(strings.TrimPrefix(p, "/")); filepath.IsLocal(p) && p != "." {
			paths = append(paths, p)
		}
	}
	return paths
}

// cmdlinePath returns the file with the kernel's command line, or "".
func (c Card) cmdlinePath() string {
	for _, name := range cmdlinePaths(c.text(configFile)) {
		if c.has(name) {
			return c.named(name)
		}
	}
	return ""
}

func hasWord(line, word string) bool { return slices.Contains(strings.Fields(line), word) }

// withMemoryCgroup enables the memory cgroup, unless the last word about it does so already.
func withMemoryCgroup(text string) (string, error) {
	if strings.HasPrefix(text, byteOrderMark) || isUTF16(text) {
		return "", errors.New("it must be saved as UTF-8 without a byte order mark")
	}
	line := strings.TrimRight(text, " \t\r\n")
	if strings.ContainsAny(line, "\r\n") || !strings.Contains(" "+line, " root=") {
		return "", errors.New("it must be a single line that contains root=")
	}
	enabled := false
	for word := range strings.FieldsSeq(line) {
		key, list, _ := strings.Cut(word, "=")
		if (key == "cgroup_enable" || key == "cgroup_disable") && slices.Contains(strings.Split(list, ","), "memory") {
			enabled = key == "cgroup_enable"
		}
	}
	switch {
	case enabled:
		return text, nil
	case strings.HasSuffix(text, "\n"):
		return line + " " + memoryCgroup + "\n", nil
	}
	return line + " " + memoryCgroup, nil
}
