package containers

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	bootFolder = "/boot/firmware/"
	cardLog    = bootFolder + "muster.log"
	// cloudBootLimit is for a boot with cloud-init and dpkg on a busy machine.
	cloudBootLimit = 5 * time.Minute
)

// noCloud is how Raspberry Pi OS configures cloud-init. With its default list, cloud-init would call the metadata
// addresses of clouds. The lab has set up the network already.
const noCloud = `datasource_list: [NoCloud]
datasource: {NoCloud: {seedfrom: "file:///boot/firmware/"}}
network: {config: disabled}
`

// ownersUserData has commands of its own. The last one runs only at the first boot.
const ownersUserData = `#cloud-config
users: []
locale: false
bootcmd: [echo booted >>/root/boots]
write_files: [{path: /root/note, content: mine}]
runcmd: [agent version >/root/version]
`

// Each of these stands before a program that dpkg calls, and stops the installation once at a known step.
const (
	holdUnpacking = `#!/bin/sh
[ "$1" = --fsys-tarfile ] || exec /usr/bin/dpkg-deb "$@"
rm "$0"
/usr/bin/dpkg-deb "$@" | head -c 5000000
touch /held
sleep 1000
`
	// The helper has recorded the link that enables the service, and the link has not reached the disk.
	holdConfiguring = `#!/bin/sh
[ "$1" = enable ] || exec /usr/bin/deb-systemd-helper "$@"
rm "$0"
/usr/bin/deb-systemd-helper "$@"
rm /etc/systemd/system/multi-user.target.wants/muster.service
touch /held
sleep 1000
`
)

// TestCards takes three stock cards with Debian's cloud-init to one fleet. Each card has a history of its own.
func TestCards(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, Needed())
	next := debPath(t, secondVersion)
	profile := laptopProfile(t, next)
	f := New(t, 3, Image{over: stockSystem})
	for _, b := range f.Boards() {
		makeStock(t, b)
	}
	plain, cut, mended := f.Board(1), f.Board(2), f.Board(3)

	for _, part := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"three files", func(t *testing.T) { bootPlainCard(t, plain, profile) }},
		{"power cuts", func(t *testing.T) { bootCutCard(t, cut, profile) }},
		{"mistakes", func(t *testing.T) { bootMendedCard(t, mended, profile) }},
		{"one fleet", func(t *testing.T) {
			awaitPlaces(t, "founded from stock cards", 3, f.Boards()...)
			for _, b := range f.Boards() {
				mustBeInstalledFromCard(t, b, profile)
			}
		}},
		{"upgrade without --from", func(t *testing.T) {
			plain.CopyFile(onBoard(secondVersion), next, 0o644)
			startUpgrade(t, plain, secondVersion, "").mustEnd(0)
			awaitUpgraded(t, secondVersion, plain)
		}},
		{"a later boot", func(t *testing.T) {
			before := must(t, plain, "cat", "/var/log/dpkg.log")
			plain.PowerCut()
			bootStock(t, plain)
			awaitPlaces(t, "after another boot", 3, f.Boards()...)
			if after := must(t, plain, "cat", "/var/log/dpkg.log"); after != before {
				t.Errorf("dpkg ran again:%s", strings.TrimPrefix(after, before))
			}
			must(t, plain, "test", "!", "-e", cardLog)
		}},
	} {
		if !t.Run(part.name, part.run) {
			return
		}
	}
}

// laptopProfile makes the fleet's profile on the host, with the agent of a package.
func laptopProfile(t *testing.T, deb string) []byte {
	t.Helper()
	tree := t.TempDir()
	if err := sh(`dpkg-deb --extract "$1" "$2"`, deb, tree); err != nil {
		t.Fatal(err)
	}
	made, err := exec.CommandContext(t.Context(), filepath.Join(tree, "usr/bin/agent"), "profile", "new").Output()
	if err != nil {
		t.Fatal(err)
	}
	// Without a default route the profile must say which network is the fleet's.
	return fmt.Appendf(nil, "cluster: lab\nsecret: mst1-%s\nboards: 3\nnetwork: {cidr: 10.77.0.0/16}\n"+
		"rollout: {healthy_for: 1s}\n", secretOf(made))
}

