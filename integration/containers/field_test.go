package containers

import (
	"testing"

	"muster/integration/outside"
)

// What owners do to boards that work, and what their images do.

// floatAddress puts one service address on every board, as kube-vip and MetalLB do, and restarts the agents, which then
// look for their own address again.
func floatAddress(t *testing.T, f *Fleet, founded []outside.Status) {
	const floating = "10.99.0.100"
	for _, b := range f.Boards() {
		must(t, b, "ip", "address", "add", floating+"/32", "dev", "lo")
		must(t, b, "ip", "address", "add", floating+"/32", "dev", "eth0")
	}
	w := f.write(f.Boards()...)
	each(t, f.Boards(), func(b *Board) error {
		_, err := try(t.Context(), b, "agent", "service", "restart")
		return err
	})
	after := awaitPlaces(t, "restarted beside a floating address", 3, f.Boards()...)
	w.stop()
	mustBeSame(t, founded, after)
	for i, b := range f.Boards() {
		if got := after[i].Address(); got != b.Address() {
			t.Errorf("board %d says that it is at %s, it is at %s", b.Index, got, b.Address())
		}
		must(t, b, "ip", "address", "del", floating+"/32", "dev", "lo")
		must(t, b, "ip", "address", "del", floating+"/32", "dev", "eth0")
	}
}

// accessControl holds each user of etcd to its role: leadership is handed over all the same, and an application that
// runs as nobody reads the certificate that the service keeps for it.
func accessControl(t *testing.T, f *Fleet) {
	b := f.Board(1)
	restartTwo(t, f)
	must(t, b, "agent", "cert", "issue", "web", "--role", "app/:rw", "--for", "nobody")
	const put = "set -a; . /var/lib/muster-certs/web/env; exec agent etcdctl put "
	must(t, b, "runuser", "--user", "nobody", "--", "sh", "-c", put+"app/a 1")
	fails(t, b, 1, []string{"permission denied"}, "runuser", "--user", "nobody", "--", "sh", "-c", put+"b 1")
	must(t, b, "agent", "cert", "revoke", "web")
	must(t, b, "agent", "access", "off")
}

// stateInMemory mounts a file system in memory where the state of a standby lies, as some images do.
func stateInMemory(t *testing.T, f *Fleet) {
	seen, err := views(t.Context(), f.Boards())
	if err != nil {
		t.Fatal(err)
	}
	var b *Board
	for i, s := range seen {
		if s.Board.Role == "standby" {
			b = f.Boards()[i]
		}
	}
	const state = "/var/lib/muster"
	must(t, b, "systemctl", "stop", "muster")
	must(t, b, "mount", "-t", "tmpfs", "-o", "mode=0700", "tmpfs", state)
	must(t, b, "chown", "_muster:_muster", state)
	must(t, b, "systemctl", "start", "muster")
	await(t, "it says that its state lies in memory", []*Board{b}, outside.InState("idle/no-disk"),
		outside.WhySays("tmpfs"), outside.WhySays(state))
	must(t, b, "systemctl", "stop", "muster")
	must(t, b, "umount", state)
	must(t, b, "systemctl", "start", "muster")
}
