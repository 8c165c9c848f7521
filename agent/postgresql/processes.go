package postgresql

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"muster/agent/postgresql/decision"
)

const patroniProgram = "/usr/bin/patroni"

// process is one in Patroni's unit. It has the service's own user, so the service can signal it without any privilege.
type process struct {
	pid  int
	args []string
}

// unitProcesses lists the processes of Patroni's unit, apart from the one that waits for permission to start.
func unitProcesses() (all []process, err error) {
	entries, err := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, notProcess := strconv.Atoi(entry.Name())
		if notProcess != nil {
			continue
		}
		// A process may end at any moment, and both files are then missing.
		groups, _ := os.ReadFile(filepath.Join("/proc", entry.Name(), "cgroup"))
		if !strings.Contains(string(groups), "/patroni.service\n") {
			continue
		}
		line, _ := os.ReadFile(filepath.Join("/proc", entry.Name(), "cmdline"))
		if p := (process{pid, strings.Split(string(line), "\x00")}); p.args[0] != "" && !slices.Contains(p.args, StartVerb) {
			all = append(all, p)
		}
	}
	return all, err
}

func (p process) runs(programs ...string) bool {
	return slices.Contains(programs, filepath.Base(p.args[0]))
}

func (p process) isPatroni() bool {
	return slices.Contains(p.args[:min(len(p.args), 3)], patroniProgram)
}

func (p process) isPostmaster() bool { return p.runs("postgres") && !p.isTool() }

func (p process) isTool() bool {
	return p.runs("initdb", "pg_basebackup", "pg_rewind") || p.runs("postgres") && slices.Contains(p.args, "--single")
}

// onlyPrints reports whether Patroni is just asking a program about itself. It runs "pg_rewind --help" whenever the
// primary changes. That must not pass for a rewind that has lost its primary, or a healthy replica would be killed.
func (p process) onlyPrints() bool {
	return slices.ContainsFunc(p.args, func(arg string) bool {
		return arg == "--help" || arg == "--version" || arg == "--describe-config" || arg == "-C"
	})
}

var hostSetting = regexp.MustCompile(`\bhost=(\S+)`)

// host returns the server that a tool connects to, or "".
func (p process) host() string {
	if found := hostSetting.FindStringSubmatch(strings.Join(p.args, " ")); found != nil {
		return found[1]
	}
	return ""
}

func describe(all []process) (d decision.Processes) {
	for _, p := range all {
		if p.onlyPrints() {
			continue
		}
		title, isChild := strings.CutPrefix(p.args[0], "postgres: ")
		d.Patroni = d.Patroni || p.isPatroni()
		d.PostgreSQL = d.PostgreSQL || p.isPostmaster() || isChild
		d.Tool = d.Tool || p.isTool()
		if p.runs("pg_basebackup", "pg_rewind") {
			d.Fetching = true
			d.FetchesFrom = p.host()
		}
		if words := strings.Fields(title); isChild && len(words) > 3 && words[1] == "startup" {
			d.Recovering = words[len(words)-1]
		}
	}
	return d
}

// signal sends a signal to the processes that match, and reports whether there are any.
func signal(all []process, s syscall.Signal, matches func(process) bool) (found bool) {
	for _, p := range all {
		if matches(p) {
			found = true
			_ = syscall.Kill(p.pid, s) // it may have ended
		}
	}
	return found
}

func anyProcess(process) bool { return true }
