package containers

import (
	"context"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/testtier"
)

const (
	// These are the headings of the manual's parts that are followed to the letter.
	installSection = "Install on boards"
	byHandSection  = "Install by hand"
	// readmeLimit bounds one command of it on a busy machine.
	readmeLimit = 3 * time.Minute
)

// command is a command line of the manual. Root's commands ("# ") run on every board, unless the paragraph before their
// block says "on one board". A user's commands ("$ ") run once.
type command struct {
	everywhere bool
	command    string
}

// steps extracts the command lines from the indented blocks of one section of a text in Markdown, its subsections
// included. What a command prints has no prompt and is left out; a backslash at the end goes on in the next line, and a
// here-document to its end.
func steps(markdown, heading string) []command {
	var found []command
	var paragraph []string // the words before the current block
	depth, blank, goesOn := 0, true, false
	for line := range strings.Lines(markdown) {
		line = strings.TrimRight(line, "\n")
		if marks := len(line) - len(strings.TrimLeft(line, "#")); marks > 0 && strings.HasPrefix(line[marks:], " ") {
			switch {
			case strings.TrimSpace(line[marks:]) == heading:
				depth = marks
			case marks <= depth:
				depth = 0
			}
		}
		text, indented := strings.CutPrefix(line, "    ")
		inBlock := depth > 0 && indented && blank
		if words := strings.Fields(strings.ToLower(line)); !inBlock && len(words) > 0 {
			if blank {
				paragraph = nil
			}
			if line[0] != '#' {
				paragraph = append(paragraph, words...)
			}
		}
		// A block begins behind an empty line, and ends with the first that is not indented.
		blank = strings.TrimSpace(line) == "" || inBlock
		if !inBlock {
			continue
		}
		switch {
		case goesOn:
			found[len(found)-1].command += "\n" + strings.TrimPrefix(text, "> ")
		case strings.HasPrefix(text, "# "), strings.HasPrefix(text, "$ "):
			once := text[0] == '$' || strings.Contains(strings.Join(paragraph, " "), "on one board")
			found = append(found, command{everywhere: !once, command: text[2:]})
		default:
			continue
		}
		goesOn = strings.HasSuffix(text, `\`) || hereDocumentIsOpen(found[len(found)-1].command)
	}
	return found
}

func hereDocumentIsOpen(command string) bool {
	begin := regexp.MustCompile(`<<'?(\w+)'?`).FindStringSubmatch(command)
	return begin != nil && !strings.HasSuffix(command, "\n"+begin[1])
}

func TestCommands(t *testing.T) {
	const text = `# Top
    # not ours
## Install
Do this:

    # apt install ./x.deb
    Reading package lists...
    $ agent profile new \
    >   --boards 4 > lab.yaml

    # cat > x <<END
    # a comment
    [x]
    END
    done

and a list
    # that is no block

On one
board:

    # agent access on

### By file, not on one board

    # cp lab.yaml /boot

## Else

    # not ours either
`
	want := []command{{true, "apt install ./x.deb"}, {false, "agent profile new \\\n  --boards 4 > lab.yaml"},
		{true, "cat > x <<END\n# a comment\n[x]\nEND"}, {false, "agent access on"}, {true, "cp lab.yaml /boot"}}
	if got := steps(text, "Install"); !slices.Equal(got, want) {
		t.Errorf("commands %+v, want %+v", got, want)
	}
	if got := steps(text, "Nothing"); len(got) != 0 {
		t.Errorf("commands of a section that is not there: %+v", got)
	}
}

func installCommands(t *testing.T, heading string) []command {
	markdown, err := os.ReadFile(firstBootDoc)
	if err != nil {
		t.Fatal(err)
	}
	return steps(string(markdown), heading)
}

// TestInstallOnBoards types the manual's commands on a laptop, and then repeats the installation.
func TestInstallOnBoards(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	list := installCommands(t, installSection)
	if len(list) != 3 {
		t.Fatalf("want init, install and status below the heading %q: %v", installSection, list)
	}
	o := newSSHOwner(t, 3)
	o.start(list[0].command).answer("Passphrase", "three boards").answer("Repeat", "three boards").ends(0)
	o.start(list[1].command).answerSudo().confirm().ends(0, "All 3 boards have their roles",
		"pi1: it keeps its host name board1")
	awaitPlaces(t, "as the manual promises", 3, o.boards...)
	o.start(list[2].command).ends(0, "board1", "board2", "board3")

	running := processes(t, o.boards...)
	o.start(list[1].command).answerSudo().ends(0, nothingToDo)
	mustStillRun(t, running, o.boards...)
	mustHoldNoSecret(t, o, o.boards...)
}

// TestInstallByHand does on four boards what the manual says, and nothing else but to carry files: the package to every
// board, and to every board what was made on one of them.
func TestInstallByHand(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	list := installCommands(t, byHandSection)
	if !slices.ContainsFunc(list, func(o command) bool { return strings.Contains(o.command, "apt install ./muster_") }) {
		t.Fatalf("the manual installs no package below the heading %q: %v", byHandSection, list)
	}
	installed(t, suite(t)) // for the package
	f := New(t, 4, suite(t).bare())
	f.PowerOn()
	const home = "/root"
	carry(t, f, home)
	for _, b := range f.Boards() {
		// The manual names it as a program that an owner may have.
		b.CopyFile("/usr/local/bin/etcdctl", stockEtcdctl(t), 0o755)
	}
	for _, o := range list {
		t.Logf("%+v", o)
		if !o.everywhere {
			each(t, f.Boards()[:1], func(b *Board) error { return obey(t.Context(), b, home, o.command) })
			shareFiles(t, f, home)
			continue
		}
		each(t, f.Boards(), func(b *Board) error { return obey(t.Context(), b, home, o.command) })
	}
	awaitPlaces(t, "as the manual promises", 3, f.Boards()...)
}

// carry puts what "make deb" makes on every board: its own package, and one for another machine.
func carry(t *testing.T, f *Fleet, home string) {
	for _, b := range f.Boards() {
		own := must(t, b, "dpkg", "--print-architecture")
		b.CopyFile(path.Join(home, fmt.Sprintf("muster_%s_%s.deb", firstVersion, own)), debPath(t, firstVersion), 0o644)
		b.WriteFile(path.Join(home, fmt.Sprintf("muster_%s_armhf.deb", firstVersion)), []byte("for another machine\n"),
			0o644)
	}
}

// obey runs one command as it stands, in a shell.
func obey(ctx context.Context, b *Board, home, command string) error {
	if command == "reboot" {
		return b.reboot()
	}
	ctx, cancel := context.WithTimeout(ctx, readmeLimit)
	defer cancel()
	// An owner who types answers yes; nobody types here.
	command = regexp.MustCompile(`\bapt install `).ReplaceAllString(command, "apt-get install --yes ")
	command = strings.Replace(command, "agent init ", "agent init --no-passphrase ", 1)
	if stdout, stderr, code := b.Exec(ctx, "bash", "-c", "cd "+home+"\n"+command); code != 0 {
		return fmt.Errorf("board %d: %s: exit %d: %s%s", b.Index, command, code, stdout, stderr)
	}
	return nil
}

// shareFiles copies the files of board 1 that the others lack to them, as an owner does with a memory stick.
func shareFiles(t *testing.T, f *Fleet, home string) {
	for name := range strings.FieldsSeq(must(t, f.Board(1), "find", home, "-maxdepth", "1", "-type", "f", "-name",
		"*.yaml", "-printf", "%f ")) {
		data := must(t, f.Board(1), "cat", path.Join(home, name))
		for _, b := range f.Boards()[1:] {
			b.WriteFile(path.Join(home, name), fmt.Appendln(nil, data), 0o600)
		}
	}
}
