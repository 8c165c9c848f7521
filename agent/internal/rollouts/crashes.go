package rollouts

import (
	"strings"
	"syscall"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// EtcdEnded notes an exit of etcd that the agent did not ask for.
func (s *Service) EtcdEnded(exit etcd.Exit) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if state := s.facts.State; state != nil && isCrash(exit, state.Disk.State == bootstrap.DiskMember) {
		s.facts.EtcdCrashes++
	}
}

// isCrash reports whether an exit counts against a version on probation.
func isCrash(exit etcd.Exit, hasData bool) bool {
	if exit.Fault() != bootstrap.FaultNone {
		return false // the disk, the memory, a port or the cluster
	}
	switch exit.Kind {
	case etcd.ExitPanic, etcd.ExitFatal, etcd.ExitKilled, etcd.ExitOther:
		return true
	case etcd.ExitStartError:
		// A new member needs the others to start. One with data needs only its address.
		return hasData && !strings.Contains(exit.LastWords, syscall.EADDRNOTAVAIL.Error())
	}
	return false
}
