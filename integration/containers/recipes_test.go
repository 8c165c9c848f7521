package containers

import (
	"context"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
)

const (
	recipesDir = "../../docs/recipes"
	// patroniRecipe is in testdata, because the manual has only the lines that connect a Patroni of one's own.
	patroniRecipe = "patroni.md"
	// takeOver is the longest that a program may need to work again. Patroni waits half a minute for a primary that is
	// gone before another board takes over.
	takeOver = 3 * time.Minute
)

// works fails while the program of a recipe does not do its work for clients of these boards.
type works func(ctx context.Context, f *Fleet, up []*Board) error

// recipes are the texts, each with what shows that its program works.
var recipes = map[string]works{
	patroniRecipe:    writesToPostgreSQL,
	"kubernetes.md":  keepsObjects,
	coreDNSRecipe:    servesNames,
	containersRecipe: writesFromContainers,
	prometheusRecipe: monitorsFleet,
	s3Recipe:         exportsToS3,
	"go.md":          hasOneWorker("go-worker"),
	"python.md":      hasOneWorker("python-worker"),
	k3sRecipe:        namesTheDatastore,
}

// onOwnFleet are the recipes that need other boards than the three of tryRecipes.
var onOwnFleet = map[string]func(*testing.T, Suite){
	"ansible.md":    tryAnsible,
	"clocks.md":     tryClocks,
	"two-boards.md": tryTwoBoards,
	proxyRecipe:     tryProxyRecipe,
}

// triedElsewhere are the recipes with a test of their own.
var triedElsewhere = []string{postgresRecipe}

