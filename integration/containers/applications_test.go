package containers

import (
	"context"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/integration/workload"
	"muster/internal/testtier"
)

var (
	routineSteps    = flag.String("steps", ".", "a regular expression for the steps of TestApplications")
	routineReleased = flag.Bool("released", false, "TestApplications runs the last release until the step upgrade")
	routineLarge    = flag.Bool("large", false, "TestApplications compacts among large values")
)

const (
	routineQuota = 64 << 20
	slowCard     = 3_000_000 // bytes a second
	routineLimit = 5 * time.Minute
)

// routine is a healthy fleet with applications on it.
type routine struct {
	t          *testing.T
	all        []*Board
	owner      *owner
	version    string
	ledger     *workload.Ledger
	ballast    workload.Ballast
	postgres   *postgres
	kubernetes *kubernetes
}

type routineStep struct {
	name string
	work func(*routine)
}

// routineWork is all that Muster does to a healthy fleet. The compaction comes first, because a watch notices it only
// at a later restart. The upgrade comes last, so that the other steps run on the version that was asked for.
var routineWork = []routineStep{
	{"compaction", (*routine).compact},
	{"settings", func(r *routine) { r.apply("s/max_txn_ops: .*/max_txn_ops: 500/", "max_txn_ops: 500") }},
	{"restart", (*routine).restartAgents},
	{"defragmentation", (*routine).defragment},
	{"seat", (*routine).moveSeat},
	{"rotation", (*routine).rotate},
	{"certificates", (*routine).issueAgain},
	{"upgrade", (*routine).upgrade},
}

// TestApplications counts what Muster's own work costs PostgreSQL, Kubernetes and plain etcd clients.
func TestApplications(t *testing.T) {
	if !testtier.Measuring() {
		t.Skip("make applications runs it: its leases of 5 s need an idle machine")
	}
	wanted := regexp.MustCompile(*routineSteps)
	steps := slices.DeleteFunc(slices.Clone(routineWork), func(s routineStep) bool { return !wanted.MatchString(s.name) })
	if len(steps) == 0 {
		t.Fatalf("no step is called %q", wanted)
	}
	r := newRoutine(t)
	r.ledger.Step("start", r.postgres.awaitCycle)
	for _, s := range steps {
		r.ledger.Step(s.name, func() {
			s.work(r)
			awaitPlaces(t, "after the step "+s.name, 3, r.all...)
			r.postgres.awaitCycle()
		})
	}
	r.ledger.Step("end", r.ledger.WakeQuiet)
}

func newRoutine(t *testing.T) *routine {
	version := firstVersion
	if *routineReleased {
		version = releasedVersion
	}
	r := &routine{t: t, owner: newOwner(t), version: version, ledger: workload.NewLedger(t)}
	f := New(t, 5, packaged(t, withPackagesOf(t, newest, patroniRecipe)))
	r.all = f.Boards()
	for _, b := range r.all {
		b.GiveDisk(1024)
	}
	t.Cleanup(func() { showPrograms(t, r.all) })
	foundOn(t, f, fmt.Sprintf("rollout: {healthy_for: 1s}\netcd: {quota: %dMiB}\n%s", routineQuota>>20, r.owner.keys),
		r.version)
	for _, b := range r.all {
		must(t, b, "sh", "-c", workload.IssueScript)
	}
	r.postgres, r.kubernetes = installPostgres(t, r.ledger, r.all[:3]), installKubernetes(t, r.ledger, r.all[3])
	r.kubernetes.use()
	r.postgres.use(r.all[4])
	for _, b := range r.all {
		r.ledger.Application(hostOf(b))
	}
	r.ballast = workload.Ballast{Client: hostOf(r.all[0]).Client(t, must(t, r.all[0], "agent", "env")),
		Quota: routineQuota, Large: *routineLarge}
	return r
}

func hostOf(b *Board) workload.Host {
	return workload.Host{Name: b.Hostname(), Dial: b.wired.Dial, ReadFile: b.ReadFile}
}

