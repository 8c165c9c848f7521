package agent

import (
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func TestSetupProblems(t *testing.T) {
	const failing = "setup/failing weak the application's setup keeps failing on this board"
	for name, c := range map[string]struct {
		files map[string]string
		want  []string
	}{
		"no folder":   {},
		"other names": {files: map[string]string{"setup/lock": "1", "setup/failing.new": "half"}},
		"all, the most urgent first": {map[string]string{"setup/stopped": "wrong version\n", "setup/failing": "no network\n",
			"setup/edited": "/etc/a, /etc/b\n"}, []string{
			"setup/stopped weak the application's setup has stopped on this board: wrong version",
			failing + ": no network",
			"setup/edited weak scripts that were edited on this board no longer run: /etc/a, /etc/b"}},
		"no detail":     {map[string]string{"setup/failing": "\n"}, []string{failing}},
		"several lines": {map[string]string{"setup/failing": "W: one\r\n\n\tE: two\n"}, []string{failing + ": W: one E: two"}},
		"unprintable":   {map[string]string{"setup/failing": "\x1b[2J\x00\xff"}, []string{failing + `: \x1b[2J\x00` + "\ufffd"}},
		"long": {map[string]string{"setup/failing": "apt " + strings.Repeat("ä", 5000) + " E: why"},
			[]string{failing + ": apt " + strings.Repeat("ä", 296) + "…" + strings.Repeat("ä", 293) + " E: why"}},
		"unreadable file": {map[string]string{"setup/failing/inside": ""},
			[]string{failing + ": cannot read the details: open DIR/failing: not a regular file but a directory"}},
		"unreadable folder": {map[string]string{"setup": ""}, []string{"setup/failing weak cannot read the reports of the " +
			"application's setup: lstat DIR/stopped: " + syscall.ENOTDIR.Error()}},
	} {
		dir := filepath.Join(hostWithFiles(t, c.files), "setup")
		var got []string
		for _, p := range setupProblems(dir) {
			got = append(got, p.ID+" "+string(p.Grade)+" "+strings.ReplaceAll(p.Fault, dir, "DIR"))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}
