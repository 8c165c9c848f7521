package start

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/signed/signedtest"
	"muster/profiles"
)

const cardsUserData = "#cloud-config\nruncmd: [echo mine]\n"

// cardDesk is a laptop with the profile of a new fleet, and a package. No board of that fleet is on.
type cardDesk struct {
	t                  *testing.T
	home, profile, deb string
}

func newCardDesk(t *testing.T) cardDesk {
	t.Parallel()
	d := cardDesk{t: t, home: t.TempDir()}
	d.profile = filepath.Join(d.home, "lab.yaml")
	d.deb = filepath.Join(d.home, "a.deb")
	clitest.MustWrite(t, d.deb, signedtest.Deb("muster", "1.2.3", "arm64"))

	seed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { seed.Close() })
	go func() {
		for conn, err := seed.Accept(); err == nil; conn, err = seed.Accept() {
			conn.Close()
		}
	}()
	made, err := profiles.Load(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	_, secret, _ := strings.Cut(string(made.Portable()), "\nsecret:")
	secret, _, _ = strings.Cut(secret, "\n")
	clitest.MustWrite(t, d.profile, fmt.Appendf(nil, "cluster: lab\nsecret:%s\ndiscovery: {mdns: false, seeds: [%q]}\n",
		secret, seed.Addr()))
	if err := profilefile.RecordNewFleet(d.profile, made); err != nil {
		t.Fatal(err)
	}
	return d
}

func (d cardDesk) blankCard() string {
	dir := d.t.TempDir()
	clitest.MustWrite(d.t, filepath.Join(dir, "user-data"), []byte(cardsUserData))
	clitest.MustWrite(d.t, filepath.Join(dir, "meta-data"), nil)
	return dir
}

// card runs the command, and wants this exit code and these words in its output.
func (d cardDesk) card(code int, words string, args ...string) {
	d.t.Helper()
	a := newTestApp(d.t)
	a.Environ = append(a.Environ, "HOME="+d.home, "MUSTER_PROFILE="+d.profile)
	a.CacheDir = func() (string, error) { return d.home, nil }
	got, out, errs := a.Do(d.t, append([]string{"card"}, args...)...)
	if said := out + errs; got != code || !strings.Contains(said, words) || strings.Contains(said, "mst1-") {
		d.t.Fatalf("%q: exit %d, want %d and %q:\n%s", args, got, code, words, said)
	}
}

func (d cardDesk) filesOn(dir string) map[string]string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		d.t.Fatal(err)
	}
	files := map[string]string{}
	for _, entry := range entries {
		text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			d.t.Fatal(err)
		}
		files[entry.Name()] = string(text)
	}
	return files
}

func TestCard_CreatesAClusterOnlyForANewFleet(t *testing.T) {
	d := newCardDesk(t)
	dir := d.blankCard()
	onlyJoins := func() bool { return strings.Contains(d.filesOn(dir)["muster.yaml"], "founding: never") }
	if d.card(0, "Eject it", dir, "--yes", "--package", d.deb); onlyJoins() {
		t.Error("the card of a new fleet only joins")
	}
	if err := os.Remove(profilefile.NewFleetPath(d.profile)); err != nil {
		t.Fatal(err)
	}
	// The package has been kept, so it need not be named again.
	if d.card(0, "only join", dir, "--yes"); !onlyJoins() {
		t.Error("a later card may create a cluster")
	}
	if d.card(0, "restore.db", dir, "--yes", "--bootstrap"); onlyJoins() {
		t.Error("--bootstrap has no effect")
	}
}

func TestCard_RemembersTheApplication(t *testing.T) {
	d := newCardDesk(t)
	first, later := d.blankCard(), d.blankCard()
	d.card(0, "sets up postgresql", first, "--yes", "--package", d.deb, "--application", "PostgreSQL")
	d.card(0, "sets up postgresql", later, "--yes")
	if got := d.filesOn(later); got["user-data"] != cardsUserData || got["muster.application"] != "postgresql\n" {
		t.Errorf("the later card holds %.40q", got)
	}
	d.card(0, "Application: postgresql", later, "--check")
}

func TestCard_RefusesAPackageThatIsTooOld(t *testing.T) {
	d := newCardDesk(t)
	dir, old := d.blankCard(), filepath.Join(d.home, "old.deb")
	clitest.MustWrite(t, old, signedtest.Deb("muster", "0.5.0", "arm64"))
	before := d.filesOn(dir)
	d.card(exit.Refused, "0.6.0 or later", dir, "--yes", "--package", old, "--application", "k3s")
	if !maps.Equal(d.filesOn(dir), before) {
		t.Error("the card has changed")
	}
	d.card(0, "sets up k3s", dir, "--yes", "--package", d.deb, "--application", "k3s")
}

func TestCard_ChangesNothing(t *testing.T) {
	d := newCardDesk(t)
	dir, foreign := d.blankCard(), d.blankCard()
	clitest.MustWrite(t, filepath.Join(foreign, "vendor-data"), []byte("#cloud-config\n"))
	before, foreignBefore := d.filesOn(dir), d.filesOn(foreign)

	d.card(exit.BadUsage, "add --yes", dir, "--package", d.deb)
	d.card(exit.BadUsage, "add --package", dir, "--yes")
	d.card(exit.BadUsage, "unknown application", dir, "--yes", "--package", d.deb, "--application", "postgres")
	d.card(exit.BadUsage, "DIR is empty", "", "--yes")
	d.card(exit.BadUsage, "cannot read the card", filepath.Join(dir, "missing"), "--yes")
	d.card(exit.Refused, "agent install", t.TempDir(), "--yes", "--package", d.deb)
	d.card(exit.Refused, "not Muster's", foreign, "--yes", "--package", d.deb)
	d.profile += ".missing"
	d.card(0, "has not been prepared", dir, "--check")
	d.profile = ""
	d.card(exit.BadUsage, "agent init", dir, "--yes", "--package", d.deb)
	if !maps.Equal(d.filesOn(dir), before) || !maps.Equal(d.filesOn(foreign), foreignBefore) {
		t.Error("a card has changed")
	}
}

