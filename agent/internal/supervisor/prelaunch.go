package supervisor

import (
	"os"

	"github.com/rs/zerolog"

	"muster/bootstrap/etcd"
)

// prelaunched is a child process that was launched early and waits for its configuration. Loading the program takes
// longer than starting an empty etcd, so a founder does it while it waits for beacons.
type prelaunched struct {
	child *etcd.Child
	tried bool // a child that failed or died is not relaunched: Start does that, and reports the error
}

func (p *prelaunched) launch(argv []string, log zerolog.Logger, lock *os.File) {
	if !p.tried {
		p.child, _ = etcd.Launch(argv, log, lock)
		p.tried = true
	}
}

// take hands over the child. It returns nil if none is alive.
func (p *prelaunched) take() *etcd.Child {
	child := p.child
	if *p = (prelaunched{}); child == nil {
		return nil
	}
	select {
	case <-child.Done():
		return nil
	default:
		return child
	}
}
