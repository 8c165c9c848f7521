package containers

import (
	"context"
	"os"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"

	"gopkg.in/yaml.v3"
)

// k3sStandIn takes the place of curl, and delivers an installer. Like k3s, its program unpacks files that are missing,
// fails on empty ones, and reads the datastore's CA once. It fails too while /fatal exists.
const k3sStandIn = `#!/bin/sh
[ -e /online ] || { echo 'Could not resolve host' >&2; exit 6; }
cat >/run/k3s-install.sh <<'END'
printf '#!/bin/sh\nversion=%s\n' "${INSTALL_K3S_VERSION:-$(cat /online)}" >/usr/local/bin/k3s
cat >>/usr/local/bin/k3s <<'K3S'
[ "$1" = server ] || { echo "k3s version $version"; echo go version go1; exit; }
fatal() { echo "level=fatal msg=$1"; exit 1; }
[ ! -e /fatal ] || fatal 'no vxlan'
for file in ` + k3sUnsynced + `; do
  [ -e "$file" ] || { mkdir -p "${file%/*}"; echo content >"$file"; }
  [ -s "$file" ] || fatal "$file is empty"
done
cp /var/lib/muster/pki/ca.pem /run/k3s-ca.pem
echo 'server: https://127.0.0.1:6443' >/etc/rancher/k3s/k3s.yaml
systemd-notify --ready
exec sleep infinity
K3S
chmod +x /usr/local/bin/k3s
printf '%s\n' [Service] Type=notify NotifyAccess=all Restart=always RestartSec=5 'ExecStart=/usr/local/bin/k3s server' \
  [Install] WantedBy=multi-user.target >/etc/systemd/system/k3s.service
systemctl enable k3s
[ "${INSTALL_K3S_SKIP_START:-}" = true ] || systemctl restart k3s
END
`

// k3sUnsynced are files that a power cut at k3s's first start can leave empty.
const k3sUnsynced = "/var/lib/rancher/k3s/data/1/bin/k3s /var/lib/rancher/k3s/server/tls/server-ca.key " +
	"/var/lib/rancher/k3s/server/cred/passwd"

// prepareK3s follows the recipe until the card is prepared, with further flags for "agent init".
func (o *cardOwner) prepareK3s(flags ...string) {
	typed := o.commands(k3sSetup)
	typed[0] = strings.Join(append(typed[:1:1], flags...), " ")
	o.prepare(typed[:len(typed)-1])
}