func TestCard_LeavesAMembersProfileWhileTheFleetIsOff(t *testing.T) {
	d := newCardDesk(t)
	membersCard := func() string {
		dir := d.blankCard()
		clitest.MustWrite(t, filepath.Join(dir, "muster.yaml.imported"), []byte("cluster: lab\n"))
		return dir
	}
	const replaces = "replaces the board's profile"
	d.card(0, replaces, membersCard(), "--yes", "--package", d.deb) // the fleet is still new
	if err := os.Remove(profilefile.NewFleetPath(d.profile)); err != nil {
		t.Fatal(err)
	}

	dir := membersCard()
	d.card(0, "keeps the profile that it has", dir, "--yes")
	if files := d.filesOn(dir); files["muster.yaml"] != "" || files["muster.deb"] == "" || files["vendor-data"] == "" {
		t.Errorf("the card holds %.20q", files)
	}
	clitest.MustWrite(t, filepath.Join(dir, "muster.yml"), []byte("cluster: lab\n"))
	if d.card(0, "nothing needs", dir, "--yes"); d.filesOn(dir)["muster.yml"] == "" {
		t.Error("the profile that the owner has copied is gone")
	}
	if d.card(0, replaces, dir, "--yes", "--bootstrap"); d.filesOn(dir)["muster.yaml"] == "" {
		t.Error("--bootstrap has written no profile")
	}
}

func TestCard_RefusesTheFirstCardThatCouldFormASecondCluster(t *testing.T) {
	for name, flags := range map[string][]string{"a new fleet": nil, "--bootstrap": {"--bootstrap"}} {
		t.Run(name, func(t *testing.T) {
			d := newCardDesk(t) // for three boards
			record := profilefile.NewFleetPath(d.profile)
			forget := func() {
				if err := os.Remove(record); err != nil {
					t.Fatal(err)
				}
			}
			if flags != nil {
				forget()
			}
			prepare := func(code int, words, dir string) {
				t.Helper()
				d.card(code, words, append([]string{dir, "--yes", "--package", d.deb}, flags...)...)
			}
			var cards []string
			for i := range 5 {
				cards = append(cards, d.blankCard())
				prepare(0, "create", cards[i])
				prepare(0, "nothing needs", cards[i])
			}
			sixth := d.blankCard()
			if prepare(exit.Refused, "already prepared 5 cards", sixth); len(d.filesOn(sixth)) != 2 {
				t.Errorf("the refused card holds %.20q", d.filesOn(sixth))
			}
			prepare(0, "nothing needs", cards[0])
			if flags != nil { // the count must not make the fleet pass for a new one
				d.card(0, "only join", d.blankCard(), "--yes")
			}

			// With more boards in the profile, seven are safe, and the earlier cards count again.
			text, err := os.ReadFile(d.profile)
			if err != nil {
				t.Fatal(err)
			}
			clitest.MustWrite(t, d.profile, append(text, "boards: 6\n"...))
			for _, dir := range append(cards, sixth, d.blankCard()) {
				prepare(0, "write muster.yaml", dir)
			}
			eighth := d.blankCard()
			prepare(exit.Refused, record, eighth)
			forget() // as seeing the cluster does
			d.card(0, "only join", eighth, "--yes")
			d.card(0, "may create", eighth, "--yes", "--bootstrap")
		})
	}
}

func TestCardNamesItsBoard(t *testing.T) {
	d := newCardDesk(t)
	dir := d.blankCard()
	for _, name := range []string{"", "Shelf", "shelf left", "7up", "a\nb", strings.Repeat("a", 64)} {
		d.card(exit.BadUsage, "--name", dir, "--yes", "--package", d.deb, "--name", name)
	}
	if files, _ := os.ReadDir(dir); len(files) != 2 {
		t.Fatalf("a bad name has changed the card: %v", files)
	}
	d.card(exit.Done, "names the board shelf-left", dir, "--yes", "--package", d.deb, "--name", "shelf-left")
	d.card(exit.Done, "Host name: shelf-left, from the next boot", dir, "--yes", "--package", d.deb)
	d.card(exit.Done, "Host name: shelf-left, from the next boot", dir, "--check")
	file := filepath.Join(dir, "muster.hostname")
	if err := os.Rename(file, file+".used"); err != nil {
		t.Fatal(err)
	}
	d.card(exit.Done, "Host name: shelf-left at an earlier boot", dir, "--check")
}

func TestCardRefusesTheNameOfAnEarlierCard(t *testing.T) {
	d := newCardDesk(t)
	first, second := d.blankCard(), d.blankCard()
	name := func(code int, words, dir, name string) {
		t.Helper()
		d.card(code, words, dir, "--yes", "--package", d.deb, "--name", name)
	}
	name(exit.Done, "is ready", first, "left")
	name(exit.Done, "is ready", first, "left")
	d.card(exit.Done, "is ready", d.blankCard(), "--yes", "--package", d.deb)
	name(exit.Refused, "already prepared a card with the name left", second, "left")
	if files := d.filesOn(second); len(files) != 2 {
		t.Fatalf("the refusal has changed the card: %v", slices.Collect(maps.Keys(files)))
	}
	name(exit.Done, "is ready", first, "right")
	name(exit.Done, "its first boards will create the cluster", second, "left")
}
