package change

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"muster/cmd/agent/internal/clitest"
	"muster/integration/boards"
	"muster/internal/rollout"
)

// sessionVariable makes the test binary run the command line after "--", and names the directory of its session.
const sessionVariable = "REBOOT_SESSION"

// session is "agent reboot" in a process of its own, started as sshd would start it. The test and the owner's command
// signal each other with files in dir.
type session struct {
	t      *testing.T
	dir    string
	viewer *os.File // sshd's end of the terminal or pipe
	leader *exec.Cmd
}

// newSession returns in the test's process only. The process that a session starts runs the agent's part here.
func newSession(t *testing.T) *session {
	dir := os.Getenv(sessionVariable)
	if dir == "" {
		return &session{t: t, dir: t.TempDir()}
	}
	s, r := &session{t: t, dir: dir}, newRebootRig(t)
	r.Stdin, r.Stdout, r.Stderr = os.Stdin, os.Stdout, os.Stderr
	r.Environ = append(r.Environ, os.Environ()...)
	r.answer = func(q rollout.Request, p *rollout.Reply) {
		if q.Stage == rollout.StageWait && s.has("lock-is-taken") {
			neverGetsTheLock(q, p)
			s.write("begun", "")
		}
	}
	r.serve(t)
	if s.has("lock-is-taken") {
		// A hang-up sends SIGHUP twice. If the second one comes after the command has cleaned up, it would end this
		// process before the outcome is written.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	code := r.Run(context.Background(), os.Args[slices.Index(os.Args, "--")+1:])
	s.write("outcome", fmt.Sprintf("%s: exit %d\n", r.noted(), code))
	t.SkipNow()
	return nil
}

func (s *session) has(name string) bool {
	_, err := os.Stat(filepath.Join(s.dir, name))
	return err == nil
}

func (s *session) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	return string(text)
}

func (s *session) write(name, text string) {
	path := filepath.Join(s.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
		s.t.Fatal(err)
	}
}

// link is how the agent's streams reach the owner.
type link struct {
	terminal bool
	shell    string // runs "$@"
}

var (
	onTerminal = link{terminal: true, shell: `"$@"; exit`}
	links      = map[string]link{
		"ssh -t":       onTerminal,
		"ssh -t | tee": {terminal: true, shell: `"$@" 2>&1 | tee log`},
		"ssh":          {shell: `"$@"; exit`},
		// Debian's sudo adds a terminal of its own (use_pty). It looks up the host's name, so it gets no network.
		"ssh -t sudo":       {terminal: true, shell: `unshare --net sudo -E "$@"; exit`},
		"ssh -t sudo | tee": {terminal: true, shell: `unshare --net sudo -E "$@" 2>&1 | tee log`},
		"ssh -t sudo sh -c": {terminal: true, shell: `unshare --net sudo -E sh -c '"$@" 2>&1 | tee log' sh "$@"; exit`},
	}
)

// start runs "agent reboot -- sh -ec script", and waits until the file "begun" exists.
func (s *session) start(l link, script string) {
	test, _, _ := strings.Cut(s.t.Name(), "/")
	self, err := os.Executable()
	if err != nil {
		s.t.Fatal(err)
	}
	// An ignored SIGHUP would be inherited, as from nohup.
	s.leader = exec.Command("env", "--default-signal", "sh", "-c", l.shell, "sh", self,
		"-test.run=^"+test+"$", "--", "reboot", "--", "sh", "-ec", script)
	s.leader.Dir = s.dir
	s.leader.Env = append(os.Environ(), sessionVariable+"="+s.dir, "APT_CONFIG="+s.dir+"/apt.conf", "LC_ALL=C",
		"PATH="+os.Getenv("PATH")+":/usr/sbin:/sbin")
	s.leader.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: l.terminal}
	var streams *os.File
	if l.terminal {
		s.viewer, streams = clitest.OpenTerminal(s.t)
		s.leader.Stdin = streams
		s.resize(31, 101)
	} else {
		s.viewer, streams = clitest.NewPipe(s.t)
	}
	defer streams.Close()
	s.leader.Stdout, s.leader.Stderr = streams, streams
	if err := s.leader.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		_ = syscall.Kill(-s.leader.Process.Pid, syscall.SIGKILL)
		_ = s.leader.Wait()
	})
	clitest.Eventually(s.t, "the command begins", func() bool { return s.has("begun") })
}

func (s *session) resize(rows, columns uint16) {
	size := &unix.Winsize{Row: rows, Col: columns}
	if err := unix.IoctlSetWinsize(int(s.viewer.Fd()), unix.TIOCSWINSZ, size); err != nil {
		s.t.Fatal(err)
	}
}

