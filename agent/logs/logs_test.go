package logs

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"muster/agent/control"
	"muster/agent/internal/crashes"
	"muster/internal/bugreport"
	"muster/systemd"
)

const childVariable = "LOGS_TEST_RUN_DIR"

// agentRun is one run of an agent that only logs.
type agentRun struct {
	*Store
	log *bugreport.Log
}

func start(t *testing.T, runDir string) agentRun {
	t.Helper()
	log := new(bugreport.Log)
	store, err := Open(runDir, filepath.Join(runDir, "state"), log)
	if err != nil {
		t.Fatal(err)
	}
	return agentRun{store, log}
}

func (r agentRun) say(format string, args ...any) {
	fmt.Fprintf(r.log, `{"level":"info","message":%q}`, fmt.Sprintf(format, args...))
}

func (r agentRun) read(t *testing.T, q control.LogQuery) control.LogPage {
	t.Helper()
	page, err := r.Read(q)
	if err != nil {
		t.Fatal(err)
	}
	return page
}

// text has each line's message, error and output, separated by "|".
func text(page control.LogPage) string {
	var lines []string
	for _, line := range page.Lines {
		var e entry
		_ = json.Unmarshal(line, &e)
		lines = append(lines, strings.TrimSpace(e.Message+" "+e.Error+e.Output))
	}
	return strings.Join(lines, "|")
}

func TestEndOfARealProcess(t *testing.T) {
	if dir := os.Getenv(childVariable); dir != "" {
		dieIn(t, dir, os.Getenv("HOW"))
	}
	for how, want := range map[string]string{
		"panic": "crashed with a panic panic: (omitted)\n",
		"index": "panic: runtime error: index out of range",
		"kill":  "killed by a signal such as SIGKILL",
	} {
		dir := t.TempDir()
		crashIn(t, dir, how)
		whileDown, err := ReadFiles(dir, dir, control.LogQuery{})
		if err != nil {
			t.Fatal(err)
		}
		next := start(t, dir)
		for _, got := range []string{text(whileDown), text(next.read(t, control.LogQuery{Previous: true}))} {
			if !strings.HasPrefix(got, "last words|") || !strings.Contains(got, want) || strings.Contains(got, "MARKED") ||
				how != "kill" && !strings.Contains(got, "logs.dieIn") {
				t.Errorf("%s: %s", how, got)
			}
		}
		next.say("back")
		if got := text(next.read(t, control.LogQuery{After: whileDown.Next})); got != "back" {
			t.Errorf("%s: a reader that has seen the end gets %q", how, got)
		}
		next.Close(nil)
	}
}

func TestCrashWhileLoadingHasItsOwnCause(t *testing.T) {
	for how, want := range map[string]string{"early index": "index out of range", "early kill": "without recording the cause"} {
		dir := t.TempDir()
		crashIn(t, dir, "panic")
		crashIn(t, dir, how)
		next := start(t, dir)
		_, got, _ := strings.Cut(text(next.read(t, control.LogQuery{Previous: true})), "the end of the previous run")
		if !strings.Contains(got, want) || strings.Contains(got, "panic: (omitted)") {
			t.Errorf("%s: %s", how, got)
		}
		next.Close(nil)
	}
}

// crashIn runs an agent that dies in this way.
func crashIn(t *testing.T, dir, how string) {
	t.Helper()
	child := exec.Command(os.Args[0], "-test.run=^TestEndOfARealProcess$")
	child.Env = append(os.Environ(), childVariable+"="+dir, "HOW="+how)
	if out, err := child.CombinedOutput(); err == nil {
		t.Fatalf("%s: the child has survived: %s", how, out)
	}
}

func dieIn(t *testing.T, dir, how string) {
	r := start(t, dir)
	how, early := strings.CutPrefix(how, "early ")
	if !early {
		if _, err := crashes.Begin(dir, systemd.BootID(), "1", crashes.None); err != nil {
			t.Fatal(err)
		}
	}
	r.say("last words")
	for written := ""; written != "last words"; {
		page, _ := ReadFiles(dir, dir, control.LogQuery{})
		written = text(page)
	}
	go func() { // the test's own goroutine would recover
		switch how {
		case "panic":
			panic("cannot apply MARKED-key\ngoroutine MARKED-value")
		case "index":
			_ = []int{}[len(how)]
		}
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}()
	select {}
}

func TestCrashLoopKeepsItsFirstCause(t *testing.T) {
	dir := t.TempDir()
	start(t, dir).Close(errors.New("an older failure"))
	start(t, dir).Close(nil)
	start(t, dir).Close(errors.New("the cause"))
	for i := range 20 {
		start(t, dir).Close(fmt.Errorf("consequence %d", i))
	}
	r := start(t, dir)
	got := text(r.read(t, control.LogQuery{Previous: true}))
	if !strings.Contains(got, "the last 21 runs") || !strings.Contains(got, "the cause|") || !strings.HasSuffix(got, "consequence 19") {
		t.Error(got)
	}
	r.Close(nil)
	if files, _ := os.ReadDir(filepath.Join(dir, "logs")); len(files) != keptRuns+2 {
		t.Errorf("the directory has %v", files)
	}
	r = start(t, dir)
	defer r.Close(nil)
	if got := text(r.read(t, control.LogQuery{Previous: true})); got != "the agent stopped cleanly" {
		t.Errorf("after a clean stop: %s", got)
	}
}

