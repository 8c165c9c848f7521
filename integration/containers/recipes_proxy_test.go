package containers

import (
	"context"
	"strings"
	"testing"

	"muster/integration/outside"
)

// proxyRecipe is typed on a machine that is no board, so it has a fleet of its own.
const proxyRecipe = "proxy.md"

func tryProxyRecipe(t *testing.T, s Suite) {
	f := New(t, 4, packaged(t, debian{suite: s}))
	f.PowerOn()
	all, machine := f.Boards()[:3], f.Board(4)
	joinAll(t, all, newProfile(t, all[0], "--cluster", "lab", "--boards", "3"))
	for _, o := range recipeCommands(t, proxyRecipe) {
		// A board stands in for the laptop. The machine has no sshd, so the test carries the output over.
		if there, here, ok := strings.Cut(o.command, " | ssh root@web-1 "); ok {
			there += " --profile /etc/muster/profile.yaml"
			machine.WriteFile("/root/output", []byte(must(t, all[0], "sh", "-c", there+" | base64")), 0o600)
			o.command = "base64 -d output | " + here
		}
		if err := obey(t.Context(), machine, "/root", o.command); err != nil {
			t.Fatal(err)
		}
	}
	writes := func(when string) {
		outside.Eventually(t, "a program writes "+when, takeOver, func(ctx context.Context) error {
			_, err := try(ctx, machine, "systemd-run", "--wait", "--pipe", "--uid=www-data",
				"--property=EnvironmentFile=/etc/muster-proxy/proxy.env", "agent", "etcdctl", "put", "app/key", when)
			return err
		})
	}
	writes("as the recipe says")
	listener := func() string { // its inode
		return must(t, machine, "awk", `$2 == "0100007F:094B" && $4 == "0A" { print $10 }`, "/proc/net/tcp")
	}
	before := listener()
	must(t, machine, "systemctl", "restart", "muster-proxy")
	if now := listener(); now != before || now == "" {
		t.Errorf("the listening socket was %q before the restart, and is %q", before, now)
	}
	writes("after the proxy's restart")
	leaderOf(t, all).PowerCut()
	machine.Reboot()
	writes("after a reboot, without the leader")
	status := must(t, machine, "systemctl", "status", "--full", "muster-proxy")
	if t.Log(status); !strings.Contains(status, `Status: "serving cluster`) {
		t.Error("the status does not name the cluster")
	}
	must(t, machine, "sh", "-c", "test -s /var/lib/muster-proxy/proxy-*.json")
}