// makeStock gives a board what an imager leaves on a card, and takes away its route to other networks.
func makeStock(t *testing.T, b *Board) {
	t.Helper()
	err := sh(`exec nsenter --net="$1" sh -ec 'for v in -4 -6; do
	ip $v route flush default
	test -z "$(ip $v route show default)"
done'`, b.wired.Namespace())
	if err != nil {
		t.Fatal(err)
	}
	b.WriteFile("/etc/cloud/cloud.cfg.d/99_nocloud.cfg", []byte(noCloud), 0o644)
	b.WriteFile(bootFolder+"meta-data", fmt.Appendf(nil, "instance-id: %[1]s\nlocal-hostname: %[1]s\n", b.Hostname()),
		0o644)
	b.WriteFile(bootFolder+"user-data", []byte(ownersUserData), 0o644)
}

// copyCard copies a card folder to the boot partition.
func copyCard(b *Board, folder string) {
	b.t.Helper()
	for _, name := range []string{"muster.deb", "vendor-data"} {
		b.CopyFile(bootFolder+name, filepath.Join(folder, name), 0o644)
	}
}

// bootStock boots a board, and returns when cloud-init and the installation have ended.
func bootStock(t *testing.T, b *Board) {
	t.Helper()
	_, err := b.plugIn()
	if err == nil {
		err = b.awaitBoot(0, cloudBootLimit)
	}
	if err != nil {
		t.Fatalf("board %d: %v", b.Index, err)
	}
	if got := must(t, b, "cat", "/run/cloud-init/result.json"); !strings.Contains(got, "DataSourceNoCloud") {
		t.Fatalf("board %d: cloud-init ended with %s", b.Index, got)
	}
}

