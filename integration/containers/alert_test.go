package containers

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	monitorAddress = boards.Switch + ":9001"
	monitorToken   = "5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278"
	// missedPing is how long a service waits until it is sure that a ping is missing.
	missedPing = 75 * time.Second
)

var alarmDefaults = flag.Bool("alarm-defaults", false,
	"TestAlarm: keep the default heal.replace_after and rollout.healthy_for, which takes about 35 minutes")

// monitor answers as Healthchecks does, and notes when it is pinged.
type monitor struct {
	mu    sync.Mutex
	pings []time.Time
}

func (m *monitor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/ping/"+monitorToken {
		io.WriteString(w, "OK (not found)")
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pings = append(m.pings, time.Now())
	io.WriteString(w, "OK")
}

func (m *monitor) since(t time.Time) []time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.pings), t.After)
}

// alarmOwner has a laptop, a fleet, and a monitoring service.
type alarmOwner struct {
	cardOwner
	service *monitor
}

// TestAlarm sets the alarm from a laptop, as the manual says, at first with a mistyped URL. It then breaks the fleet in
// four ways and upgrades it.
func TestAlarm(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, Needed())
	t.Parallel()
	f := New(t, 6, installed(t, suite(t)))
	o := alarmOwner{cardOwner{t: t, laptop: f.Board(6), boards: f.Boards()[:5]}, new(monitor)}
	for _, b := range o.boards {
		b.GiveDisk(2048)
	}
	o.laptop.CopyFile("/root/OLD.deb", debPath(t, firstVersion), 0o644)
	o.laptop.CopyFile("/root/NEW.deb", debPath(t, secondVersion), 0o644)
	f.PowerOn()
	serveAtSwitch(t, f, monitorAddress, o.service)
	o.types("agent init --boards 5 --voters 3 --no-passphrase")
	if !*alarmDefaults {
		o.types("sed -i 's/^#heal:/heal:/; s/#replace_after: 10m/replace_after: 30s/; " +
			"s/^#rollout:/rollout:/; s/#healthy_for: auto/healthy_for: 20s/' .config/muster/profile.yaml")
	}
	joinAll(t, o.boards, []byte(o.types("cat .config/muster/profile.yaml")+"\n"))

	manual, err := os.ReadFile("../../docs/operate/monitoring.md")
	o.laptop.must(err)
	set := strings.NewReplacer("https://monitor.example.com", "http://"+monitorAddress, "TOKEN", monitorToken).
		Replace(steps(string(manual), "Alarms")[0].command)
	o.runsCommand(strings.Replace(set, monitorToken, monitorToken[:8], 1) + " --yes")
	o.statusSays("the pings keep failing", "keep failing", "agent profile set alert.ping=URL")
	o.runsCommand(set + " --yes")
	if out := o.types("agent status"); strings.Contains(out, "keep failing") {
		t.Errorf("the warning has outlasted its hint:\n%s", out)
	}
	if len(o.service.since(time.Time{})) == 0 {
		t.Fatal("the command has not waited for the first ping")
	}

	// A standby takes the leader's place, so the cluster is whole again, but the fleet has lost a spare.
	dead := o.named(o.status().Leader())
	dead.PowerCut()
	rest := slices.DeleteFunc(slices.Clone(o.boards), func(b *Board) bool { return b == dead })
	o.pingsStop("a dead voter", dead.Hostname()+" is offline", func() {
		outside.Await(t, "a standby has replaced it", setupLimit,
			func(ctx context.Context) ([]outside.Status, error) { return views(ctx, rest) }, outside.Settled(3, 1))
	})
	o.pingsStop("a dead voter that an agent has never met", dead.Hostname()+" is offline", func() {
		each(t, rest, (*Board).reboot)
	})
	dead.PowerOn()
	o.pingsResume()

	awaitPlaces(t, "the former voter stands by", 3, o.boards...)
	dead.PowerCut()
	o.pingsStop("a dead standby", dead.Hostname()+" is offline", func() {})
	o.runsCommand("agent forget " + dead.Hostname())
	o.pingsResume()

	leader := o.named(o.status().Leader())
	followers := slices.DeleteFunc(slices.Clone(rest), func(b *Board) bool { return b == leader || !o.isVoter(b) })
	must(t, followers[0], "sh", "-ec", `cd /var/lib/muster; fallocate -l $(($(df --output=avail . | tail -n 1) - 30000))K ballast`)
	o.pingsStop("another board's full disk", "disk", func() {})
	must(t, followers[0], "rm", "/var/lib/muster/ballast")
	o.pingsResume()

	each(t, followers, (*Board).powerCut)
	o.pingsStop("a lost quorum", "does not accept writes", func() {})
	each(t, append(followers, dead), (*Board).powerOn)
	o.pingsResume()

	awaitPlaces(t, "all are back", 3, o.boards...)
	begun := time.Now()
	o.runsCommand("agent upgrade NEW.deb --all --from OLD.deb --yes")
	times := append(o.service.since(begun), time.Now())
	for i, ping := range times {
		// A ping that falls into the leader's own restart waits for the next leader.
		if gap := ping.Sub(begun); gap > 2*time.Minute || len(times) < 2 {
			t.Errorf("no ping for %v before ping %d of the upgrade", gap, i+1)
		}
		t.Logf("during the upgrade: %v until the next ping or the end", ping.Sub(begun).Round(time.Second))
		begun = ping
	}
	awaitUpgraded(t, secondVersion, o.boards...)
	for _, b := range o.boards {
		if strings.Contains(must(t, b, "journalctl", "--all"), monitorToken) {
			t.Errorf("board %d has logged the token", b.Index)
		}
	}
}

