package adopting

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// serverProgram stands for the file of a stock server. The name lies across two blocks of the search.
var serverProgram = append([]byte(strings.Repeat(" ", searchBlock-5)), entryPoint...)

// TestRunningGoesByTheProgram: the name of a process says nothing. integration/containers has real servers.
func TestRunningGoesByTheProgram(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args, program string // "": etcd's
		servers       int
		fails         bool
	}{
		"a version in the name":       {args: "/opt/etcd-3.5.21 --name a", servers: 1},
		"any name":                    {args: "store", servers: 1},
		"a gateway":                   {args: "etcd.old gateway start"},
		"an unrelated program":        {args: "etcd --name a", program: "/bin/sh"},
		"a program that embeds etcd":  {args: "etcd --name a", program: self},
		"a process that has ended":    {args: "etcd", program: "/no/such/file"},
		"unreadable, and called etcd": {args: "etcd.old", program: "/", fails: true},
		"unreadable, of another name": {args: "sshd", program: "/"},
	} {
		proc := t.TempDir()
		process(t, proc, "7", c.args, "", "")
		if exe := filepath.Join(proc, "7", "exe"); c.program != "" {
			if os.Remove(exe) != nil || os.Symlink(c.program, exe) != nil {
				t.Fatal("cannot replace", exe)
			}
		}
		if found, err := Running(proc); len(found) != c.servers || (err != nil) != c.fails {
			t.Errorf("%s: found %+v, %v", name, found, err)
		}
	}
}
