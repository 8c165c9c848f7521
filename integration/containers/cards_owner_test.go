package containers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
)

const (
	postgresRecipe = "postgresql.md"
	k3sRecipe      = "k3s.md"
	// cardsSetup is the section that leads from the release's archive to the first table.
	cardsSetup = "Set up PostgreSQL"
	// k3sSetup is the section that leads to the kubeconfig.
	k3sSetup = "Set up k3s"
	// cardReader is where the laptop mounts a card's boot partition.
	cardReader = "/media/owner/bootfs/"
	// setupLimit is for several boards that install an application at once.
	setupLimit = 20 * time.Minute
	// setupFinished is a board's last report.
	setupFinished = ": the setup has finished"
	stockMetaData = "instance-id: stock\nlocal-hostname: raspberrypi\ndsmode: local\n"
)

var (
	stockSystem  = debian{suite: newest, with: "cloud-init", more: []string{"cloud-init"}}
	laptopSystem = debian{suite: newest, with: "laptop", more: []string{"postgresql-client", "avahi-daemon", "libnss-mdns"}}
)

// cardCommand names the package, because the containers are not arm64 boards, and their cards do not say what they are.
const cardCommand = "agent card --package dist/card-" + runtime.GOARCH + "/muster.deb"

// cardOwner follows the recipe for blank cards on a laptop, and never logs in to a board.
type cardOwner struct {
	t      *testing.T
	fleet  *Fleet
	laptop *Board
	boards []*Board
	recipe string
	// exports are the commands of the setup whose variables stay set in the owner's terminal.
	exports string
}

// setupPages returns the pages of the applications that Muster sets up, as one text.
func setupPages(t *testing.T) string {
	t.Helper()
	return readRecipe(t, postgresRecipe) + readRecipe(t, k3sRecipe)
}

// newCardOwner has n boards that are off, and a laptop on which agent is installed.
func newCardOwner(t *testing.T, n int) cardOwner { return newCardOwnerOn(t, n, stockSystem) }

// newCardOwnerOn is for boards with another image.
func newCardOwnerOn(t *testing.T, n int, system debian) cardOwner {
	boards.Require(t, Needed())
	f := New(t, n+1, Image{over: system})
	o := cardOwner{t: t, fleet: f, laptop: f.Board(n + 1), boards: f.Boards()[:n], recipe: strings.NewReplacer(
		"arm64", runtime.GOARCH, "amd64", runtime.GOARCH, "--boards 4", fmt.Sprint("--boards ", n),
		"$ agent init", "$ agent init --no-passphrase", "$ agent card", "$ "+cardCommand+" --yes").Replace(setupPages(t))}
	t.Cleanup(func() { showPrograms(t, o.boards) })
	o.laptop.Flash(Image{over: laptopSystem})
	for _, kind := range []string{"card", "linux"} {
		name := fmt.Sprintf("muster_%s_%s_%s.tar.gz", firstVersion, kind, runtime.GOARCH)
		o.laptop.CopyFile("/root/"+kind+".tar.gz", filepath.Join(release(t), name), 0o644)
	}
	o.laptop.PowerOn()
	// A release's archives hold the same files as bin and dist, and other tests have built them already.
	o.types("mkdir -p bin dist "+cardReader,
		"tar -xf card.tar.gz -C dist",
		"tar -xf linux.tar.gz -C bin --strip-components=1 --wildcards '*/agent' '*/packages'",
		"rm card.tar.gz linux.tar.gz",
		"install -D bin/agent /usr/local/bin/agent",
		"ln -s agent /usr/local/bin/muster",
		"install -D -m 644 -t /usr/local/share/muster/packages bin/packages/*")
	o.laptop.WriteFile(cardReader+"meta-data", []byte(stockMetaData), 0o644)
	o.laptop.WriteFile(cardReader+"user-data", []byte("#cloud-config\n"), 0o644)
	return o
}

// commands returns the commands of a section, except for those that install agent, which the laptop already has.
func (o cardOwner) commands(section string) (list []string) {
	for _, command := range steps(o.recipe, section) {
		if !strings.Contains(command.command, "muster_VERSION_") {
			list = append(list, command.command)
		}
	}
	return list
}

func (o cardOwner) try(ctx context.Context, command string) (string, error) {
	return try(ctx, o.laptop, "env", "--chdir=/root", "USER=owner", "HOME=/root", "bash", "-ec", o.exports+command)
}

func (o cardOwner) types(commands ...string) string {
	o.t.Helper()
	out, err := o.try(o.t.Context(), strings.Join(commands, "\n"))
	if err != nil {
		o.t.Fatal(err)
	}
	return out
}

