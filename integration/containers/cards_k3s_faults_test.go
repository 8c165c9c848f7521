package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// failingAgent fails the calls whose arguments begin with the words in /fails.
const failingAgent = `#!/bin/sh
[ ! -s /fails ] || case "$*" in "$(cat /fails)"*) echo "agent $(cat /fails) has failed" >&2; exit 1; esac
exec /usr/bin/agent "$@"
`

// TestCardsK3sFaults takes one board through the faults of a setup, in the order of its steps.
func TestCardsK3sFaults(t *testing.T) {
	testtier.Extended(t)
	const (
		noCgroup = "/etc/systemd/system/muster-setup.service.d/cgroup.conf"
		config   = "/etc/rancher/k3s/config.yaml.d/muster.yaml"
		twoTries = 90 * time.Second
	)
	o := newCardOwner(t, 1)
	o.prepareK3s()
	b := o.boards[0]
	o.flash(b)
	b.WriteFile("/usr/local/bin/curl", []byte(k3sStandIn), 0o755)
	b.WriteFile("/usr/local/bin/agent", []byte(failingAgent), 0o755)
	b.WriteFile(noCgroup, []byte("[Service]\nInaccessiblePaths=-/proc/cgroups -/sys/fs/cgroup/cgroup.controllers\n"), 0o644)
	o.switchOn(b)
	reports := func(t *testing.T, words string) {
		t.Helper()
		outside.Eventually(t, "the board reports "+words, twoTries, func(ctx context.Context) error {
			report, err := o.try(ctx, o.commands("Progress")[0])
			if err == nil && !strings.Contains(report, words) {
				err = fmt.Errorf("the report is %s", report)
			}
			return err
		})
	}
	run := func(t *testing.T, script string) string { t.Helper(); return must(t, b, "sh", "-ec", script) }

	t.Run("no memory cgroup", func(t *testing.T) { reports(t, "cgroup_enable=memory") })
	run(t, "rm "+noCgroup+"; systemctl daemon-reload")
	reports(t, "Could not resolve host")

	t.Run("the agent fails in a repeated setup", func(t *testing.T) {
		const files = "cat /etc/rancher/k3s/token /etc/rancher/node/password " + config
		before := run(t, files)
		for _, call := range []string{"etcdctl txn", "env"} {
			run(t, "echo "+call+" >/fails")
			reports(t, "agent "+call+" has failed")
			if got := run(t, files); got != before {
				t.Errorf("after a failed %q the files hold %q, want %q", call, got, before)
			}
		}
	})
	run(t, "rm /fails; touch /fatal; echo v1 >/online")
	t.Run("k3s fails", func(t *testing.T) { reports(t, "no vxlan") })

	t.Run("a cut has left files empty", func(t *testing.T) {
		run(t, `for file in `+k3sUnsynced+`; do mkdir -p "${file%/*}"; : >"$file"; done`)
		b.PowerCut()
		b.must(os.Remove(b.upper("/fatal")))
		o.switchOn(b)
		outside.Eventually(t, "the setup ends", twoTries, func(ctx context.Context) error {
			_, err := try(ctx, b, "test", "-e", setupDone)
			return err
		})
	})
	t.Run("the address is Muster's", func(t *testing.T) {
		got := run(t, "cat "+config)
		device := run(t, "ip -o address show to "+b.Address()+" | cut -d ' ' -f 2")
		if !strings.Contains(got+"\n", fmt.Sprintf("node-ip: %q\nflannel-iface: %q\n", b.Address(), device)) {
			t.Errorf("k3s gets %s", got)
		}
	})
	t.Run("the CA changes", func(t *testing.T) {
		run(t, "find /var/lib/rancher -type f -empty -delete; systemctl restart k3s")
		for _, command := range []string{"agent rotate --yes", "agent rotate --finish --yes"} {
			before := run(t, "cat /run/k3s-ca.pem")
			run(t, command)
			outside.Eventually(t, "k3s has the new CA", twoTries, func(ctx context.Context) error {
				got, err := try(ctx, b, "sh", "-c", "cmp /run/k3s-ca.pem /var/lib/muster/pki/ca.pem && cat /run/k3s-ca.pem")
				if err == nil && got == before {
					err = errors.New("the CA has not changed")
				}
				return err
			})
		}
	})
}
