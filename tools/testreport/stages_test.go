package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
)

// project is a checkout whose Makefile is the real one with fake stages. A stage notes in bin/ran that it began, and
// then runs the script bin/NAME if there is one.
type project struct {
	*testing.T
	dir, report string
}

var fakeStages = []string{"one", "waiter", "worker", "three", "four"}

// awaitWorker is a stage's script that waits for the background, which a busy machine delays without bound.
const awaitWorker = "until grep -qs worker bin/release-check/*/stages; do sleep 0.1; done"

func newProject(t *testing.T, report string) project {
	t.Parallel()
	p := project{t, t.TempDir(), report}
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	p.write("Makefile", string(makefile)+"\n"+strings.Join(fakeStages, " ")+
		":\n\t@echo $@ >>bin/ran; echo output of $@; [ ! -e bin/$@ ] || . bin/$@\n")
	p.write(".gitignore", "/bin/\n")
	p.write("source", "as committed")
	p.sh("mkdir bin && git init -q && git add .")
	return p
}

func (p project) write(name, text string) {
	p.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644); err != nil {
		p.Fatal(err)
	}
}

func (p project) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = p.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + p.dir}
	return cmd
}

func (p project) sh(script string) {
	p.Helper()
	if out, err := p.command("sh", "-c", script).CombinedOutput(); err != nil {
		p.Fatalf("%s: %v: %s", script, err, out)
	}
}

func (p project) make(args ...string) *exec.Cmd {
	return p.command("make", append(args, "GO=false", "REPORT="+p.report, "FIRST=one", "WAITERS=waiter", "WORKERS=worker",
		"LAST_ONES=three four")...)
}

// ran returns the stages that began since the last call, in the order of fakeStages.
func (p project) ran() string {
	text, _ := os.ReadFile(filepath.Join(p.dir, "bin/ran"))
	p.write("bin/ran", "")
	return strings.Join(slices.SortedFunc(strings.FieldsSeq(string(text)), func(a, b string) int {
		return slices.Index(fakeStages, a) - slices.Index(fakeStages, b)
	}), " ")
}

// want runs make, and requires its result, the stages that it began, and lines in its output.
func (p project) want(args string, passes bool, ran string, lines ...string) {
	p.Helper()
	out, err := p.make(strings.Fields(args)...).CombinedOutput()
	if got := p.ran(); (err == nil) != passes || got != ran {
		p.Fatalf("make %s: %v after %q; want success %t after %q:\n%s", args, err, got, passes, ran, out)
	}
	for _, line := range lines {
		if !regexp.MustCompile("(?m)" + line).Match(out) {
			p.Errorf("make %s: no %q in:\n%s", args, line, out)
		}
	}
}

// interrupt runs make, and signals it as a terminal does once a stage has made bin/begun. All processes must end.
func (p project) interrupt(target string, signal syscall.Signal) {
	p.Helper()
	cmd := p.make(target)
	// Reading the output to its end waits for all processes.
	cmd.SysProcAttr, cmd.Stdout = &syscall.SysProcAttr{Setpgid: true}, &strings.Builder{}
	if err := cmd.Start(); err != nil {
		p.Fatal(err)
	}
	for began := time.Now(); time.Since(began) < 5*time.Minute; time.Sleep(20 * time.Millisecond) {
		if _, err := os.Stat(filepath.Join(p.dir, "bin/begun")); err == nil {
			break
		}
	}
	if err := syscall.Kill(-cmd.Process.Pid, signal); err != nil {
		p.Fatal(err)
	}
	if cmd.Wait() == nil {
		p.Fatalf("make %s succeeded:\n%s", target, cmd.Stdout)
	}
}