// flash gives a board a stock card called raspberrypi, with the files in the laptop's card reader.
func (o cardOwner) flash(b *Board) {
	b.Wipe()
	for name, text := range map[string]string{
		"/etc/hostname":                         "raspberrypi\n",
		"/etc/hosts":                            "127.0.0.1 localhost\n127.0.1.1 raspberrypi\n",
		"/etc/apt/sources.list":                 "deb [trusted=yes] http://" + packageSourceAddress + " ./\n",
		"/etc/cloud/cloud.cfg.d/99_nocloud.cfg": noCloud + "apt: {preserve_sources_list: true}\nlocale: false\n",
	} {
		b.WriteFile(name, []byte(text), 0o644)
	}
	for name := range strings.FieldsSeq(o.types("ls " + cardReader)) {
		b.CopyFile(bootFolder+name, o.laptop.upper(cardReader+name), 0o644)
	}
}

// prepare types the commands of a setup, and keeps their variables for all later commands.
func (o *cardOwner) prepare(commands []string) {
	o.t.Helper()
	for _, command := range commands {
		o.runsCommand(command)
		if strings.HasPrefix(command, "export ") {
			o.exports += command + "\n"
		}
	}
}

// preparePostgreSQL follows the recipe until the cards are flashed, and serves the packages that they install.
// The owner types the edits just before preparing the cards.
func (o *cardOwner) preparePostgreSQL(edits ...string) (*packageSource, *notes) {
	typed := o.commands(cardsSetup)
	o.prepare(slices.Insert(slices.Clone(typed[:len(typed)-1]), len(typed)-2, edits...))
	source := servePostgreSQL(o.t, o.fleet.lab, o.boards[0].image.over)
	for _, b := range o.boards {
		o.flash(b)
	}
	firstWrite := typed[len(typed)-1]
	psql, _, _ := strings.Cut(firstWrite, " -c ")
	return source, &notes{owner: *o, firstWrite: firstWrite, psql: psql}
}

// servePostgreSQL serves the packages that the setup installs.
func servePostgreSQL(t *testing.T, lab *boards.Lab, over debian) *packageSource {
	t.Helper()
	script, err := os.ReadFile("../../packaging/applications/postgresql/setup.sh")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(script), "install_packages ")
	list, _, _ = strings.Cut(list, "\n")
	return servePackages(t, lab, over, strings.Fields(list))
}

// copyUserData gives cards the user-data that a release offered for PostgreSQL, in place of the application's name.
func copyUserData(t *testing.T, release string, to ...*Board) {
	t.Helper()
	dir := t.TempDir()
	if err := sh(`git -C ../.. archive "$1" packaging | tar -xC "$2" && "$2/packaging/applications.sh" "$2"`, release,
		dir); err != nil {
		t.Fatal(err)
	}
	for _, b := range to {
		b.CopyFile(bootFolder+"user-data", filepath.Join(dir, "postgresql/user-data"), 0o644)
		b.must(os.RemoveAll(b.upper(bootFolder + "muster.application")))
	}
}

// awaitStatus waits until the laptop's status matches a pattern of grep.
func (o cardOwner) awaitStatus(pattern string) {
	o.t.Helper()
	var status string
	outside.Eventually(o.t, "the status says "+pattern, takeOver, func(ctx context.Context) (err error) {
		status, err = o.try(ctx, "agent status >status || true; cat status; grep -q '"+pattern+"' status")
		return err
	})
	o.t.Log(status)
}

// switchOn boots the boards together, because a boot may wait for the quorum.
func (o cardOwner) switchOn(on ...*Board) {
	o.t.Helper()
	each(o.t, on, func(b *Board) error {
		if _, err := b.plugIn(); err != nil {
			return err
		}
		return b.awaitBoot(0, cloudBootLimit)
	})
}

// awaitProgress waits until n boards have a report with these words.
func (o cardOwner) awaitProgress(n int, words string) {
	o.t.Helper()
	var report string
	outside.Eventually(o.t, fmt.Sprintf("%d boards report %q", n, words), setupLimit, func(ctx context.Context) (err error) {
		report, err = o.try(ctx, o.commands("Progress")[0])
		found := slices.DeleteFunc(strings.Split(report, "/cards/progress/"),
			func(board string) bool { return !strings.Contains(board, words) })
		if err == nil && len(found) != n {
			err = fmt.Errorf("the reports are:\n%s", report)
		}
		return err
	})
	o.t.Log(report)
}

// awaitOnCard waits until a file exists on a board.
func awaitOnCard(t *testing.T, b *Board, name string) {
	t.Helper()
	outside.Eventually(t, fmt.Sprintf("board %d has %s", b.Index, name), setupLimit, func(ctx context.Context) error {
		_, err := os.Stat(b.upper(name))
		if b.carded && b.isOn() { // only the board has mounted such a card
			_, err = try(ctx, b, "test", "-e", name)
		}
		return err
	})
}

// mustHide wants the words in no log, and not on the boot partition.
func mustHide(t *testing.T, b *Board, words ...string) {
	t.Helper()
	seen := must(t, b, "sh", "-c", "journalctl --all; cat /var/log/cloud-init*.log "+bootFolder+"*")
	for _, word := range words {
		if strings.Contains(seen, word) {
			t.Errorf("board %d shows %q in a log or on its boot partition", b.Index, word)
		}
	}
}
