package rollouts

import (
	"testing"

	"muster/bootstrap/etcd"
)

func TestIsCrash(t *testing.T) {
	for _, c := range []struct {
		exit          etcd.Exit
		hasData, want bool
	}{
		{etcd.Exit{Kind: etcd.ExitPanic, LastWords: "assignment to entry in nil map"}, false, true},
		{etcd.Exit{Kind: etcd.ExitKilled}, true, true},
		{etcd.Exit{Kind: etcd.ExitKilled, OutOfMemory: true}, true, false},
		{etcd.Exit{Kind: etcd.ExitFatal, LastWords: "write: no space left on device"}, true, false},
		{etcd.Exit{Kind: etcd.ExitStopped}, true, false},
		{etcd.Exit{Kind: etcd.ExitStartError, LastWords: "unknown feature gate"}, true, true},
		{etcd.Exit{Kind: etcd.ExitStartError, LastWords: "bind: cannot assign requested address"}, true, false},
		{etcd.Exit{Kind: etcd.ExitStartError, LastWords: "cannot fetch cluster info"}, false, false},
	} {
		if got := isCrash(c.exit, c.hasData); got != c.want {
			t.Errorf("%v: a crash: %v", c.exit, got)
		}
	}
}
