package containers

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"muster/integration/boards"
)

// sudoPassword has characters that a shell would misread.
const sudoPassword = `it's "$ecret" \n; 7`

// sshSystem serves for the boards and for the laptop. All have the same host keys, like cloned SD cards.
var sshSystem = debian{suite: newest, with: "ssh",
	more: []string{"openssh-client", "openssh-server", "dropbear-bin", "sudo", "sudo-rs", "tcsh"}}

// sshOwner has running boards without Muster, and a laptop with an unpacked release archive. The owner is not root
// there, and reaches the boards as pi1, pi2 and so on: as user pi, with a key, and with a sudo that needs a password.
type sshOwner struct {
	t      *testing.T
	lab    *boards.Lab
	laptop *Board
	boards []*Board
	folder string // of the archive
}

func newSSHOwner(t *testing.T, n int) sshOwner { return newSSHOwnerOn(t, n, sshSystem) }

// newSSHOwnerOn is for boards with another image.
func newSSHOwnerOn(t *testing.T, n int, system debian) sshOwner {
	boards.Require(t, Needed())
	laptopArchive(t, firstVersion) // before the boards compete with the compiler
	f := New(t, n+1, Image{over: system})
	f.Board(n + 1).Flash(Image{over: sshSystem})
	f.PowerOn()
	o := sshOwner{t: t, lab: f.lab, laptop: f.Board(n + 1), boards: f.Boards()[:n]}
	o.folder = unpackArchive(t, o.laptop, firstVersion)
	o.types("mkdir -m 700 .ssh; ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519")
	var config strings.Builder
	for _, b := range o.boards {
		fmt.Fprintf(&config, "Host pi%d\n  HostName %s\n", b.Index, b.Address())
	}
	o.addLogins()
	o.laptop.WriteFile(laptopHome+"/.ssh/config",
		[]byte("Include first.conf\n"+config.String()+"Host *\n  User pi\n  StrictHostKeyChecking accept-new\n"), 0o644)
	return o
}

// addLogins gives boards with new cards the user pi.
func (o sshOwner) addLogins() {
	t, key := o.t, o.types("cat .ssh/id_ed25519.pub")
	for _, b := range o.boards {
		b.WriteFile("/root/.ssh/authorized_keys", []byte(key+"\n"), 0o600)
		b.WriteFile("/run/password", []byte("pi:"+sudoPassword+"\n"), 0o600)
	}
	each(t, o.boards, func(b *Board) error {
		return obey(t.Context(), b, "/root", `set -e; useradd --create-home --groups sudo --shell /bin/bash pi
			chpasswd </run/password; rm /run/password; cp -r .ssh /home/pi; chown -R pi: /home/pi`)
	})
}

// configure gives the owner's ssh settings that override the usual ones.
func (o sshOwner) configure(text string) {
	o.laptop.WriteFile(laptopHome+"/.ssh/first.conf", []byte(text), 0o644)
}

// asOwner returns the arguments of runuser for a command line.
func (o sshOwner) asOwner(command ...string) []string {
	return append([]string{"-u", laptopUser, "--", "env", "--ignore-environment", "--chdir=" + laptopHome,
		"HOME=" + laptopHome, "PATH=" + o.folder + ":/usr/bin", "SHELL=/bin/bash", "TERM=dumb"}, command...)
}

// types runs a command without a terminal. It must succeed.
func (o sshOwner) types(command string) string {
	o.t.Helper()
	out, err := tryWithin(o.t.Context(), setupLimit, o.laptop, "runuser",
		o.asOwner("bash", "-ec", "exec 2>&1; "+command)...)
	if err != nil {
		o.t.Fatal(err)
	}
	o.t.Logf("\n$ %s\n%s", command, out)
	return out
}

// fails runs a command without a terminal, and requires an exit code and some words on its standard error.
func (o sshOwner) fails(code int, command string, words ...string) {
	o.t.Helper()
	fails(o.t, o.laptop, code, words, "runuser", o.asOwner("bash", "-c", command)...)
}

// terminal is a command that runs on a terminal.
type terminal struct {
	t        *testing.T
	cmd      *exec.Cmd
	keyboard io.Writer

	mu     sync.Mutex
	screen strings.Builder
	read   int // how much of the screen the test has waited for
}

func (o sshOwner) start(command string) *terminal {
	o.t.Helper()
	ctx, cancel := context.WithTimeout(o.t.Context(), 2*limit)
	cmd, err := o.laptop.Command(ctx, "runuser",
		o.asOwner("script", "--quiet", "--return", "--command", "stty cols 1000; exec "+command, "/dev/null")...)
	o.t.Cleanup(cancel)
	o.laptop.must(err)
	term := &terminal{t: o.t, cmd: cmd}
	cmd.Stdout, cmd.Stderr = term, term
	term.keyboard, err = cmd.StdinPipe()
	o.laptop.must(err)
	o.laptop.must(cmd.Start())
	fmt.Fprintf(term, "$ %s\n", command)
	return term
}

func (term *terminal) Write(text []byte) (int, error) {
	term.mu.Lock()
	defer term.mu.Unlock()
	term.screen.WriteString(strings.ReplaceAll(string(text), "\r", ""))
	return len(text), nil
}

// await waits for text that comes after what was last waited for.
func (term *terminal) await(text string) *terminal {
	term.t.Helper()
	eventually(term.t, "the terminal shows "+text, func(context.Context) error {
		term.mu.Lock()
		defer term.mu.Unlock()
		at := strings.Index(term.screen.String()[term.read:], text)
		if at < 0 {
			return fmt.Errorf("it shows:\n%s", term.screen.String())
		}
		term.read += at + len(text)
		return nil
	})
	return term
}

func (term *terminal) press(keys string) *terminal {
	term.t.Helper()
	if _, err := io.WriteString(term.keyboard, keys); err != nil {
		term.t.Fatal(err)
	}
	return term
}

func (term *terminal) answer(prompt, text string) *terminal {
	term.t.Helper()
	return term.await(prompt).press(text + "\r")
}

func (term *terminal) answerSudo() *terminal {
	return term.answer("Password for sudo on", sudoPassword)
}

func (term *terminal) confirm() *terminal { return term.answer("[y/N]", "y") }

// ends requires an exit code and some words on the screen, and returns the screen. A further prompt would make the
// command hang until its limit.
func (term *terminal) ends(code int, words ...string) string {
	term.t.Helper()
	_ = term.cmd.Wait() // the exit code says more
	screen := term.screen.String()
	term.t.Log("\n" + screen)
	if got := term.cmd.ProcessState.ExitCode(); got != code {
		term.t.Fatalf("exit %d, want %d", got, code)
	}
	mustContain(term.t, screen, words...)
	if strings.Contains(screen, sudoPassword) || strings.Contains(screen, "mst1-") {
		term.t.Error("the password or the secret is on the screen")
	}
	return screen
}