// onCard reads a file as a laptop does: from the card, whether the board runs or not.
func onCard(t *testing.T, b *Board, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(b.upper(name))
	if b.carded && b.isOn() { // only the board has mounted such a card
		data, err = base64.StdEncoding.DecodeString(must(t, b, "base64", "--wrap=0", name))
	}
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func mustLog(t *testing.T, b *Board, words ...string) {
	t.Helper()
	log := string(onCard(t, b, cardLog))
	t.Logf("muster.log:\n%s", log)
	for _, word := range words {
		if !strings.Contains(log, word) {
			t.Fatalf("board %d: muster.log does not say %q", b.Index, word)
		}
	}
}

// bootPlainCard has dsmode local, as Raspberry Pi OS: the hook runs in cloud-init's first stage.
func bootPlainCard(t *testing.T, b *Board, profile []byte) {
	b.WriteFile(bootFolder+"meta-data", append(onCard(t, b, bootFolder+"meta-data"), "dsmode: local\n"...), 0o644)
	copyCard(b, cardPath(t))
	b.WriteFile(bootProfile, profile, 0o644)
	bootStock(t, b)
	mustHaveFailed(t, b)
	for name, want := range map[string]string{"boots": "booted", "note": "mine", "version": firstVersion} {
		if got := must(t, b, "cat", "/root/"+name); !strings.Contains(got, want) {
			t.Errorf("the owner's user-data left %q in /root/%s, want %q", got, name, want)
		}
	}
}

// bootCutCard loses power twice during dpkg. Its files have been through Windows and a Mac.
func bootCutCard(t *testing.T, b *Board, profile []byte) {
	copyCard(b, cardPath(t))
	for name, text := range map[string][]byte{"vendor-data": onCard(t, b, bootFolder+"vendor-data"),
		"muster.yaml": profile} {
		b.WriteFile(bootFolder+name, bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n")), 0o644)
	}
	b.must(os.Rename(b.upper(bootFolder+"muster.deb"), b.upper(bootFolder+"muster 2.deb")))
	for _, name := range []string{"._muster 2.deb", "._vendor-data", "._muster.yaml", ".DS_Store"} {
		b.WriteFile(bootFolder+name, []byte("\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X        "), 0o644)
	}

	for _, cut := range []struct{ program, script, state string }{
		{"dpkg-deb", holdUnpacking, "half-installed"}, {"deb-systemd-helper", holdConfiguring, "half-configured"},
	} {
		b.WriteFile("/usr/local/bin/"+cut.program, []byte(cut.script), 0o755)
		_, err := b.plugIn()
		b.must(err)
		outside.Eventually(t, "dpkg is at "+cut.state, cloudBootLimit, func(context.Context) error {
			_, err := os.Stat(b.upper("held"))
			return err
		})
		b.PowerCut()
		b.must(os.Remove(b.upper("held")))
		log := string(onCard(t, b, "/var/log/dpkg.log"))
		if last := lastLines(log, 1); !strings.Contains(last, "status "+cut.state+" muster") {
			t.Fatalf("the power was cut at %q, want %s", last, cut.state)
		}
		mustLog(t, b, "was interrupted")
	}
	bootStock(t, b)
}

// bootMendedCard lacks the package, then has a wrong one, then a wrong profile. The owner does what muster.log says.
func bootMendedCard(t *testing.T, b *Board, profile []byte) {
	// cloud-init then keeps running the vendor-data of the first boot, as with an instance ID on the kernel's command
	// line.
	b.WriteFile("/etc/cloud/cloud.cfg.d/99_cache.cfg", []byte("manual_cache_clean: true\n"), 0o644)
	foreign := filepath.Join(t.TempDir(), "card")
	b.must(sh(`../../packaging/card.sh "$1" "$2"`, debPath(t, otherVersion), foreign))
	b.CopyFile(bootFolder+"vendor-data", filepath.Join(foreign, "vendor-data"), 0o644)
	b.WriteFile(bootFolder+"user-data", []byte("#cloud-config\nusers: []\nlocale: false\n"), 0o644)
	b.WriteFile(bootProfile, append([]byte("quorm: 3\n"), profile...), 0o644)
	bootStock(t, b)
	mustHaveFailed(t, b)
	if got := must(t, b, "ls", "-A", bootFolder); got != "meta-data\nmuster.log\nmuster.yaml\nuser-data\nvendor-data" {
		t.Fatalf("without a package, the card holds:\n%s", got)
	}
	mustLog(t, b, "muster.deb is missing")
	own := must(t, b, "dpkg", "--print-architecture")

	b.PowerCut()
	copyCard(b, foreign)
	bootStock(t, b)
	mustLog(t, b, "is for s390x", "card-"+own)
	mustHaveFailed(t, b, "muster-card.service")
	must(t, b, "test", "!", "-e", "/usr/bin/agent")

	b.PowerCut()
	copyCard(b, cardPath(t))
	bootStock(t, b)
	mustLog(t, b, "has no profile", "muster.yaml:1: quorm")
	if bytes.Contains(onCard(t, b, cardLog), []byte(secretOf(profile))) {
		t.Error("muster.log holds the secret")
	}

	b.PowerCut()
	b.WriteFile(bootProfile, profile, 0o644)
	bootStock(t, b)
}

func mustBeInstalledFromCard(t *testing.T, b *Board, profile []byte) {
	t.Helper()
	mustHaveFailed(t, b)
	mustShow(t, b, map[string]string{"UnitFileState": "enabled"})
	if got := must(t, b, "sh", "-c", "dpkg --audit; dpkg --verify muster"); got != "" {
		t.Errorf("board %d: dpkg finds fault: %s", b.Index, got)
	}
	// A board that has waited long for the others removes its muster.log a moment after it has joined.
	eventually(t, "the card is finished", func(ctx context.Context) error {
		got, err := try(ctx, b, "find", "/boot", "-name", "muster*", "-printf", "%f ")
		if err == nil && got != "muster.yaml.imported" {
			err = fmt.Errorf("board %d: the card holds %s", b.Index, got)
		}
		return err
	})
	if _, _, code := b.Exec(t.Context(), "grep", "-rqFe", secretOf(profile), "/boot", "/var/lib/cloud",
		"/var/log"); code != 1 {
		t.Errorf("board %d: the secret is on the boot partition, with cloud-init or in a log: grep exits %d", b.Index,
			code)
	}
	kept := upgradeDir + "/muster_" + firstVersion + ".deb"
	if got := must(t, b, "stat", "-c", "%a %U", upgradeDir, kept); got != "711 root\n600 root" {
		t.Errorf("board %d: the kept package and its folder are %q", b.Index, got)
	}
	if err := sh(`cmp "$1" "$2"`, debPath(t, firstVersion), b.upper(kept)); err != nil {
		t.Errorf("board %d: %v", b.Index, err)
	}
}
