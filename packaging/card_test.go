package packaging

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// cardPrograms stand in for all that would change this machine. A package is a text: its architecture and version.
var cardPrograms = map[string]string{
	"dpkg": `[ "$1" != --print-architecture ] || exec echo arm64
echo dpkg >>"$root/calls"
cat "$root/etc/muster-application" >>"$root/calls" 2>/dev/null
if [ -e "$root/locked" ]; then
	echo "dpkg: error: dpkg frontend lock was locked by another process with pid 7" >&2; exit 2
fi
[ ! -e "$root/full" ] || { echo "No space left on device" >&2; exit 1; }
# The package starts its units.
cat "$root"/run/systemd/system/muster-hostname.service.d/* 2>/dev/null |
	sed -n 's|^ExecStartPre=-+/bin/sh /run/muster-card.sh ||p' | xargs -r sh "$root/hook"
echo "installed $(cut -d' ' -f2 "$4")" >"$root/state"`,
	"dpkg-deb":   `if [ "$3" = Architecture ]; then cut -d' ' -f1 "$2"; else cut -d' ' -f2 "$2"; fi`,
	"dpkg-query": `cat "$root/state"`,
	"systemctl": `[ "$1" != start ] || exec echo "systemctl $*" >>"$root/calls"
echo systemctl >>"$root/calls"; [ ! -e "$root/masked" ] || { echo "Unit is masked" >&2; exit 1; }`,
	"systemd-run": `echo "systemd-run $*" >>"$root/calls"`,
	"sleep":       `[ "$(cat "$root/locked")" = forever ] || rm "$root/locked"`,
	"sync":        ``,
	"rm":          `[ ! -e "$root/read-only" ] && exec /bin/rm "$@"`,
	"mv":          `[ ! -e "$root/read-only" ] || [ "$1" != -f ] || exit 1; exec /bin/mv "$@"`,
	"hostname":    `if [ $# = 0 ]; then echo lab-3fa9c1; else cat "$root/addresses"; fi`,
	// A wait ends well if the file "joins" has its timeout. The log is copied as the owner would find it meanwhile.
	"agent": `case $1 in
status) [ $# = 1 ] || exec cat "$root/status.json"; exec echo "Discovered 1 board" ;;
join) [ "$2" = --from-boot ] || { echo "$1 $2 ${3#"$root"} $4" >>"$root/calls"; } ;;
hostname) case $3 in -*) echo "NAME must begin with a letter" >&2; exit 2 ;; esac; exec echo "$1 $3" >>"$root/calls" ;;
wait) cp "$root/boot/firmware/muster.log" "$root/log-during-$5"; exec grep -qs "$5" "$root/joins" ;;
esac
[ -e "$root/good-profile" ] || { echo "muster.yaml:1: quorm: unknown key" >&2; exit 2; }
mkdir -p "$root/etc/muster"; : >"$root/etc/muster/profile.yaml"`,
}

const cardPackage = "arm64 1.2~rc+3\n"

// card is a board's file system with the card folder on its boot partition.
type card struct {
	t    *testing.T
	root string
}

func newCard(t *testing.T) card {
	c := card{t, t.TempDir()}
	for name, script := range cardPrograms {
		write(t, c.path("usr/bin/"+name), "#!/bin/sh\nroot=$MUSTER_TEST_ROOT\n"+script+"\n", 0o755)
	}
	c.put("good-profile", "")
	c.put("etc/hostname", "")
	c.copyFolder("boot/firmware", cardPackage)
	// cloud-init runs a copy.
	c.put("hook", read(t, c.path("boot/firmware/vendor-data")))
	return c
}

func (c card) path(name string) string { return filepath.Join(c.root, name) }
func (c card) put(name, text string)   { write(c.t, c.path(name), text, 0o644) }

func (c card) remove(name string) {
	if err := os.Remove(c.path(name)); err != nil {
		c.t.Fatal(err)
	}
}

func (c card) copyFolder(partition, deb string) {
	c.put("made.deb", deb)
	run(c.t, nil, "./card.sh", c.path("made.deb"), c.path(partition))
}

