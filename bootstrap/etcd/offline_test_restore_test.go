package etcd

import (
	"net"
	"path/filepath"
	"testing"
)

// TestRehearsalTakesOtherPorts if one of the first two is in use by the time the server binds it.
func TestRehearsalTakesOtherPorts(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	// The first start gets a configuration with the listener's port.
	script := `mkdir "$0" || exec "$@"
		exec "$@" < <(exec 2>/dev/null; dd bs=1M count=1 | sed -E 's/127.0.0.1:[0-9]+/` + l.Addr().String() + `/'; cat)`
	a := Subprocess{Argv: append([]string{"bash", "-c", script, filepath.Join(t.TempDir(), "tried")}, childArgs()...)}
	if err := a.serveOnce(soon(t), members(t, 1, TLSFiles{})[0], func(string) error { return nil }); err != nil {
		t.Error(err)
	}
}