func (s *session) press(keys string) {
	if _, err := s.viewer.WriteString(keys); err != nil {
		s.t.Fatal(err)
	}
}

// drop closes the connection, and sends SIGHUP to the job as a login shell does. Then it creates the file "dropped".
func (s *session) drop() {
	s.viewer.Close()
	if s.leader.SysProcAttr.Setctty {
		_ = syscall.Kill(-s.leader.Process.Pid, syscall.SIGHUP) // the kernel's own signal may have ended the job
	}
	s.write("dropped", "")
}

func (s *session) wantOutcome(want string) {
	s.t.Helper()
	clitest.Eventually(s.t, "the agent ends", func() bool { return strings.HasSuffix(s.read("outcome"), "\n") })
	if got := strings.TrimSpace(s.read("outcome")); got != want {
		s.t.Errorf("got %q, want %q", got, want)
	}
}

const (
	rebooted = "wait begin leave REBOOT: exit 0"
	halted   = "wait begin halt: exit 1"
	// awaitDrop also ends if the test has failed and removed its directory.
	awaitDrop = `touch begun; while [ -e begun ] && [ ! -e dropped ]; do sleep 0.05; done; `
)

// makePackage builds slow.deb, whose script prints more than any buffer holds once the session has dropped. It also
// writes the options that confine dpkg and apt to the session's directory.
func (s *session) makePackage() {
	dpkgOptions := fmt.Sprintf("--root=%[1]s/root --log=%[1]s/dpkg.log --force-script-chrootless --force-not-root", s.dir)
	s.write("slow/DEBIAN/control", "Package: slow\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: slow\n")
	s.write("slow/DEBIAN/postinst", "#!/bin/sh -e\ncd "+s.dir+"\n"+awaitDrop+"seq 50000; seq 50000 >&2\n")
	s.write("root/var/lib/dpkg/status", "")
	s.write("dpkg-options", dpkgOptions)
	s.write("apt.conf", fmt.Sprintf(`Dir "%s/root"; APT::Sandbox::User ""; DPkg::Options { "%s"; };`+"\n", s.dir,
		strings.ReplaceAll(dpkgOptions, " ", `"; "`)))
	build := exec.Command("sh", "-ec", `chmod 755 slow/DEBIAN; dpkg-deb --build slow; cd root
		mkdir -p etc/apt/apt.conf.d etc/apt/preferences.d var/cache/apt/archives/partial var/lib/apt/lists var/log/apt`)
	build.Dir = s.dir
	if out, err := build.CombinedOutput(); err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
}

func requireSudo(t *testing.T) {
	if _, err := exec.LookPath("sudo"); err != nil || os.Geteuid() != 0 {
		boards.Refuse(t, "this needs root and sudo; run: apt-get install sudo")
	}
}

// forEachLink runs a test for each kind of connection.
func forEachLink(t *testing.T, test func(*testing.T, *session, link)) {
	for name, l := range links {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if strings.Contains(l.shell, "sudo") {
				requireSudo(t)
			}
			test(t, newSession(t), l)
		})
	}
}

func TestRebootInstallsAPackageAfterAHangUp(t *testing.T) {
	newSession(t)
	for program, arguments := range map[string]string{
		"apt-get": "-y install ./slow.deb",
		"dpkg":    "$(cat dpkg-options) --install slow.deb",
	} {
		t.Run(program, func(t *testing.T) {
			if _, err := exec.LookPath(program); err != nil {
				boards.Refuse(t, program+" is not on this machine")
			}
			forEachLink(t, func(t *testing.T, s *session, l link) {
				s.makePackage()
				s.start(l, "exec "+program+" "+arguments)
				s.drop()
				s.wantOutcome(rebooted)
				if status := s.read("root/var/lib/dpkg/status"); !strings.Contains(status, "install ok installed") {
					t.Errorf("the package is not installed:\n%s", status)
				}
			})
		})
	}
}

// Nobody can answer any more, so a question must fail, and not keep the lock for ever.
func TestRebootHaltsAtAQuestionAfterAHangUp(t *testing.T) {
	newSession(t)
	forEachLink(t, func(t *testing.T, s *session, l link) {
		s.start(l, `touch begun; read answer || true; touch answered; read answer || true; `+awaitDrop+
			`echo "Continue?"; touch asked; read answer`)
		if l.terminal {
			// In a pipeline, sudo 1.9.13 watches the owner's terminal only once the command has read from its own. It misses
			// an earlier hang-up, as docs/operate/changes.md says.
			s.press("yes\r")
			clitest.Eventually(t, "the first answer arrives", func() bool { return s.has("answered") })
		}
		s.drop()
		s.wantOutcome(halted)
		if !s.has("asked") {
			t.Error("the command did not run to its end")
		}
	})
}