// hook runs the hook, and returns the programs that it called and whether it succeeded.
func (c card) hook(args ...string) (calls string, ok bool) {
	c.put("calls", "")
	cmd := exec.CommandContext(c.t.Context(), "sh", append([]string{c.path("hook")}, args...)...)
	cmd.Env = []string{"MUSTER_TEST_ROOT=" + c.root, "PATH=" + c.path("usr/bin") + ":/usr/bin:/bin"}
	out, err := cmd.CombinedOutput()
	c.t.Logf("%v: %s", err, out)
	return strings.Join(strings.Fields(read(c.t, c.path("calls"))), " "), err == nil
}

// log is muster.log, or "" if there is none.
func (c card) log() string {
	text, _ := os.ReadFile(c.path("boot/firmware/muster.log"))
	return string(text)
}

func TestCardInstalls(t *testing.T) {
	const deb, once = "boot/firmware/muster.deb", "dpkg systemctl"
	rename := func(to string) func(card) {
		return func(c card) { c.remove(deb); c.put(to, cardPackage) }
	}
	for name, tc := range map[string]struct {
		before func(card)
		calls  string
	}{
		"as copied":           {func(card) {}, once},
		"in /boot":            {rename("boot/muster.deb"), once},
		"in capitals":         {rename("boot/firmware/MUSTER.DEB"), once},
		"named by a browser":  {rename("boot/firmware/muster (1).deb"), once},
		"from the release":    {rename("boot/firmware/muster_1.2~rc+3_arm64.deb"), once},
		"with a Mac's extras": {func(c card) { c.put("boot/firmware/._muster.deb", "\x00\x05\x16\x07") }, once},
		"beside a bad copy":   {func(c card) { c.put("boot/firmware/muster 2.deb", "arm") }, once},
		"after a power cut":   {func(c card) { c.put("state", "half-installed 1.2~rc+3\n") }, once},
		"cut after dpkg":      {func(c card) { c.put("state", "installed 1.2~rc+3\n") }, once},
		"after apt remove":    {func(c card) { c.put("state", "config-files 1.0\n") }, once},
		"while apt runs":      {func(c card) { c.put("locked", "") }, "dpkg " + once},
		"after a failure":     {func(c card) { c.put("boot/firmware/muster.log", "failed") }, once},
		"by an earlier hook": {func(c card) {
			c.copyFolder("other", "armhf 1.0\n")
			c.put("hook", read(c.t, c.path("other/vendor-data")))
			c.put("boot/firmware/vendor-data",
				strings.ReplaceAll(read(c.t, c.path("boot/firmware/vendor-data")), "\n", "\r\n"))
		}, once},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCard(t)
			tc.before(c)
			if calls, ok := c.hook("install"); !ok || calls != tc.calls || c.log() != "" {
				t.Fatalf("succeeded: %v, calls %q, want %q; log %q", ok, calls, tc.calls, c.log())
			}
			if got := read(t, c.path("var/lib/muster-upgrade/muster_1.2~rc+3.deb")); got != cardPackage {
				t.Errorf("the kept package is %q", got)
			}
			if calls, _ := c.hook("install"); calls != "" {
				t.Errorf("the next boot calls %q", calls)
			}
		})
	}
}

func TestCardFails(t *testing.T) {
	const deb = "boot/firmware/muster.deb"
	for name, tc := range map[string]struct {
		before      func(card)
		calls, says string
	}{
		"cut short":    {func(c card) { c.put(deb, "arm64 1.2") }, "", "muster.deb is damaged"},
		"empty":        {func(c card) { c.put(deb, "") }, "", "muster.deb is damaged"},
		"architecture": {func(c card) { c.copyFolder("boot/firmware", "armhf 1\n") }, "", "the folder card-arm64"},
		"another version": {func(c card) { c.put("state", "installed 2.0\n") }, "",
			"agent upgrade '/boot/firmware/muster.deb'"},
		"during an upgrade": {func(c card) { c.put("state", "half-installed 2.0\n") }, "", "Muster 2.0 is already on this " +
			"board"},
		"full disk": {func(c card) { c.put("full", "") }, "dpkg", "No space left on device"},
		"apt never ends": {func(c card) { c.put("locked", "forever") }, "dpkg" + strings.Repeat(" dpkg", 59),
			"locked by another process"},
		"no service": {func(c card) { c.put("masked", "") }, "dpkg systemctl", "Unit is masked"},
		"not kept":   {func(c card) { c.put("var/lib/muster-upgrade", "") }, "dpkg systemctl", "could not be copied"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCard(t)
			tc.before(c)
			if calls, ok := c.hook("install"); ok || calls != tc.calls || !strings.Contains(c.log(), tc.says) {
				t.Errorf("succeeded: %v, calls %q, want %q; log %q, want %q", ok, calls, tc.calls, c.log(), tc.says)
			}
			if !exists(c.path(deb)) {
				t.Error("the next boot has no package to try")
			}
		})
	}
}

