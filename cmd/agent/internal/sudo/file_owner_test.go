package sudo

import (
	"testing"

	"muster/cmd/agent/internal/cli"
)

const callerID = 4321

func TestSudo_LeavesSystemDirectoriesToRoot(t *testing.T) {
	a := &cli.App{Global: cli.Globals{StateDir: "/srv/state", ConfigDir: "/srv/config", RunDir: "/srv/run"}}
	for _, c := range []struct {
		dir   string
		owner uint32
		want  bool
	}{
		{"/etc/muster", 0, false}, {"/var/lib/muster", 105, false}, {"/root", 0, false},
		{"/srv/config", callerID, false},
		{"/var/lib/jenkins", callerID, true}, {"/mnt/usb", 0, true}, {"/etcd", 0, true}, {"/srv/state2", 0, true},
	} {
		p := newPath{base: c.dir, missing: []string{"file"}}
		if p.stat.Uid = c.owner; mayGive(a, p, callerID) != c.want {
			t.Errorf("want %+v", c)
		}
	}
}
