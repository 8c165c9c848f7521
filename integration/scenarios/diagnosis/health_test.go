package diagnosis

import (
	"context"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// agreeOn waits until status, doctor, the dashboard and the metrics of each board show this level of health.
func agreeOn(f *fleet.Fleet, level string, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		f.Within(fleet.UntilTold).Eventually("all outputs of "+b.Hostname+" are "+level, func(ctx context.Context) error {
			s := f.Within(fleet.UntilTold).Await("the status", f.Pick(b.Index), outside.HealthIs(level))[0]
			if d, err := fleet.Doctor(ctx, b); err != nil || d.Health.Level != level {
				return fmt.Errorf("doctor: %+v, %v", d, err)
			}
			for path, want := range map[string]string{"": s.Health.Text, "metrics": `muster_health{level="` + level + `"} 1`} {
				out, stderr, _ := b.Exec(ctx, "busybox", "wget", "-Y", "off", "-qO-", "http://127.0.0.1:7980/"+path)
				if !strings.Contains(html.UnescapeString(out), want) {
					return fmt.Errorf("/%s lacks %q: %s%s", path, want, out, stderr)
				}
			}
			return nil
		})
	}
	for _, verb := range []string{"status", "doctor"} {
		out, _, _ := on[0].Run(f.T.Context(), verb)
		f.T.Log(out)
	}
}

func mustMention(t *testing.T, found outside.Finding, facts ...string) {
	t.Helper()
	for _, fact := range facts {
		if !strings.Contains(found.Text+strings.Join(found.Help, " "), fact) {
			t.Errorf("no %q in %+v", fact, found)
		}
	}
}

// sharedWith waits until each board names the boards that have a warning, and all its outputs show that grade.
func sharedWith(f *fleet.Fleet, on []*boards.Board, warning, grade string, atFault ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		f.Within(fleet.UntilTold).Eventually(b.Hostname+" names the boards with "+warning, func(ctx context.Context) error {
			status, _, _ := b.Run(ctx, "status")
			problems, _, _ := strings.Cut(status, "BOARD ")
			metrics, _, _ := b.Exec(ctx, "busybox", "wget", "-Y", "off", "-qO-", "http://127.0.0.1:7980/metrics")
			for _, faulty := range atFault {
				sample := regexp.MustCompile(fmt.Sprintf(`muster_board_warning\{grade=%q,id="\w+",name=%q,warning=%q\} 1`,
					grade, faulty.Hostname, warning))
				if !sample.MatchString(metrics) {
					return fmt.Errorf("the metrics lack %s", sample)
				}
				if faulty != b && !strings.Contains(problems, faulty.Hostname) {
					return fmt.Errorf("status does not name %s: %s", faulty.Hostname, status)
				}
			}
			if n := strings.Count(problems, "\n"+strings.ToUpper(grade)+" "); n != 1 {
				return fmt.Errorf("status lists %d problems, want one: %s", n, status)
			}
			return nil
		})
	}
	agreeOn(f, grade, on...)
}

// Nothing is written to the cluster while the disks fill, so the boards have to look by themselves.
func TestHealth_DisksOfTwoVotersFillUp(t *testing.T) {
	testtier.Long(t)
	f := fleet.NewWithDisks(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	agreeOn(f, "ok", c.Leader)
	for _, b := range c.Followers {
		b.FillDiskBut(40 << 20)
	}
	sharedWith(f, []*boards.Board{c.Leader, c.Standbys[0], c.Followers[0]}, "disk/low", "broken", c.Followers...)
	for _, b := range c.Followers {
		f.Eventually("the warning came while writes still work", f.Accepts(b, "key", "value"))
		b.FreeDisk()
	}
	agreeOn(f, "ok", f.Boards()...)

	for _, b := range c.Followers {
		b.FillDisk()
	}
	agreeOn(f, "broken", c.Leader, c.Standbys[0])
	for _, b := range c.Followers {
		b.FreeDisk()
	}
	agreeOn(f, "ok", f.Boards()...)
}

func TestHealth_VPNTakesTheLAN(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	b := c.Leader
	b.IP("link add tailscale0 type veth peer name vpn0", "link set vpn0 up", "link set tailscale0 up",
		"addr add 100.64.0.7/32 dev tailscale0", "route add 10.77.0.0/16 dev tailscale0 table 52", "rule add pref 5270 lookup 52")
	f.Within(fleet.UntilTold).Await("the board shows the route", f.Pick(b.Index), outside.Reports("address/detour"),
		outside.Says("tailscale0", "eth0"), outside.SaysNothingOf("firewall", "cable"))
	for _, asker := range []*boards.Board{b, c.Standbys[0]} {
		mustMention(t, f.AwaitFinding(f.Pick(asker.Index), "address/gone", b), "tailscale0", "10.77.0.0/16")
		agreeOn(f, "broken", asker)
	}
	b.IP("route del 10.77.0.0/16 dev tailscale0 table 52")
	agreeOn(f, "ok", b)
}

func TestHealth_NewBoardHasAnotherSecret(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 1}, f.Pick(1, 2, 3)...)
	agreeOn(f, "ok", b)
	odd := p
	odd.Secret = f.NewSecret()
	f.Join(odd.YAML(), f.Board(4))
	agreeOn(f, "weak", b)
	found := f.AwaitFinding(f.Pick(1), "secret/stranger")
	if mustMention(t, found, f.Board(4).Address()); !slices.ContainsFunc(found.Steps, func(s outside.Step) bool {
		return s.Command == "agent join --profile FILE --instead" && s.Login && s.Board == ""
	}) {
		t.Fatalf("steps: %+v", found.Steps)
	}
	(&clinic{Fleet: f}).restartWith(f.Board(4), p, "--instead")
	agreeOn(f, "ok", b)
}

// No rollout can align the profiles before the cluster exists.
func TestHealth_ProfilesDifferBeforeTheClusterExists(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3, Seeds: []string{f.Board(1).Address()}}
	odd := p
	odd.Voters = 1
	f.Join(p.YAML(), f.Pick(1, 2)...)
	f.Join(odd.YAML(), f.Board(3))
	found := f.AwaitFinding(f.Pick(1), "settings/fixed")
	if !slices.ContainsFunc(found.Steps, func(s outside.Step) bool { return s.Command == "agent join --profile FILE" }) {
		t.Fatalf("steps: %+v", found.Steps)
	}
	for _, b := range f.Boards() {
		(&clinic{Fleet: f}).restartWith(b, p)
	}
	f.Await("the cluster is created", f.Boards(), outside.Settled(3, 0))
}

// Without a standby the board becomes a voter again after each boot.
func TestHealth_WornCardShowsItsOldContent(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b, w := c.Followers[0], f.Write(c.Leader)
	old := b.CopyCard()
	boot := func(level string) {
		f.Start(b)
		f.Within(2*fleet.UntilTold).Await("it votes again", f.Boards(), outside.Settled(3, 0))
		agreeOn(f, level, b)
	}
	for range 2 {
		f.Throughout("the others take note of its log", fleet.Witnessed, f.Boards(), outside.HasQuorum)
		b.PowerCut()
		b.InsertCard(old)
		boot("weak")
		f.AwaitFinding(f.Pick(c.Leader.Index), "disk/reverted", b)
	}
	w.Stop()
	f.StopAgent(b) // this time the card has kept all
	boot("ok")
}
