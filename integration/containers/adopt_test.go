package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// byHand is the unit of an owner who runs etcd by hand. The server does not listen on 127.0.0.1.
const byHand = `[Service]
Type=notify
WorkingDirectory=/root
ExecStart=/opt/etcd-3.7 --data-dir data.etcd --name machine-%[1]d \
 --initial-advertise-peer-urls http://%[2]s:2380 --listen-peer-urls http://%[2]s:2380 \
 --advertise-client-urls http://%[2]s:2379 --listen-client-urls http://%[2]s:2379 \
 --initial-cluster %[3]s --initial-cluster-state new --initial-cluster-token token-01
Restart=always

[Install]
WantedBy=multi-user.target
`

// runByHand starts a cluster as its owner did, with units of systemd.
func runByHand(t *testing.T, on []*Board) {
	t.Helper()
	program := stockProgram(t, "etcd", "go.etcd.io/etcd/server/v3")
	var list []string
	for _, b := range on {
		list = append(list, fmt.Sprintf("machine-%d=http://%s:2380", b.Index, b.Address()))
	}
	for _, b := range on {
		b.CopyFile("/usr/local/bin/etcd", program, 0o755)
		must(t, b, "ln", "/usr/local/bin/etcd", "/opt/etcd-3.7")
		b.WriteFile("/etc/systemd/system/etcd.service", fmt.Appendf(nil, byHand, b.Index, b.Address(),
			strings.Join(list, ",")), 0o644)
	}
	each(t, on, func(b *Board) error {
		_, err := try(t.Context(), b, "systemctl", "enable", "--now", "etcd")
		return err
	})
}

const migrating = "start/migrating.md"

// typeSection types the commands below a heading of the manual. Those for one board run on the first.
func typeSection(t *testing.T, f *Fleet, page, section string, on ...*Board) {
	t.Helper()
	for _, o := range sectionCommands(t, page, section) {
		t.Logf("%+v", o)
		where := on
		if !o.everywhere {
			where = on[:1]
		}
		each(t, where, func(b *Board) error { return obey(t.Context(), b, "/root", o.command) })
		if !o.everywhere && strings.Contains(o.command, ".yaml") {
			shareFiles(t, f, "/root")
		}
	}
}

func sectionCommands(t *testing.T, page, section string) []command {
	t.Helper()
	markdown, err := os.ReadFile("../../docs/" + page)
	list := steps(string(markdown), section)
	if len(list) == 0 {
		t.Fatalf("%s has no commands below %q: %v", page, section, err)
	}
	return list
}

// TestDocumentedAdoption does what docs/start/migrating.md says, on the boards that it says it of.
func TestDocumentedAdoption(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	installed(t, suite(t)) // for the package
	f := New(t, 4, suite(t).bare())
	f.PowerOn()
	const home = "/root"
	carry(t, f, home)
	members := f.Boards()[:3]
	for _, b := range f.Boards() {
		b.CopyFile("/usr/local/bin/etcdctl", stockEtcdctl(t), 0o755)
	}
	runByHand(t, members)
	must(t, members[1], "etcdctl", "--endpoints", members[1].Address()+":2379", "put", "answer", "42")
	follow := func(section string, on ...*Board) {
		t.Helper()
		typeSection(t, f, migrating, section, on...)
	}
	follow("Before you begin", members...)
	follow("Take the cluster over", members...)
	adopted := await(t, "the cluster is taken over", members, outside.Whole(3, 0))
	id := adopted[0].ClusterID()
	follow("Boards without a member", f.Board(4))
	await(t, "the fourth board stands by", f.Boards(), outside.Whole(3, 1), outside.OneCluster(id))
	follow("Switch to https", f.Boards()...)
	await(t, "all speak https", f.Boards(), outside.Whole(3, 1), outside.OneCluster(id))
	if got := must(t, f.Board(4), "agent", "etcdctl", "get", "--print-value-only", "answer"); got != "42" {
		t.Errorf("the key is %q", got)
	}
	follow("Back to a plain etcd", members...)
	eventually(t, "the member works without an agent", func(ctx context.Context) error {
		s, err := view(ctx, members[1])
		if err != nil {
			return err
		}
		for _, m := range s.Members {
			if m.Healthy == nil || !*m.Healthy {
				return errors.New(m.Name + " is not healthy")
			}
		}
		return nil
	})
	if got := must(t, f.Board(4), "agent", "etcdctl", "get", "--print-value-only", "answer"); got != "42" {
		t.Errorf("the key is %q after the eject", got)
	}
	follow("After an eject", members...)
	await(t, "the board is back", f.Boards(), outside.Whole(3, 1), outside.OneCluster(id))
}