const cardApplication, boardApplication = "boot/firmware/muster.application", "etc/muster-application"

func TestCardSelectsTheApplicationBeforeItInstalls(t *testing.T) {
	for _, text := range []string{"k3s\n", "k3s", "\ufeffk3s \r\n\r\n", "\xff\xfek\x003\x00s\x00\r\x00\n\x00"} {
		c := newCard(t)
		c.put(cardApplication, text)
		if calls, ok := c.hook("install"); !ok || calls != "dpkg k3s systemctl" || c.log() != "" {
			t.Fatalf("%q: succeeded: %v, calls %q, log %q", text, ok, calls, c.log())
		}
		info, err := os.Stat(c.path(boardApplication))
		if got := read(t, c.path(boardApplication)); err != nil || info.Mode() != 0o644 || got != "k3s\n" {
			t.Errorf("%q: the board has %q in %v (%v)", text, got, info, err)
		}
		if calls, ok := c.hook("install"); !ok || calls != "" || c.log() != "" {
			t.Errorf("%q: the next boot succeeded: %v, calls %q, log %q", text, ok, calls, c.log())
		}
	}
}

func TestCardSelectsTheApplicationAtALaterBoot(t *testing.T) {
	c := newCard(t)
	c.hook("install")
	c.put(cardApplication, "postgresql\n")
	if calls, ok := c.hook("install"); !ok || calls != "systemctl start --no-block muster-setup" ||
		read(t, c.path(boardApplication)) != "postgresql\n" {
		t.Errorf("succeeded: %v, calls %q, log %q", ok, calls, c.log())
	}
}

func TestCardIgnoresAnApplication(t *testing.T) {
	const oneWord, already = "one lower-case word", "already has the application postgresql, so k3s"
	for name, tc := range map[string]struct{ text, board, userData, says string }{
		"empty":       {text: "", says: oneWord},
		"in capitals": {text: "K3s\n", says: oneWord},
		"two lines":   {text: "k3s\npostgresql\n", says: oneWord},
		"a path":      {text: "k3s/..\n", says: oneWord},
		"another one": {text: "k3s\n", board: "postgresql\n", says: already},
		"an old setup": {text: "k3s\n", says: already,
			userData: "  systemd-run --quiet --no-block --unit=muster-setup --description='Set up postgresql' \\\r\n"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCard(t)
			c.put(cardApplication, tc.text)
			c.put(boardApplication, tc.board)
			c.put("boot/firmware/user-data", tc.userData)
			for range 2 {
				if _, ok := c.hook("install"); !ok || !strings.Contains(c.log(), tc.says) || !exists(c.path("state")) ||
					read(t, c.path(boardApplication)) != tc.board {
					t.Fatalf("succeeded: %v, log %q, application %q", ok, c.log(), read(t, c.path(boardApplication)))
				}
			}
			c.remove(cardApplication)
			if c.hook("install"); c.log() != "" {
				t.Errorf("without the file, the log is %q", c.log())
			}
		})
	}
}

func TestVendorDataIsThatOfARelease(t *testing.T) {
	if VendorData(fmt.Sprintf("%x", sha256.Sum256([]byte(cardPackage)))) != read(t, newCard(t).path("hook")) {
		t.Error("the program's vendor-data differs from that of card.sh")
	}
}

