package containers

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// debianEtcd makes boards with the package and with Debian 12's stripped etcd, which is stopped and has no data.
func debianEtcd(t *testing.T, n int) *Fleet {
	t.Parallel()
	f := New(t, n, packaged(t, debian{suite: bookworm, with: "etcd", more: []string{"cron", "etcd-server"}}))
	f.PowerOn()
	for _, b := range f.Boards() {
		atHome(t, b, "systemctl disable --now etcd; rm -r /var/lib/etcd/default")
	}
	return f
}

func atHome(t *testing.T, b *Board, script string) string {
	t.Helper()
	return must(t, b, "sh", "-ec", "cd /root\n"+script)
}

// TestAdoptByAnyName finds the one server among processes that look like it, and runs no program to find out.
func TestAdoptByAnyName(t *testing.T) {
	testtier.Extended(t)
	f := debianEtcd(t, 1)
	b := f.Board(1)
	b.WriteFile("/etc/systemd/system/store.service", fmt.Appendf(nil,
		strings.Replace(byHand, "/opt/etcd-3.7", "/opt/current", 1), 1, b.Address(),
		"machine-1=http://"+b.Address()+":2380"), 0o644)
	atHome(t, b, `at=`+b.Address()+`:2379
agent profile new --cluster lab --boards 1 | sed 's/  tls: true/  tls: false/' >lab.yaml
cp /usr/bin/etcd /opt/etcd.old; ln -s etcd.old /opt/current; systemctl enable --now store
etcdctl --endpoints $at put answer 42
mkdir a b; cp /bin/sleep a/etcd; ln -s /usr/local/bin/etcdctl b/etcd
systemd-run --unit other1 /root/a/etcd -- 9999
systemd-run --unit other2 /root/b/etcd --endpoints $at watch answer
systemd-run --unit other3 etcd gateway start --endpoints $at --listen-addr 127.0.0.1:23790
systemd-run --unit other4 etcd grpc-proxy start --endpoints $at --listen-addr 127.0.0.1:23791`)
	for _, c := range []struct{ change, want string }{
		{"true", "data in /root/data.etcd"},
		{"rm /opt/etcd.old", "/opt/etcd.old was deleted or replaced"},
		{`printf '#!/bin/sh\ntouch /root/ran\n' >/opt/etcd.old; chmod +x /opt/etcd.old`, "This member can be adopted"},
	} {
		// With a flag first, the agent also looks at its own file.
		said := atHome(t, b, c.change+"\nagent --state-dir /var/lib/muster adopt --profile lab.yaml --check")
		if t.Log(said); !strings.Contains(said, c.want) {
			t.Errorf("after %s: want %q", c.change, c.want)
		}
	}
	atHome(t, b, `agent adopt --profile lab.yaml --yes
test "$(agent etcdctl get --print-value-only answer) $(systemctl is-enabled store)" = "42 disabled"
test ! -e ran; for i in 1 3 4; do systemctl is-active other$i; done`)
	fails(t, b, 1, []string{"no etcd server is running"}, "agent", "adopt", "--profile", "/root/lab.yaml", "--check")
}

// TestAdoptDebianAsInstalled follows the manual with the package's own settings, and asks from another machine.
func TestAdoptDebianAsInstalled(t *testing.T) {
	testtier.Extended(t)
	f := debianEtcd(t, 2)
	b, neighbour := f.Board(1), f.Board(2)
	atHome(t, b, `systemctl enable --now etcd; etcdctl put answer 42
agent profile new --cluster lab --boards 1 | sed 's/  tls: true/  tls: false/' >open.yaml`)
	fails(t, b, 5, []string{"http://localhost:2379", "http://" + b.Address() + ":2379", "etcd.tls", "cidr: 127.0.0.0/8"},
		"agent", "adopt", "--profile", "/root/open.yaml", "--yes")
	typeSection(t, f, migrating, "A server on localhost", b)
	staysPrivate := func() {
		t.Helper()
		await(t, "the member is adopted", []*Board{b}, outside.Whole(1, 0))
		atHome(t, b, `test "$(etcdctl get --print-value-only answer)" = 42`)
		if open := atHome(t, b, "ss -Hltn"); strings.Contains(open, b.Address()+":23") {
			t.Errorf("etcd listens on the LAN:\n%s", open)
		}
		fails(t, neighbour, 1, nil, "etcdctl", "--endpoints", b.Address()+":2379", "--command-timeout", "2s", "get", "answer")
	}
	staysPrivate()
	each(t, []*Board{b}, (*Board).reboot)
	staysPrivate()
}

// ownCA writes a CA and its certificates into $1. $2 are the servers' addresses.
const ownCA = `set -e; cd "$1"
new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
$new -subj /CN=owner -keyout ca.key -out ca.pem
for name in server root; do
	$new -subj /CN=$name -keyout $name.key -out $name.pem -CA ca.pem -CAkey ca.key -addext "subjectAltName=$2"
done`

