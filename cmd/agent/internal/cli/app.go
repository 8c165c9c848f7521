package cli

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/systemd"
)

// App is what every command needs: what the shell handed over, the clock, and the way to the agent or the fleet. Tests
// replace any of it. Effects on the host are not here, but in the groups of commands that use them.
type App struct {
	CalledAs       string // base name of argv[0]
	Version        string
	Commit         string // "" unless the linker has set it
	Environ        []string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Executable     func() (string, error) // this binary, for the processes it starts
	Now            func() time.Time
	System         string // as runtime.GOOS
	CacheDir       func() (string, error)
	UnderJournal   func() bool // whether a systemd unit runs the command

	// These describe the current command line.
	Arguments []string
	Global    Globals
	Laptop    Laptop
	Input     Input
	// OnProgress also gets each line of progress, without its time. It may be nil.
	OnProgress func(line string)
}

// New returns the App of a real process.
func New(environ []string, stdin io.Reader, stdout, stderr io.Writer) *App {
	return &App{
		Environ: environ, Stdin: stdin, Stdout: stdout, Stderr: stderr,
		Executable:   os.Executable,
		Now:          time.Now,
		System:       runtime.GOOS,
		CacheDir:     os.UserCacheDir,
		UnderJournal: systemd.UnderJournal,
	}
}

// Getenv looks a variable up in the environment that the shell handed over.
// The last entry wins, as in a shell.
func (a *App) Getenv(name string) (string, bool) {
	for _, v := range slices.Backward(a.Environ) {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value, true
		}
	}
	return "", false
}

func (a *App) Client() *control.Client {
	if a.Laptop.Fleet != nil {
		return control.NewLoginClient(a.Laptop.Fleet, a.Note)
	}
	return control.NewClient(control.SocketPath(a.Global.RunDir))
}

// Colour reports whether output to w may be coloured.
func (a *App) Colour(w io.Writer) bool {
	no, _ := a.Getenv("NO_COLOR")
	kind, _ := a.Getenv("TERM")
	return no == "" && kind != "dumb" && output.IsTerminal(w)
}

// Globals are the flags that every command takes.
type Globals struct {
	StateDir, ConfigDir, RunDir string
	LogLevel, LogFormat         string
}

const (
	DefaultStateDir  = "/var/lib/muster"
	DefaultConfigDir = "/etc/muster"
	DefaultRunDir    = "/run/muster"
)

// UserFile returns the path of one of Muster's files in an XDG base directory, or "" for a user without a home.
func (a *App) UserFile(variable, inHome, name string) string {
	base, _ := a.Getenv(variable)
	if !filepath.IsAbs(base) {
		home, _ := a.Getenv("HOME")
		if home == "" {
			return ""
		}
		base = filepath.Join(home, inHome)
	}
	return filepath.Join(base, "muster", name)
}

// ScratchDir is where large temporary files go: not /tmp, which is often in memory.
func (a *App) ScratchDir() string {
	tmp, _ := a.Getenv("TMPDIR")
	return cmp.Or(tmp, "/var/tmp")
}