// TestCardsK3s tests the configuration that k3s gets. The owner first forgets the host names, and follows the report.
func TestCardsK3s(t *testing.T) {
	testtier.Extended(t)
	o := newCardOwner(t, 3)
	o.prepareK3s("--hostname ''")
	flash := func(b *Board) {
		o.flash(b)
		b.WriteFile("/usr/local/bin/curl", []byte(k3sStandIn), 0o755)
	}
	for _, b := range o.boards {
		flash(b)
	}
	first, edited := o.boards[0], o.boards[1]
	// The owner's commands have apt to themselves, and later boots run without cloud-init.
	first.WriteFile(bootFolder+"user-data", []byte("#cloud-config\nruncmd:\n"+
		"  - until journalctl -o cat -t muster-setup | grep -e cloud-init -e checking; do sleep 0.2; done\n"+
		"  - agent status; journalctl -o cat -t muster-setup | tail -n 1 >/root/setup\n"+
		"  - touch /etc/cloud/cloud-init.disabled\n"), 0o644)
	// This card was prepared by hand, and an editor on Windows has added the recipe's login.
	edited.must(os.Remove(edited.upper(bootFolder + "muster.application")))
	login := strings.Split(o.recipe, "```")[1][len("yaml"):]
	edited.WriteFile(bootFolder+"user-data",
		[]byte(strings.ReplaceAll(o.types("cat dist/applications/k3s/user-data")+login, "\n", "\r\n")), 0o644)
	o.switchOn(o.boards...)
	const key = `hostname: "lab-{id}"`
	o.awaitProgress(3, "several boards are called raspberrypi: add "+key)
	if got := must(t, first, "cat", "/root/setup"); got != "waiting for cloud-init to finish" {
		t.Errorf("during the owner's runcmd, the setup was %s", got)
	}
	must(t, edited, "grep", "ssh-ed25519", "/home/pi/.ssh/authorized_keys")

	o.types("sed -i 's/^#hostname:.*/"+key+"/' kube/muster.yaml", "cp kube/muster.yaml "+cardReader)
	for _, b := range o.boards {
		b.PowerCut()
		b.CopyFile(bootProfile, o.laptop.upper("/root/kube/muster.yaml"), 0o644)
	}
	o.switchOn(o.boards...)
	o.awaitProgress(3, "Could not resolve host")
	for _, b := range o.boards {
		b.WriteFile("/online", []byte("v1.34.1+k3s1"), 0o644)
	}
	o.awaitProgress(3, setupFinished)

	if got := must(t, first, "agent", "access", "list"); !strings.HasPrefix(got, "Access control is on") {
		t.Errorf("every certificate may read the token: %s", got)
	}

	const nodePassword = "/etc/rancher/node/password"
	token, password := mustConfigureK3s(t, first), must(t, first, "cat", nodePassword)
	first.PowerCut()
	flash(first)
	first.WriteFile("/online", []byte("v1.40.0+k3s1"), 0o644)
	o.switchOn(first)
	awaitOnCard(t, first, setupDone)
	for _, b := range o.boards {
		if got := mustConfigureK3s(t, b); got != token || len(got) != 32 {
			t.Errorf("board %d has the token %q, want %q", b.Index, got, token)
		}
		if got := must(t, b, "cat", nodePassword); (got == password) != (b == first) {
			t.Errorf("board %d has the node password %q; board 1 had %q", b.Index, got, password)
		}
		if got := must(t, b, "k3s", "--version"); !strings.Contains(got, " v1.34.1+k3s1\n") {
			t.Errorf("board %d has %s", b.Index, got)
		}
		if got := must(t, b, "ss", "-Hlntu", "sport", "7946"); got != "" {
			t.Errorf("board %d has taken MetalLB's port: %s", b.Index, got)
		}
		mustHide(t, b, token, password)
	}
	if got := o.types(o.commands(k3sSetup)[3], "cat kube/kubeconfig"); got != "server: https://"+first.Address()+":6443" {
		t.Errorf("the kubeconfig is %q", got)
	}
}

// userDialog is how Raspberry Pi OS asks for a user if the card has none. It holds up multi-user.target and cloud-init.
const userDialog = "[Unit]\nBefore=cloud-final.service\n[Service]\nType=oneshot\nExecStart=sleep infinity\n"

func TestCardsSetUpWithoutALogin(t *testing.T) {
	testtier.Extended(t)
	o := newCardOwner(t, 1)
	o.prepareK3s()
	b := o.boards[0]
	o.flash(b)
	b.WriteFile("/usr/local/bin/curl", []byte(k3sStandIn), 0o755)
	b.WriteFile("/online", []byte("v1.34.1+k3s1"), 0o644)
	b.WriteFile("/etc/systemd/system/userconfig.service", []byte(userDialog), 0o644)
	b.WriteFile("/etc/systemd/system/multi-user.target.d/dialog.conf", []byte("[Unit]\nWants=userconfig.service\n"), 0o644)
	_, err := b.plugIn()
	b.must(err)
	outside.Eventually(t, "the setup finishes", takeOver, func(context.Context) error {
		_, err := os.Stat(b.upper(setupDone))
		return err
	})
}

// mustConfigureK3s writes to the datastore that k3s's configuration names, and returns the token.
func mustConfigureK3s(t *testing.T, b *Board) string {
	t.Helper()
	var config map[string]string
	b.must(yaml.Unmarshal(onCard(t, b, "/etc/rancher/k3s/config.yaml.d/muster.yaml"), &config))
	must(t, b, "agent", "etcdctl", "--endpoints", config["datastore-endpoint"], "--cacert", config["datastore-cafile"],
		"--cert", config["datastore-certfile"], "--key", config["datastore-keyfile"], "put", "/registry/health", "ok")
	if mode := must(t, b, "stat", "-c", "%a", config["token-file"]); mode != "600" {
		t.Errorf("board %d: the token has the mode %s", b.Index, mode)
	}
	return must(t, b, "cat", config["token-file"])
}