func TestStages(t *testing.T) {
	boards.RequirePrograms(t, map[string]string{"make": "make", "git": "git"})
	report := filepath.Join(t.TempDir(), "testreport")
	if out, err := exec.Command("go", "build", "-o", report, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	const check, all = "release-check", "one waiter worker three four"
	t.Run("what has passed is remembered with its time", func(t *testing.T) {
		p := newProject(t, report)
		p.write("bin/three", "sleep 1")
		p.want(check, true, all)
		p.sh("touch source bin/other && git -c user.name=t -c user.email=t@example.org commit -qm same")
		p.want(check, true, "", `^three +passed +\d+:(0[1-9]|[1-5]\d)$`, `^worker +passed .* in the background$`)
	})
	t.Run("another tree is checked again", func(t *testing.T) {
		p := newProject(t, report)
		p.want(check, true, all)
		for _, change := range []string{"echo more >>source", "chmod +x source", "touch new", "mv new newer", "rm source"} {
			p.sh(change)
			p.want(check, true, all)
		}
		p.sh("rm newer && git checkout source")
		p.want(check, true, "")
	})
	t.Run("a shorter run does not count", func(t *testing.T) {
		p := newProject(t, report)
		for _, setting := range []string{"SOAK=1m", "FUZZTIME=1x", ""} {
			p.want(check+" "+setting, true, all)
		}
		p.want(check+" PARALLEL=3", true, "")
	})
	t.Run("failures stop nothing, and run again", func(t *testing.T) {
		p := newProject(t, report)
		p.sh("echo false | tee bin/one bin/worker bin/three")
		p.want(check, false, all, `^one +FAILED .*/one.log$`, `^four +passed`, "not passed: one, worker, three$")
		p.sh("grep -q 'output of one' bin/release-check/*/one.log && rm bin/one bin/three")
		p.want(check, false, "one worker three", "not passed: worker$")
		p.sh("rm bin/worker")
		p.want(check, true, "worker")
	})
	t.Run("a stage that is left out has not passed", func(t *testing.T) {
		p := newProject(t, report)
		p.want(check+" WITHOUT=four", false, "one waiter worker three", `^four +not run$`)
		p.want(check, true, "four")
	})
	t.Run("a change during a stage ends the check", func(t *testing.T) {
		p := newProject(t, report)
		p.write("bin/three", awaitWorker+"; touch new")
		p.want(check, false, "one waiter worker three", "the working tree has changed")
		p.sh("rm bin/three new")
		p.want(check, true, "three four")
	})
	t.Run("a dry run and ignored errors prove nothing", func(t *testing.T) {
		p := newProject(t, report)
		p.want("-n "+check, true, "")
		p.want("-i "+check, true, all)
		p.want(check, true, all)
	})
	t.Run("workers run beside all others", func(t *testing.T) {
		p := newProject(t, report)
		p.sh("mkfifo bin/begin bin/end")
		p.write("bin/one", "timeout 300 cat bin/begin")
		p.write("bin/four", "timeout 300 cat bin/end")
		p.write("bin/worker", "timeout 300 tee bin/begin </dev/null && timeout 300 tee bin/end </dev/null")
		p.want(check, true, all)
	})
	t.Run("workers have a session of the lowest priority", func(t *testing.T) {
		if _, err := os.Stat("/proc/self/autogroup"); err != nil {
			t.Skip("this kernel does not group by session")
		}
		p := newProject(t, report)
		p.write("bin/worker", `timeout 300 sh -c 'until grep -q "nice 19" /proc/self/autogroup; do sleep 0.1; done'`)
		p.want(check, true, all)
	})
	t.Run("an interruption reaches the workers", func(t *testing.T) {
		p := newProject(t, report)
		p.write("bin/worker", "touch bin/begun; exec sleep 600")
		p.interrupt(check, syscall.SIGINT)
		p.sh("! grep worker bin/release-check/*/stages")
	})
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGKILL} {
		t.Run("it goes on after it was "+signal.String(), func(t *testing.T) {
			p := newProject(t, report)
			p.write("bin/three", "touch bin/begun; exec sleep 600")
			p.write("bin/waiter", awaitWorker)
			p.interrupt(check, signal)
			if ran := p.ran(); ran != "one waiter worker three" {
				t.Fatalf("interrupted after %q", ran)
			}
			p.sh("rm bin/three && ! grep three bin/release-check/*/stages")
			p.want(check, true, "three four")
		})
	}
	t.Run("test-all remembers nothing, and stops at a failure", func(t *testing.T) {
		p := newProject(t, report)
		const target = "test-all --old-file=test"
		p.sh("mkdir bin/test")
		p.want(target, true, "waiter worker three four", "^output of worker$", `^four +passed`)
		p.write("bin/three", "false")
		p.want(target, false, "waiter worker three", `^three +FAILED`)
		p.write("bin/worker", "false")
		p.want(target, false, "waiter worker", `^worker +FAILED`)
	})
}

// lateSignal is a context whose signal is seen only by a caller that waits for it.
type lateSignal struct {
	context.Context
	deliver context.CancelFunc
}

func (l lateSignal) Done() <-chan struct{} {
	l.deliver()
	return l.Context.Done()
}

func TestStageEndsBeforeTheSignalIsSeen(t *testing.T) {
	ctx, deliver := context.WithCancel(t.Context())
	defer deliver()
	ended, err := stager{}.measure(lateSignal{ctx, deliver}, "one", exec.Command("false"))
	if !errors.Is(err, errInterrupted) {
		t.Errorf("got %+v, %v; want an interruption", ended, err)
	}
}
