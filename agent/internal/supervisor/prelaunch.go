package supervisor

import (
	"os"

	"github.com/rs/zerolog"

	"muster/bootstrap/etcd"
)

// prelaunched is a child that was launched ahead and waits for its configuration. Loading the program takes longer than
// starting an empty etcd, and a founding has time for it while it waits for beacons.
type prelaunched struct {
	child *etcd.Child
	tried bool // one that failed or died is not launched again: the start does that, and reports it
}

func (p *prelaunched) launch(argv []string, log zerolog.Logger, lock *os.File) {
	if !p.tried {
		p.child, _ = etcd.Launch(argv, log, lock)
		p.tried = true
	}
}

// take hands the child over. It returns nil if none is alive.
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