// typeOnEach types those commands of a recipe that are for every board and contain the words.
func typeOnEach(t *testing.T, recipe, words string, on ...*Board) {
	t.Helper()
	commands := slices.DeleteFunc(recipeCommands(t, recipe), func(o command) bool {
		return !o.everywhere || !strings.Contains(o.command, words)
	})
	if len(commands) == 0 {
		t.Fatalf("%s has no command with %q for every board", recipe, words)
	}
	for _, o := range commands {
		each(t, on, func(b *Board) error { return obey(t.Context(), b, "/root", o.command) })
	}
}

// within does something that may take minutes, and must succeed.
func (r *routine) within(do func(context.Context) error) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), routineLimit)
	defer cancel()
	if err := do(ctx); err != nil {
		r.t.Fatal(err)
	}
}

func (r *routine) run(script string) {
	r.t.Helper()
	r.within(func(ctx context.Context) error {
		if out, errs, code := r.all[0].Exec(ctx, "sh", "-c", script); code != 0 {
			return fmt.Errorf("%s: exit %d: %s%s", script, code, out, errs)
		}
		return nil
	})
}

func (r *routine) compact() { r.within(r.ballast.UntilCompacted) }

// apply rolls out the present settings as a sed script leaves them, until every board shows the words.
func (r *routine) apply(edit, words string) {
	r.run("agent profile show | sed '" + edit + "' | agent profile apply - --yes")
	awaitSetting(r.t, r.all, words)
}

func (r *routine) restartAgents() {
	for _, b := range r.all {
		must(r.t, b, "systemctl", "restart", "muster")
		awaitPlaces(r.t, b.Hostname()+" has restarted", 3, r.all...)
	}
}

func (r *routine) defragment() {
	limitCards := func(bytesPerSecond int) {
		for _, b := range r.all {
			b.LimitDisk(bytesPerSecond)
		}
	}
	limitCards(slowCard)
	r.within(r.ballast.Loosen)
	outside.Eventually(r.t, "all files have shrunk", routineLimit, func(ctx context.Context) error {
		out, err := try(ctx, r.all[0], "agent", "etcdctl", "endpoint", "status", "--cluster", "-w", "json")
		if err != nil {
			return err
		}
		return r.ballast.Shrunk(out)
	})
	awaitPlaces(r.t, "on slow cards", 3, r.all...)
	limitCards(0)
}

func (r *routine) moveSeat() {
	b := leaderOf(r.t, r.all)
	r.apply("s/^never_vote: .*/never_vote: ["+b.Hostname()+"]/", b.Hostname())
	outside.Eventually(r.t, b.Hostname()+" has given up its seat", routineLimit, func(ctx context.Context) error {
		s, err := view(ctx, b)
		if err == nil && s.Board.Role != "standby" {
			err = fmt.Errorf("it says %v", s)
		}
		return err
	})
}

// rotate follows the manual. Of these programs only the API server reads the authority's certificate just once.
func (r *routine) rotate() {
	r.run("agent rotate --yes")
	await(r.t, "all use the next secret", r.all, outside.Settled(3, 2), outside.SecretIs("next"))
	r.kubernetes.restart()
	r.run("agent rotate --finish --yes")
	await(r.t, "the old secret has ended", r.all, outside.SecretIs("settled"))
}

// issueAgain repeats every "agent cert issue", as a second run of a playbook does.
func (r *routine) issueAgain() {
	typeOnEach(r.t, patroniRecipe, "agent cert issue", r.postgres.on...)
	typeOnEach(r.t, kubernetesRecipe, "agent cert issue", r.kubernetes.on)
	each(r.t, r.all, func(b *Board) error {
		if _, err := try(r.t.Context(), b, "sh", "-c", workload.IssueScript); err != nil {
			r.t.Error(err) // the further steps still have something to show
		}
		return nil
	})
}

func (r *routine) upgrade() {
	r.owner.sign(r.all[0], "--new", debPath(r.t, secondVersion), "--from", debPath(r.t, r.version))
	startRequest(r.t, r.all[0], len(r.all), 0, "has finished on all online boards.")
	awaitUpgraded(r.t, secondVersion, r.all...)
}