// runWithOwnTLS starts a cluster that demands certificates of its owner's CA from peers and clients.
func runWithOwnTLS(t *testing.T, all []*Board) {
	dir, names, list := t.TempDir(), "IP:127.0.0.1", []string{}
	for _, b := range all {
		names += ",IP:" + b.Address()
		list = append(list, fmt.Sprintf("%s=https://%s:2380", b.Hostname(), b.Address()))
	}
	if err := sh(ownCA, dir, names); err != nil {
		t.Fatal(err)
	}
	for _, b := range all {
		for _, name := range []string{"/opt/ca.pem", "/opt/server.pem", "/opt/server.key", "/root/ca.pem",
			"/root/root.pem", "/root/root.key"} {
			b.CopyFile(name, filepath.Join(dir, filepath.Base(name)), 0o644)
		}
		const tls = "@CERT_FILE=/opt/server.pem\n@KEY_FILE=/opt/server.key\n@TRUSTED_CA_FILE=/opt/ca.pem\n" +
			"@CLIENT_CERT_AUTH=true\n"
		b.WriteFile("/etc/default/etcd", fmt.Appendf(nil, `ETCD_INITIAL_CLUSTER=%s
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://%[2]s:2380
ETCD_LISTEN_PEER_URLS=https://%[2]s:2380
ETCD_ADVERTISE_CLIENT_URLS=https://%[2]s:2379
ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379
%s%s`, strings.Join(list, ","), b.Address(), strings.ReplaceAll(tls, "@", "ETCD_"),
			strings.ReplaceAll(tls, "@", "ETCD_PEER_")), 0o644)
	}
	each(t, all, func(b *Board) error { return obey(t.Context(), b, "/root", "systemctl enable --now etcd") })
}

// TestAdoptRefusedMovesBySnapshot follows the hint and the manual with a cluster that has its own TLS and users.
func TestAdoptRefusedMovesBySnapshot(t *testing.T) {
	testtier.Extended(t)
	for _, version := range []string{"3.4", "3.5.35", "3.6.16"} {
		t.Run(version, func(t *testing.T) { moveBySnapshot(t, version) })
	}
}

func moveBySnapshot(t *testing.T, version string) {
	const (
		section = "If the cluster cannot be adopted"
		patient = " --dial-timeout 30s --command-timeout 30s " // etcd hashes passwords slowly on purpose
		old     = "ctl='etcdctl --endpoints https://127.0.0.1:2379 --cacert ca.pem --cert root.pem --key root.key" + patient + "'\n"
		content = `$ctl get --prefix app/ -w fields | grep -E '"(Key|Value|Version|Lease|.+Revision)"'
$ctl lease list; $ctl user get app; $ctl role get writers`
	)
	f := debianEtcd(t, 3)
	all, first := f.Boards(), f.Board(1)
	for _, b := range all {
		b.CopyFile("/usr/bin/etcd", filepath.Join(testbuild.Stock(t), "etcd-"+version), 0o755)
	}
	runWithOwnTLS(t, all)
	atHome(t, first, old+`$ctl user add root:first; $ctl user grant-role root root; $ctl user add app:second
$ctl role add writers; $ctl role grant-permission writers readwrite app/ --prefix; $ctl user grant-role app writers
$ctl auth enable; $ctl put app/a 1; $ctl put app/a 2
$ctl put app/leased 3 --lease "$($ctl lease grant 3600 | cut -d' ' -f2)"
agent profile new --cluster lab --boards 3 >/run/try.yaml`)
	before := atHome(t, first, old+content)
	fails(t, first, 5, []string{"disable the old etcd servers", "agent join --profile FILE", "agent recover --from FILE"},
		"agent", "adopt", "--profile", "/run/try.yaml", "--check")

	typeSection(t, f, migrating, section, all...)
	await(t, "all boards vote in the recovered cluster", all, outside.Whole(3, 0))
	for _, b := range all {
		if after := atHome(t, b, "ctl='agent etcdctl'\n"+content); after != before {
			t.Errorf("board %d has\n%s\nand the old cluster had\n%s", b.Index, after, before)
		}
	}
	typeSection(t, f, migrating, "Certificates after such a move", all...)
	if env := atHome(t, first, "cat app/env"); strings.Count(env, "https://") != len(all) {
		t.Errorf("the client does not know all voters:\n%s", env)
	}
	for _, app := range []string{"set -a; . app/env; etcdctl" + patient, "agent etcdctl --user app:second" + patient} {
		eventually(t, "the user writes its keys", func(ctx context.Context) error {
			return obey(ctx, first, "/root", app+"put app/new 1")
		})
		fails(t, first, 1, []string{"permission denied"}, "sh", "-c", "cd /root; "+app+"put other 1")
	}
	if newest := atHome(t, first, "agent etcdctl get --prefix app/ --keys-only --sort-by MODIFY --order DESCEND "+
		"--limit 1"); newest != "app/new" {
		t.Errorf("%s has a higher revision than a new key", newest)
	}
}