func TestCardBringsBackABoardThatHasLeft(t *testing.T) {
	const join = "dpkg systemctl join --profile /etc/muster/profile.yaml --no-wait"
	c := newCard(t)
	c.put("state", "installed 1.2~rc+3\n")
	c.put("etc/muster/profile.yaml", "")
	c.put("status.json", `{"board": {"state": "leave", "waits_for": ["agent join"]}}`)
	c.remove("good-profile")
	if calls, ok := c.hook("install"); ok || calls != join || !strings.Contains(c.log(), "could not rejoin") {
		t.Errorf("a join that fails: succeeded: %v, calls %q, log %q", ok, calls, c.log())
	}
	c.put("good-profile", "")
	if calls, ok := c.hook("install"); !ok || calls != join || c.log() != "" {
		t.Errorf("succeeded: %v, calls %q, log %q", ok, calls, c.log())
	}
	if calls, _ := c.hook("install"); calls != "" {
		t.Errorf("a board that leaves again calls %q at its next boot", calls)
	}
}

func TestCardWithoutAPackage(t *testing.T) {
	c := newCard(t)
	c.remove("boot/firmware/muster.deb")
	if calls, ok := c.hook("install"); !ok || calls != "" || !strings.Contains(c.log(), "muster.deb is missing") ||
		exists(c.path("var")) {
		t.Errorf("succeeded: %v, calls %q, log %q", ok, calls, c.log())
	}
}

func TestCardSaysNothingAfterMusterWasRemoved(t *testing.T) {
	c := newCard(t)
	c.remove("boot/firmware/muster.deb")
	c.put("boot/firmware/muster.yaml.imported", "")
	if calls, ok := c.hook("install"); !ok || calls != "" || c.log() != "" {
		t.Errorf("succeeded: %v, calls %q, log %q", ok, calls, c.log())
	}
}

func TestCardTellsOfAProfileThatAMemberRefuses(t *testing.T) {
	c := newCard(t)
	c.put("etc/muster/profile.yaml", "")
	c.put("boot/firmware/muster.yaml", "")
	c.remove("good-profile")
	if c.hook("install"); !strings.Contains(c.log(), "did not import muster.yaml.\r\nmuster.yaml:1: quorm") {
		t.Errorf("log %q", c.log())
	}
}

func TestCardTellsOfAMissingClusterUntilTheBoardJoins(t *testing.T) {
	c := newCard(t)
	c.put("sys/class/net/eth0/address", "2c:cf:67:00:00:01\n")
	c.put("sys/class/net/eth0/operstate", "down\n")
	boot := func(addresses, joins string) {
		c.put("addresses", addresses)
		c.put("joins", joins)
		for _, unit := range []string{"install", "report"} {
			if _, ok := c.hook(unit); !ok {
				t.Fatalf("%s has failed", unit)
			}
		}
	}
	boot("\n", "never")
	for _, want := range []string{"had not joined", "Name: lab-3fa9c1", "Addresses: none",
		"eth0, 2c:cf:67:00:00:01, down", "Version: 1.2~rc+3", "Discovered 1 board\r\n"} {
		if !strings.Contains(c.log(), want) {
			t.Errorf("want %q in %q", want, c.log())
		}
	}
	if exists(c.path("log-during-3m")) {
		t.Error("the log was written before the wait")
	}

	first := c.log()
	boot("10.0.0.7\n", "infinity")
	if got := read(t, c.path("log-during-3m")); got != first {
		t.Errorf("early in the next boot, the log is %q", got)
	}
	if got := read(t, c.path("log-during-infinity")); !strings.Contains(got, "10.0.0.7") || c.log() != "" {
		t.Errorf("the log is %q before the board joins, and %q afterwards", got, c.log())
	}

	c.put("boot/firmware/muster.log", first)
	if boot("", "3m"); c.log() != "" {
		t.Errorf("a board that joins at once leaves %q", c.log())
	}
}

