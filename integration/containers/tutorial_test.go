package containers

import (
	"context"
	"io"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	tutorialDoc = "../../docs/start/tutorial.md"
	// tutorialPause is how long the page tells its reader to wait after the power cut.
	tutorialPause = 30 * time.Second
)

// TestTutorial types the tutorial on a laptop with three blank cards and default times. Each command must print the
// lines that the page shows. The test supplies the result of step 1, and does not run the demo.
func TestTutorial(t *testing.T) {
	testtier.Long(t)
	page, err := os.ReadFile(tutorialDoc)
	if err != nil {
		t.Fatal(err)
	}
	newPackage, etcdctl := debPath(t, secondVersion), stockEtcdctl(t)
	r := tutorialReader{newCardOwner(t, 3)}
	r.recipe = strings.NewReplacer("arm64", runtime.GOARCH, "/home/you", "/root", "/media/you", "/media/owner",
		"$ agent card", "$ "+cardCommand).Replace(string(page))
	r.laptop.CopyFile("/usr/local/bin/etcdctl", etcdctl, 0o755)

	create := r.step("2. Create a profile and a signing key")
	r.follow(create...)
	const checksums = "sha256sum ~/.config/muster/*"
	before := r.types(checksums)
	if out, code := r.run(create[len(create)-1]); code == 0 || r.types(checksums) != before ||
		!strings.Contains(out, "is not overwritten") {
		t.Errorf("repeating step 2 must fail and change nothing: exit %d: %s", code, out)
	}

	r.laptop.WriteFile(cardReader+"issue.txt", []byte("Raspberry Pi reference 2025-12-04\n"), 0o644)
	r.laptop.WriteFile(cardReader+"cmdline.txt", []byte("console=tty1 root=PARTUUID=1-02 rootwait resize\n"), 0o644)
	r.follow(r.step("3. Flash the SD cards")...)
	for _, b := range r.boards {
		r.flash(b)
	}
	// The reader starts to watch long before a board answers.
	for _, b := range r.boards {
		_, err := b.plugIn()
		b.must(err)
	}
	r.follow(r.step("4. Write your first key")...)
	each(t, r.boards, func(b *Board) error { return b.awaitBoot(0, cloudBootLimit) })
	leader := r.status().Leader()

	unplugged := r.boards[slices.Index(cardNames(t, r.boards), leader)]
	unplugged.wired.Unplug() // or the container's network would still answer
	unplugged.PowerCut()
	time.Sleep(tutorialPause)
	r.follow(r.step("5. Unplug a voter")...)

	unplugged.wired.Plug()
	r.switchOn(unplugged)
	r.follow(r.step("6. Watch the fleet heal")...)
	if must(t, unplugged, "agent", "etcdctl", "get", "--consistency=s", "app/note") == "" {
		t.Error("the board that returned lacks the write that it missed")
	}

	for _, c := range r.step("7. Connect an application") {
		if strings.HasPrefix(c.command, "agent proxy") && !strings.Contains(c.command, "--env") {
			r.inSecondTerminal(c)
		} else {
			r.follow(c)
		}
	}
	r.types("systemctl stop terminal")

	r.follow(r.step("8. Take a backup")...)
	r.follow(r.step("9. Restore a deleted key")...)

	const release = "muster_NEWER_linux_amd64"
	r.laptop.CopyFile("/root/release/"+release+"/packages/muster_"+secondVersion+"_"+runtime.GOARCH+".deb", newPackage, 0o644)
	r.types("tar -C release -czf " + release + ".tar.gz " + release)
	r.follow(r.step("10. Upgrade Muster")...)
	for _, b := range r.boards {
		s, err := outside.Parse(must(t, b, "agent", "status", "-o", "json"))
		if err != nil || s.Board.Version != secondVersion {
			t.Errorf("board %d after the upgrade: %v, %v", b.Index, s, err)
		}
	}
	if got := r.types("agent etcdctl get --print-value-only app/greeting"); got != "hello" {
		t.Errorf("after the upgrade, app/greeting is %q", got)
	}
}

// tutorialReader is a cardOwner whose recipe is the tutorial.
type tutorialReader struct{ cardOwner }

// shownCommand is a command, and the output that the page shows below it.
type shownCommand struct{ command, output string }

func (r tutorialReader) step(heading string) (list []shownCommand) {
	r.t.Helper()
	_, rest, _ := strings.Cut(r.recipe, "## "+heading+"\n")
	for _, command := range r.commands(heading) {
		_, rest, _ = strings.Cut(rest, "    $ "+strings.ReplaceAll(command, "\n", "\n    ")+"\n")
		end := regexp.MustCompile(`(?m)^(\S|    \$ )`).FindStringIndex(rest)
		if end == nil {
			r.t.Fatalf("cannot find the output of %q", command)
		}
		list = append(list, shownCommand{command, rest[:end[0]]})
	}
	if len(list) == 0 {
		r.t.Fatalf("the tutorial has no commands under %q", heading)
	}
	return list
}