func (o alarmOwner) named(name string) *Board {
	return o.boards[slices.IndexFunc(o.boards, func(b *Board) bool { return b.Hostname() == name })]
}

func (o alarmOwner) isVoter(b *Board) bool {
	return await(o.t, "its role", []*Board{b})[0].Board.Role == "voter"
}

// statusSays waits until the status has all these words.
func (o alarmOwner) statusSays(what string, words ...string) {
	o.t.Helper()
	outside.Eventually(o.t, what, 2*takeOver, func(ctx context.Context) error {
		out, err := o.try(ctx, "agent status")
		text := strings.Join(strings.Fields(out), " ")
		if err == nil && slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(text, w) }) {
			err = fmt.Errorf("the status is:\n%s", out)
		}
		return err
	})
	o.t.Log(o.types("agent status"))
}

// pingsStop waits until the status gives the reason. It then wants no ping, neither during the change nor afterwards.
func (o alarmOwner) pingsStop(what, reason string, change func()) {
	o.t.Helper()
	outside.Eventually(o.t, "the status explains "+what, takeOver, func(ctx context.Context) error {
		out, err := o.try(ctx, "agent status")
		_, alarm, _ := strings.Cut(strings.Join(strings.Fields(out), " "), "Alarm: no pings")
		if err == nil && !strings.Contains(alarm, reason) {
			err = fmt.Errorf("the status is:\n%s", out)
		}
		return err
	})
	o.t.Log(o.types("agent status"))
	explained := time.Now()
	change()
	time.Sleep(missedPing) // only time can show that nothing comes
	if pings := o.service.since(explained); len(pings) > 0 {
		o.t.Errorf("%s did not stop the pings: %v", what, pings)
	}
}

func (o alarmOwner) pingsResume() {
	o.t.Helper()
	repaired := time.Now()
	outside.Eventually(o.t, "the pings resume", takeOver, func(ctx context.Context) error {
		if len(o.service.since(repaired)) > 0 {
			return nil
		}
		out, err := o.try(ctx, "agent status")
		return fmt.Errorf("no ping. The status is:\n%s%v", out, err)
	})
}