func TestCardReportLeavesOtherCasesAlone(t *testing.T) {
	for name, before := range map[string]func(card){
		"an earlier failure": func(c card) { c.put("boot/firmware/muster.log", "dpkg could not") },
		"no profile":         func(c card) { c.remove("etc/muster/profile.yaml") },
		"a disabled service": func(c card) { c.put("masked", "") },
	} {
		c := newCard(t)
		c.hook("install")
		before(c)
		log := c.log()
		if _, ok := c.hook("report"); !ok || c.log() != log {
			t.Errorf("%s: succeeded: %v, log %q", name, ok, c.log())
		}
	}
}

func TestCardTellsOfTheProfileUntilItIsTaken(t *testing.T) {
	c := newCard(t)
	c.remove("good-profile")
	for range 2 {
		if c.hook("install"); !strings.Contains(c.log(), "muster.yaml:1: quorm") {
			t.Fatalf("log %q", c.log())
		}
	}
	c.put("good-profile", "")
	if calls, ok := c.hook("install"); !ok || calls != "" || c.log() != "" {
		t.Errorf("succeeded: %v, calls %q, log %q", ok, calls, c.log())
	}
}

// A package that cannot be removed from the card must not come back after apt has removed Muster.
func TestCardThatCannotBeWrittenInstallsOnce(t *testing.T) {
	c := newCard(t)
	c.put("read-only", "")
	if calls, ok := c.hook("install"); !ok || calls != "dpkg systemctl" {
		t.Fatalf("succeeded: %v, calls %q", ok, calls)
	}
	c.remove("state")
	if calls, ok := c.hook("install"); !ok || calls != "" {
		t.Errorf("the next boot succeeded: %v, calls %q", ok, calls)
	}
}

// cloud-init runs the hook before sysinit.target, so waiting for dpkg would stop the boot.
func TestCardHookOnlyStartsUnits(t *testing.T) {
	c := newCard(t)
	c.put("run/muster-card.sh", "")
	calls, ok := c.hook()
	units := strings.Split(calls, "systemd-run ")
	if !ok || len(units) != 3 || units[0] != "" {
		t.Fatalf("succeeded: %v, calls %q", ok, calls)
	}
	for job, unit := range map[string]string{"install": units[1], "report": units[2]} {
		if !strings.Contains(unit, " --no-block ") ||
			!strings.HasSuffix(strings.TrimSpace(unit), " /bin/sh "+c.path("run/muster-card.sh")+" "+job) {
			t.Errorf("the unit for %s is %q", job, unit)
		}
	}
	if report := units[2]; strings.Contains(report, "Before=") || strings.Contains(report, "oneshot") {
		t.Errorf("the wait for a cluster holds up the boot: %q", report)
	}
	if read(t, c.path("run/muster-card.sh")) != read(t, c.path("hook")) {
		t.Error("the unit's script is not the hook")
	}
}

func TestCardNamesTheBoardOnce(t *testing.T) {
	for _, readOnly := range []bool{false, true} {
		c := newCard(t)
		c.put("boot/firmware/muster.hostname", "\ufeffshelf-left\r\n")
		if readOnly {
			c.put("read-only", "")
		}
		const want = "dpkg hostname shelf-left systemctl hostname shelf-left" // first before the agent starts
		if calls, ok := c.hook("install"); !ok || calls != want || !readOnly && c.log() != "" {
			t.Fatalf("succeeded: %v, calls %q, log %q", ok, calls, c.log())
		}
		// A second call would undo the owner's "agent hostname".
		if calls, _ := c.hook("name", c.path("boot/firmware")); calls != "" {
			t.Errorf("read-only: %v: a restart of the unit calls %q", readOnly, calls)
		}
		if calls, ok := c.hook("install"); !ok || calls != "" {
			t.Errorf("read-only: %v: the next boot succeeded: %v, calls %q", readOnly, ok, calls)
		}
	}
}

func TestCardTellsOfABadName(t *testing.T) {
	c := newCard(t)
	c.put("boot/firmware/muster.hostname", "--from-profile\n")
	if _, ok := c.hook("install"); !ok || !strings.Contains(c.log(), "must begin with a letter") || !exists(c.path("state")) {
		t.Errorf("succeeded: %v, log %q", ok, c.log())
	}
}