func (r tutorialReader) follow(commands ...shownCommand) {
	r.t.Helper()
	for _, c := range commands {
		want := 0
		if c.command == "agent doctor" && strings.Contains(c.output, "offline") {
			want = 1
		}
		out, code := r.run(c)
		if code != want {
			r.t.Errorf("%s: exit %d, want %d", c.command, code, want)
		}
		r.compare(c, out)
	}
}

// run types a command on a terminal, and answers its prompts.
func (r tutorialReader) run(c shownCommand) (out string, code int) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), setupLimit)
	defer cancel()
	cmd, err := r.laptop.Command(ctx, "env", "--chdir=/root", "USER=owner", "HOME=/root", "SHELL=/bin/bash", "TERM=dumb",
		"script", "--quiet", "--return", "--command", "stty cols 110 rows 50; "+c.command, "/dev/null")
	if err != nil {
		r.t.Fatal(err)
	}
	keyboard, err := cmd.StdinPipe()
	if err != nil {
		r.t.Fatal(err)
	}
	terminal := &promptAnswerer{keyboard: keyboard}
	if strings.Contains(c.command, "--watch") {
		terminal.awaitedBoards = len(r.boards)
	}
	cmd.Stdout, cmd.Stderr = terminal, terminal
	if err := cmd.Run(); cmd.ProcessState == nil {
		r.t.Fatal(err)
	}
	return cursorMoves.ReplaceAllString(terminal.screen.String(), ""), cmd.ProcessState.ExitCode()
}

var cursorMoves = regexp.MustCompile(`\r|\x1b(\[[0-9;?]*[A-Za-z]|[78])`)

// inSecondTerminal leaves the proxy running, as the unit "terminal".
func (r tutorialReader) inSecondTerminal(c shownCommand) {
	r.t.Helper()
	must(r.t, r.laptop, "systemd-run", "--unit=terminal", "--setenv=HOME=/root", "--property=StandardOutput=file:/run/terminal",
		"bash", "-c", c.command)
	eventually(r.t, "the proxy listens", func(ctx context.Context) error {
		_, err := r.try(ctx, ": </dev/tcp/127.0.0.1/2379")
		return err
	})
	r.compare(c, r.types("cat /run/terminal"))
}

// differsByRun matches names, IDs, addresses, versions, sizes and times, but not counts.
var differsByRun = regexp.MustCompile(`\b([0-9a-f]{6,}|(\d[\d.]*[hms])+|\d+([.:-]\d+)+|\d+ KiB|revision \d+)\b`)

// compare requires each line of the page's output, in any order. "…" stands for text that the page leaves out.
func (r tutorialReader) compare(c shownCommand, out string) {
	r.t.Helper()
	r.t.Logf("\n$ %s\n%s", c.command, out)
	general := func(text string) string {
		return differsByRun.ReplaceAllString(" "+strings.Join(strings.Fields(text), " ")+" ", "N")
	}
	for line := range strings.Lines(strings.ReplaceAll(c.output, "…", "\n")) {
		if line = strings.TrimSpace(line); line != "" && !strings.Contains(general(out), general(line)) {
			r.t.Errorf("%s did not print: %s", c.command, line)
		}
	}
}

// promptAnswerer collects a terminal's output, confirms each question and enters the passphrase.
type promptAnswerer struct {
	keyboard io.Writer
	screen   strings.Builder
	// awaitedBoards is the number of healthy boards at which the reader presses Ctrl-C, or 0.
	awaitedBoards int
}

// showsAwaitedBoards reports whether the latest status on the screen is complete, and lists all boards as healthy.
func (p *promptAnswerer) showsAwaitedBoards() bool {
	shown := p.screen.String()
	latest := shown[max(0, strings.LastIndex(shown, "All is well")):]
	table, _, complete := strings.Cut(latest, "Backups:")
	return p.awaitedBoards > 0 && complete && strings.Count(table, "  healthy  ") == p.awaitedBoards &&
		strings.Contains(table, "tolerates the loss of 1 voter")
}

var passphrasePrompt = regexp.MustCompile(`(?i)passphrase.*: $`)

func (p *promptAnswerer) Write(text []byte) (n int, err error) {
	p.screen.Write(text)
	switch shown := p.screen.String(); {
	case strings.HasSuffix(strings.TrimRight(shown, " "), "[y/N]"):
		_, err = io.WriteString(p.keyboard, "y\n")
	case p.showsAwaitedBoards():
		p.awaitedBoards = 0
		_, err = io.WriteString(p.keyboard, "\x03")
	case passphrasePrompt.MatchString(shown):
		_, err = io.WriteString(p.keyboard, "three blank cards\n")
	}
	return len(text), err
}