// TestEveryRecipeIsTried needs no boards.
func TestEveryRecipeIsTried(t *testing.T) {
	texts, err := filepath.Glob(recipesDir + "/*.md")
	if err != nil {
		t.Fatal(err)
	}
	names := []string{patroniRecipe}
	for _, text := range texts {
		if name := filepath.Base(text); name != "README.md" && !slices.Contains(triedElsewhere, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	tried := slices.AppendSeq(slices.Collect(maps.Keys(recipes)), maps.Keys(onOwnFleet))
	if slices.Sort(tried); !slices.Equal(names, tried) {
		t.Errorf("the recipes are %v, tried are %v", names, tried)
	}
	for _, name := range names {
		if len(recipeCommands(t, name)) == 0 {
			t.Errorf("%s has no commands", name)
		}
	}
}

// TestOwnPatroniIsTried needs no boards. It ties the manual's few lines to the setup that the tests type.
func TestOwnPatroniIsTried(t *testing.T) {
	documented := steps(readRecipe(t, postgresRecipe), "A Patroni of your own")
	if len(documented) == 0 {
		t.Fatalf("%s has no commands for a Patroni of one's own", postgresRecipe)
	}
	typed := recipeCommands(t, patroniRecipe)
	for _, want := range documented {
		if !slices.ContainsFunc(typed, func(o command) bool { return strings.Contains(o.command, want.command) }) {
			t.Errorf("%s lacks %s", patroniRecipe, want.command)
		}
	}
}

func readRecipe(t *testing.T, name string) string {
	t.Helper()
	dir := recipesDir
	if name == patroniRecipe {
		dir = "testdata"
	}
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// recipeCommands returns the commands that set a recipe's program up on a fleet that already runs.
func recipeCommands(t *testing.T, name string) []command {
	t.Helper()
	text := readRecipe(t, name)
	section, _, _ := strings.Cut(strings.TrimPrefix(text, "# "), "\n")
	if name == k3sRecipe {
		section = "A k3s of your own" // TestCardsK3s follows the rest
	}
	setup, _, _ := strings.Cut(text, "\n## "+afterLoss)
	setup = strings.ReplaceAll(setup, exampleEndpoint, "http://"+s3Address)
	setup = strings.ReplaceAll(setup, exampleWebhook, "http://"+webhookAddress)
	setup = strings.ReplaceAll(setup, exampleNameServer, boards.Switch)
	return steps(setup, section)
}

// TestRecipes types the recipes on three boards, with the programs that they are about, and takes the boards through
// what happens to boards. It does so on Debian 12 and 13.
func TestRecipes(t *testing.T) {
	wanted := os.Getenv("MUSTER_RECIPES")
	if wanted == "" {
		t.Skip("make recipes runs it: it takes minutes, and fetches the programs")
	}
	unwanted := func(name string) bool { return !regexp.MustCompile(wanted).MatchString(name) }
	maps.DeleteFunc(recipes, func(name string, _ works) bool { return unwanted(name) })
	separate := slices.DeleteFunc(slices.Sorted(maps.Keys(onOwnFleet)), unwanted)
	if len(recipes)+len(separate) == 0 {
		t.Fatalf("no recipe is called %q", wanted)
	}
	for _, s := range []Suite{bookworm, newest} {
		if len(recipes) > 0 {
			t.Run(string(s), func(t *testing.T) { tryRecipes(t, s) })
		}
		for _, name := range separate {
			t.Run(string(s)+"-"+name, func(t *testing.T) { onOwnFleet[name](t, s) })
		}
	}
}

// withPackagesOf is a Debian with the packages that the named recipes install, for the boards cannot reach an archive.
func withPackagesOf(t *testing.T, s Suite, names ...string) debian {
	t.Helper()
	packages := []string{"passwd"} // for useradd, which a real board has and a minimal Debian 13 lacks
	for _, name := range names {
		for _, o := range recipeCommands(t, name) {
			if list, ok := strings.CutPrefix(o.command, "apt install "); ok {
				packages = append(packages, strings.Fields(list)...)
			}
		}
	}
	if slices.Contains(names, coreDNSRecipe) {
		packages = append(packages, "systemd-resolved")
	}
	slices.Sort(packages)
	return debian{suite: s, with: "recipes", more: packages}
}

func tryRecipes(t *testing.T, s Suite) {
	f := New(t, 3, packaged(t, withPackagesOf(t, s, slices.Collect(maps.Keys(recipes))...)))
	all := f.Boards()
	t.Cleanup(func() { showPrograms(t, all) })
	f.PowerOn()
	profile := regexp.MustCompile(`(?m)^#page:\n(?: *#.*\n)* *#listen:.*$`).ReplaceAll(
		newProfile(t, all[0], "--cluster", "lab", "--boards", "3"), []byte("page:\n  listen: 0.0.0.0:7980"))
	joinAll(t, all, profile)
	putPrograms(t, all)
	if recipes[coreDNSRecipe] != nil {
		prepareDNS(t, f)
	}
	var ageKey string
	if recipes[s3Recipe] != nil {
		ageKey = prepareS3(t, f)
	}
	var alertDelivered func(context.Context) error
	if recipes[prometheusRecipe] != nil {
		alertDelivered = preparePrometheus(t, f)
	}
	for _, name := range slices.Sorted(maps.Keys(recipes)) {
		for _, o := range recipeCommands(t, name) {
			if o.everywhere {
				each(t, all, func(b *Board) error { return obey(t.Context(), b, "/root", o.command) })
				continue
			}
			outside.Eventually(t, o.command, takeOver, func(ctx context.Context) error {
				return obey(ctx, all[0], "/root", o.command)
			})
		}
	}
	mustWork(t, f, "as the recipe says", all...)
	if alertDelivered != nil {
		outside.Eventually(t, "the test alert arrives", takeOver, alertDelivered)
	}

	// One of them leads the cluster, and one, maybe another, has the database that is written to.
	for _, b := range all {
		b.PowerCut()
		others := slices.DeleteFunc(f.Boards(), func(other *Board) bool { return other == b })
		mustWork(t, f, b.Hostname()+" has no power", others...)
		b.PowerOn()
		awaitPlaces(t, b.Hostname()+" is back", 3, all...)
		mustWork(t, f, b.Hostname()+" is back", all...)
	}

	leaderOf(t, all).wired.SetAddress(netip.MustParsePrefix("10.77.9.9/16"))
	awaitPlaces(t, "at another address", 3, all...)
	mustWork(t, f, "a board has another address", all...)

	upgradeAll(t, f)
	mustWork(t, f, "Muster is upgraded", all...)

	// A program that has read its certificates only once keeps working until the old secret is retired.
	must(t, all[0], "agent", "rotate", "--yes")
	t.Log(must(t, all[0], "agent", "rotate", "--finish", "--yes"))
	mustWork(t, f, "the secret has changed", all...)
	profile = []byte(must(t, all[0], "agent", "profile", "show", "--join-only", "--out", "-") + "\n")

	if recipes[s3Recipe] != nil {
		mustRecoverFromS3(t, f, profile, ageKey)
	}
}

// joinAll founds a fleet of three voters.
func joinAll(t *testing.T, all []*Board, profile []byte) {
	t.Helper()
	each(t, all, func(b *Board) error {
		b.WriteFile("/root/lab.yaml", profile, 0o600)
		_, err := try(t.Context(), b, "agent", "join", "--profile", "/root/lab.yaml")
		return err
	})
	awaitPlaces(t, "founded", 3, all...)
}

// showPrograms prints what the programs of the recipes have to say if the test failed.
func showPrograms(t *testing.T, all []*Board) {
	if !t.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), journalLimit) // the test's own has ended by now
	defer cancel()
	for _, b := range all {
		b.findInit()
		// One unit at a time, or Patroni's regular lines would push the others out.
		for _, unit := range []string{"patroni", "coredns", "kube-apiserver", "prometheus*", "go-worker", "python-worker",
			"podman-restart", "muster-export", "muster-setup", "muster-postgresql"} {
			if text, errs, _ := b.Exec(ctx, "journalctl", "--no-pager", "--quiet", "--lines=40", "--unit="+unit); text+errs != "" {
				t.Logf("board %d, %s:\n%s%s", b.Index, unit, text, errs)
			}
		}
	}
}

// mustWork wants each program to work, and prints how long that took.
func mustWork(t *testing.T, f *Fleet, when string, up ...*Board) {
	t.Helper()
	for _, name := range slices.Sorted(maps.Keys(recipes)) {
		t.Run(name, func(t *testing.T) {
			outside.Eventually(t, name+": "+when, takeOver, func(ctx context.Context) error {
				return recipes[name](ctx, f, up)
			})
		})
	}
	if t.Failed() {
		t.FailNow()
	}
}
