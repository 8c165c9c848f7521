package secrets

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/atonce"
	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestAccessControl_WithoutTLS has nothing by which an agent could prove who it is: every board says so, until the
// owner switches access control off.
func TestAccessControl_WithoutTLS(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, NoTLS: true})
	f.Etcdctl(c.Leader, "user", "add", "root:secret")
	f.Etcdctl(c.Leader, "user", "grant-role", "root", "root")
	f.Etcdctl(c.Leader, "auth", "enable")
	f.Await("every board warns", f.Boards(), outside.Reports("access", "access/no-tls"),
		outside.Advises("agent etcdctl --user root auth disable"))
	f.Show("while etcd refuses", f.Boards()...)
	f.Etcdctl(c.Leader, fleet.SlowLogin, "--user", "root:secret", "auth", "disable")
	f.Await("all are well", f.Boards(), outside.Settled(3, 1), diagnosis.Lacks("access", "access/no-tls", "access/shuts-out"))
}

// Identical cards run the same two commands at once, and again at each boot.
func TestAccessControl_OnAllBoardsAtOnce(t *testing.T) {
	f := fleet.New(t, 4)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	const setUp = "agent cert issue db --gateway --role db/:rw --for nobody && agent access on"
	var revisions []string
	for range 2 {
		_, err := atonce.Ask(f.Boards(), func(b *boards.Board) (string, error) {
			out, why, code := b.Exec(t.Context(), "sh", "-c", setUp)
			if code != 0 {
				return "", fmt.Errorf("board %d: exit %d: %s", b.Index, code, why)
			}
			return out, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range f.Boards() {
			const put = ". /var/lib/muster-certs/db/env && agent etcdctl --command-timeout=30s " + fleet.SlowLogin + " put "
			f.Must(b, "sh", "-ac", put+"db/a 1")
			if _, why, _ := b.Exec(t.Context(), "sh", "-ac", put+"b 1"); !strings.Contains(why, "permission denied") {
				t.Errorf("board %d, a key outside the role: %q", b.Index, why)
			}
		}
		revisions = append(revisions, f.Must(f.Boards()[0], "agent", "etcdctl", "auth", "status"))
	}
	if revisions[0] != revisions[1] {
		t.Errorf("the second run changed users or roles: %q", revisions)
	}
	// Nobody has seen root's password. Setting one must leave the agents their access.
	b := f.Boards()[0]
	f.Must(b, "sh", "-c", `printf 'word\nword\n' | agent etcdctl user passwd root`)
	f.Must(b, "agent", "etcdctl", "--command-timeout=30s", fleet.SlowLogin, "--user", "root:word", "user", "list")
	f.Must(b, "agent", "access", "list")
}
