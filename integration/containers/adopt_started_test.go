package containers

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// startAsOwnersDo runs Debian 12's etcd on three boards: by the package's unit, by a user's crontab, and by rc.local.
// Beside each server runs another job of the same starter, or a service that requires it.
func startAsOwnersDo(t *testing.T, on []*Board) {
	t.Helper()
	var list []string
	for _, b := range on {
		list = append(list, fmt.Sprintf("machine-%d=http://%s:2380", b.Index, b.Address()))
	}
	for _, b := range on {
		must(t, b, "sh", "-c", "systemctl disable --now etcd && rm -r /var/lib/etcd/default")
		b.WriteFile("/etc/default/etcd", fmt.Appendf(nil, `ETCD_NAME=machine-%d
ETCD_INITIAL_CLUSTER=%s
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://%[3]s:2380
ETCD_LISTEN_PEER_URLS=http://%[3]s:2380
ETCD_ADVERTISE_CLIENT_URLS=http://%[3]s:2379
ETCD_LISTEN_CLIENT_URLS=http://%[3]s:2379
`, b.Index, strings.Join(list, ","), b.Address()), 0o644)
		b.WriteFile("/usr/local/bin/start-etcd", []byte("#!/bin/sh\nset -a; . /etc/default/etcd; cd /var/lib/etcd\n"+
			"until ip -o address | grep -q "+b.Address()+"; do sleep 1; done\n"+
			"exec etcd --data-dir data.etcd >>etcd.log 2>&1\n"), 0o755)
	}
	on[0].WriteFile("/etc/systemd/system/app.service", []byte("[Unit]\nRequires=etcd.service\n"+
		"[Service]\nExecStart=/bin/sleep 9999\n"), 0o644)
	must(t, on[0], "systemctl", "enable", "etcd")
	must(t, on[0], "systemctl", "start", "--no-block", "app")
	on[1].WriteFile("/etc/cron.d/mine", []byte("@reboot etcd /usr/local/bin/start-etcd\n@reboot root sleep 9999\n"), 0o644)
	on[2].WriteFile("/etc/rc.local", []byte("#!/bin/sh\nnohup start-etcd &\nsleep 9999 &\n"), 0o755)
	each(t, on[1:], (*Board).reboot)
}

// TestAdoptAsOwnersStartIt adopts, undoes that, and adopts again. Only etcd's own unit and process are touched, and
// what still starts the old server at a boot does no harm.
func TestAdoptAsOwnersStartIt(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	f := New(t, 3, packaged(t, debian{suite: bookworm, with: "etcd", more: []string{"cron", "etcd-server"}}))
	f.PowerOn()
	all := f.Boards()
	startAsOwnersDo(t, all)
	oldClusterWorks := func() {
		t.Helper()
		for _, b := range all {
			eventually(t, "the old server takes a write", func(ctx context.Context) error {
				_, err := try(ctx, b, "etcdctl", "--endpoints", b.Address()+":2379", "put", "answer", "42")
				return err
			})
		}
	}
	oldClusterWorks()
	// The owner's other jobs, by their process IDs, and the units that run them.
	neighbours := func() (seen []string) {
		for _, b := range all {
			seen = append(seen, must(t, b, "sh", "-c", "pgrep -fx '(/bin/)?sleep 9999' && systemctl show "+
				"--property=ActiveState,UnitFileState,InvocationID cron rc-local"))
		}
		return seen
	}
	eventually(t, "the service that requires etcd runs", func(ctx context.Context) error {
		_, err := try(ctx, all[0], "systemctl", "is-active", "app")
		return err
	})
	before := neighbours()
	profile := strings.Replace(string(newProfile(t, all[0], "--cluster", "lab", "--boards", "3")), "  tls: true",
		"  tls: false", 1)
	everywhere := func(command string) {
		t.Helper()
		each(t, all, func(b *Board) error {
			b.WriteFile("/root/lab.yaml", []byte(profile), 0o600)
			return obey(t.Context(), b, "/root", command)
		})
	}
	everywhere("agent adopt --profile lab.yaml --check >check.txt")
	if said := must(t, all[0], "cat", "/root/check.txt"); !strings.Contains(said, "required by app.service") {
		t.Errorf("--check does not name the service that requires etcd:\n%s", said)
	}
	everywhere("agent adopt --profile lab.yaml --yes --no-start")
	everywhere("! pgrep -x etcd")
	everywhere("agent adopt --undo --yes")
	oldClusterWorks()
	must(t, all[0], "sh", "-c", "systemctl is-enabled etcd && systemctl is-active etcd")
	must(t, all[1], "pgrep", "-x", "-u", "etcd", "etcd")

	everywhere("agent adopt --profile lab.yaml --yes")
	id := await(t, "the cluster is taken over", all, outside.Whole(3, 0))[0].ClusterID()
	for i, now := range neighbours() {
		if now != before[i] {
			t.Errorf("board %d had\n%s\nand now has\n%s", i+1, before[i], now)
		}
	}
	must(t, all[0], "sh", "-c", "! systemctl is-enabled etcd")
	each(t, all, (*Board).reboot)
	await(t, "it is back after a boot", all, outside.Whole(3, 0), outside.OneCluster(id))
	everywhere(`test "$(agent etcdctl get --print-value-only answer)" = 42`)
}