// The manual advises this way to keep a log.
func TestRebootHaltsAtAFirstQuestionWithThePipelineInsideSudo(t *testing.T) {
	s := newSession(t)
	requireSudo(t)
	s.start(links["ssh -t sudo sh -c"], awaitDrop+`read answer`)
	s.drop()
	s.wantOutcome(halted)
}

func TestRebootContinuesIfOutputWasPausedAtTheHangUp(t *testing.T) {
	s := newSession(t)
	s.start(onTerminal, `touch begun; read line; touch paused; seq 50000`)
	s.press("\x13go\r") // Ctrl-S
	clitest.Eventually(t, "the output is paused", func() bool { return s.has("paused") })
	s.drop()
	s.wantOutcome(rebooted)
}

func TestRebootIsWithdrawnByAHangUpBeforeItHasTheLock(t *testing.T) {
	s := newSession(t)
	s.write("lock-is-taken", "")
	s.start(onTerminal, "true")
	s.drop()
	s.wantOutcome("wait withdraw: exit 1")
}

func TestRebootCommandHasATerminal(t *testing.T) {
	s := newSession(t)
	s.start(link{terminal: true, shell: `stty erase '#'; stty -g >before; "$@"; stty -g >after`},
		`test -t 0; test -t 1; test -t 2; stty size >size; touch begun
		read answer </dev/tty; until [ "$(stty size)" = "40 120" ]; do sleep 0.05; done
		seq 20000; echo "the answer was $answer"`)
	seen := clitest.WatchTerminal(t, s.viewer, s.viewer)
	s.resize(40, 120)
	s.press("yez#s\r")
	s.wantOutcome(rebooted)
	clitest.Eventually(t, "the last line", func() bool {
		return strings.Contains(seen.String(), "Rebooting") && s.read("after") != ""
	})
	if output, _, _ := strings.Cut(seen.String(), "Rebooting"); !strings.Contains(output, "\r\nthe answer was yes\r\n") {
		t.Errorf("the output ends with %q", output[max(0, len(output)-200):])
	}
	if size := s.read("size"); size != "31 101\n" {
		t.Errorf("the terminal's size was %q", size)
	}
	if before, after := s.read("before"), s.read("after"); before != after {
		t.Errorf("the terminal's settings have changed from %s to %s", before, after)
	}
}

func TestRebootCommandInAPipeline(t *testing.T) {
	s := newSession(t)
	s.start(links["ssh -t | tee"], `echo one; echo two >&2; echo three; touch begun; read answer; echo "got $answer"`)
	seen := clitest.WatchTerminal(t, s.viewer, s.viewer)
	clitest.Eventually(t, "whole lines on the screen", func() bool {
		return strings.Contains(seen.String(), "one\r\ntwo\r\nthree\r\n")
	})
	s.press("yes\r")
	s.wantOutcome(rebooted)
	clitest.Eventually(t, "the output in tee's file", func() bool {
		return strings.Contains(s.read("log"), "one\ntwo\nthree\ngot yes\n")
	})
}

// A job in the background would be stopped if it took the terminal over.
func TestRebootCommandInTheBackground(t *testing.T) {
	s := newSession(t)
	s.start(link{terminal: true, shell: `set -m; "$@" & wait`}, "echo one; touch begun")
	s.wantOutcome(rebooted)
}

func TestRebootIsStoppedByCtrlC(t *testing.T) {
	newSession(t)
	for name, c := range map[string]struct{ key, script string }{
		"the command dies":     {"\x03", awaitDrop},
		"the command succeeds": {"\x03", `trap "exit 0" INT TERM; ` + awaitDrop},
		"Ctrl-backslash":       {"\x1c", `ulimit -c 0; trap "exit 0" QUIT; ` + awaitDrop},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSession(t)
			s.start(link{terminal: true, shell: `exec "$@"`}, c.script)
			s.press(c.key)
			s.wantOutcome(halted)
		})
	}
}

func TestRebootDoesNotWaitForTheCommandsDaemon(t *testing.T) {
	s := newSession(t)
	s.start(onTerminal, `trap "" HUP; (`+awaitDrop+`) &`)
	s.wantOutcome(rebooted)
}