func TestFollowingRepeatsNothingAndNamesEachGap(t *testing.T) {
	dir := t.TempDir()
	r, at := start(t, dir), control.LogCursor{}
	news := func() (all string) {
		for more := true; more; {
			page := r.read(t, control.LogQuery{After: at})
			all, at, more = all+text(page), page.Next, page.More
		}
		return all
	}
	expect := func(want string) {
		t.Helper()
		if got := news(); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Fatalf("got %.200q, want %q", got, want)
		}
	}
	r.say("one")
	expect("one")
	expect("")
	r.say("two")
	r.Close(nil)
	r = start(t, dir)
	r.say("three")
	expect("two|the agent stopped cleanly|three")
	for i := range 10000 {
		r.say("line %d", i)
	}
	expect("lines are missing")
	r.Close(nil)
	var size int64
	files, _ := os.ReadDir(filepath.Join(dir, "logs"))
	for _, file := range files {
		info, _ := file.Info()
		if size += info.Size(); info.Mode() != 0o640 {
			t.Errorf("%s has the mode %v", file.Name(), info.Mode())
		}
	}
	if size > 5*maxFile {
		t.Errorf("the files have %d bytes", size)
	}
	r = start(t, t.TempDir()) // a reboot
	defer r.Close(nil)
	expect("lines may be missing")
	expect("")
}

func TestRunDirectoryThatHangsDelaysNoLine(t *testing.T) {
	dir := t.TempDir()
	r := start(t, dir)
	// Opening a pipe without a reader blocks.
	pipe := filepath.Join(dir, "pipe")
	if err := errors.Join(syscall.Mkfifo(pipe, 0o600), os.Rename(pipe, r.dir.path(r.id, newer))); err != nil {
		t.Fatal(err)
	}
	for i := range 5000 {
		r.say("line %d", i)
	}
	if got := text(r.read(t, control.LogQuery{})); !strings.Contains(got, "line 4000|") {
		t.Errorf("%.200s", got)
	}
	r.Close(nil)
}

func TestSecondAgentLeavesTheLogAlone(t *testing.T) {
	dir := t.TempDir()
	first := start(t, dir)
	second, err := Open(dir, dir, new(bugreport.Log))
	if err == nil {
		t.Fatal("two agents share a log")
	}
	second.Close(errors.New("in use"))
	first.Close(nil)
	if page, err := ReadFiles(dir, dir, control.LogQuery{Previous: true}); text(page) != "the agent stopped cleanly" {
		t.Errorf("%q, %v", text(page), err)
	}
}

func TestFilesHaveNoSecretsOrUserData(t *testing.T) {
	dir := t.TempDir()
	r := start(t, dir)
	r.Hide(func() []string { return []string{"MARKED-token"} })
	r.say("mst1-MARKEDsecret and MARKED-token")
	r.say("etcd exited unexpectedly: panic: bad key MARKED")
	for _, line := range []string{
		`"level":"warn","message":"failed to apply request","request":"put:<key:\"MARKED\">"`,
		`"level":"error","message":"panic: bad key MARKED"`,
		`"level":"debug","message":"and the value MARKED"`,
		`"level":"error","message":"stack trace of the etcd crash"`,
		`"level":"error","message":"SIGABRT: abort"`,
		`"level":"debug","message":"goroutine MARKED"`,
		`"level":"warn","message":"etcd exited unexpectedly"`,
		`"level":"debug","message":"starting again"`,
	} {
		fmt.Fprintf(r.log, `{"from":"etcd",%s}`, line)
	}
	r.Close(errors.New("MARKED-token"))
	if file, err := os.ReadFile(r.dir.path(r.id, newer)); strings.Contains(string(file), "MARKED") ||
		!strings.Contains(string(file), "starting again") {
		t.Errorf("%v: %s", err, file)
	}
}

func TestAfterARebootOnlyTheCrashIsLeft(t *testing.T) {
	state := t.TempDir()
	if err := os.WriteFile(filepath.Join(state, "crash.log"), []byte("panic: MARKED\n\ngoroutine 1 [running]:\nmain.put()\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	page, err := ReadFiles(t.TempDir(), state, control.LogQuery{Previous: true})
	if got := text(page); !strings.Contains(got, "A reboot") || !strings.Contains(got, "main.put") || strings.Contains(got, "MARKED") {
		t.Errorf("%v: %s", err, got)
	}
}

func TestLinesThatCouldNotBeWrittenAreNoted(t *testing.T) {
	dir := t.TempDir()
	r := start(t, dir)
	file := r.dir.path(r.id, newer)
	for os.Mkdir(file, 0o700) != nil { // makes every write fail
		_ = os.Remove(file)
	}
	r.say("only in memory")
	if got := text(r.read(t, control.LogQuery{})); got != "only in memory" {
		t.Errorf("the running agent shows %q", got)
	}
	r.Close(nil)
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	r = start(t, dir)
	defer r.Close(nil)
	if got := text(r.read(t, control.LogQuery{Previous: true})); !strings.Contains(got, "may be missing") {
		t.Error(got)
	}
}
