package cli

import (
	"cmp"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/via"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
	"muster/internal/wording"
	"muster/profiles"
)

// Laptop is the state of a command that asks a fleet over the network.
type Laptop struct {
	ProfileFlag, BoardFlag OptionalFlag // the flags; a default profile has a text, but is not given
	ViaFlag                OptionalFlag
	Fleet                  *remote.Fleet     // nil: the command asks this board's agent
	Profile                *profiles.Profile // of --profile
	ProfileText            []byte            // of that profile
	NewProfile             string            // the file of --out, once the fleet uses its secret
	key                    profiles.Files    // for etcd; zero: none was written
	// Subject is the board that a signed command acts on, which need not be the one that answers.
	Subject   control.Whereabouts
	RemoveKey func()
	KeyInUse  bool // by connections that nobody closes
	Followed  bool // the command has followed a restore or a deletion whose request had failed
}

// SecretName names the secret of --profile; "" on a board.
func (l *Laptop) SecretName() string {
	if l.Fleet == nil {
		return ""
	}
	return l.Profile.SecretName()
}

func (l *Laptop) AddSecret(secret profiles.Secret) error {
	if l.Fleet == nil {
		return nil
	}
	return l.Fleet.AddSecret(secret)
}

// Unreached returns why the fleet has stopped answering; nil while it answers, and on a board.
func (l *Laptop) Unreached() error {
	if l.Fleet == nil {
		return nil
	}
	return l.Fleet.Err()
}

// Reader words what the board that answered last reports, for this machine.
func (a *App) Reader() wording.Reader {
	l := &a.Laptop
	if l.Fleet == nil {
		return wording.Reader{}
	}
	path := cmp.Or(l.NewProfile, l.ProfileFlag.Text)
	r := wording.Reader{Profile: quote.Text(quote.Shell(path)), NewSecret: l.NewProfile != "",
		Default: !l.ProfileFlag.Given} // the user is told to make a successor the default
	if path == StandardStream || strings.HasPrefix(path, "/dev/") {
		r.Profile = "FILE"
	}
	host := l.Fleet.Via()
	if host != "" {
		r.Via = quote.Shell(host)
	}
	if l.ViaFlag.Given && l.ViaFlag.Text != cmp.Or(a.ViaVariable(), l.Fleet.RememberedVia(), remote.NoVia) {
		r.ViaFlag = quote.Shell(l.ViaFlag.Text)
	}
	for _, b := range output.Escaped(l.Fleet.Boards()) {
		r.Boards = append(r.Boards, wording.Board{ID: b.ID, Name: b.Name, Address: b.Address})
		r.Speaker = r.Boards[0].Name
	}
	r.Speaker = cmp.Or(quote.Text(l.Subject.Name), r.Speaker)
	return r
}

// ViaVariable returns what stands in for a missing --via, or "".
func (a *App) ViaVariable() string {
	host, _ := a.Getenv("MUSTER_VIA")
	return host
}

// ViaConfig has the ssh host that the command line or the environment names, if any.
func (a *App) ViaConfig() (via.Config, error) {
	host, source := a.Laptop.ViaFlag.Text, "--via"
	if !a.Laptop.ViaFlag.Given {
		host, source = a.ViaVariable(), "MUSTER_VIA"
	}
	if host != "" && !via.ValidHost(host) {
		return via.Config{}, exit.Usage("give an alias, a name or an address, with an optional user@",
			"%s: %q is not a host", source, host)
	}
	if via.HasPort(host) {
		return via.Config{}, exit.Usage(problem.HostHasPort.Remedy(host), "%s: ssh does not take a port in the form %s",
			source, host)
	}
	tmp, _ := a.Getenv("TMPDIR")
	return via.Config{Host: host, Environ: a.Environ, TempDir: tmp}, nil
}

// Source identifies the board that answered last; "" is this one.
func (l *Laptop) Source() string {
	if l.Fleet == nil {
		return ""
	}
	return l.Fleet.Board()
}

// Close closes the fleet and removes the key. A key that is in use goes when the process ends.
func (l *Laptop) Close() {
	l.Fleet.Close()
	if l.RemoveKey != nil && !l.KeyInUse {
		l.RemoveKey()
	}
}

// LaptopRemedy offers --profile on a machine that has no profile of its own, if that would help.
func (a *App) LaptopRemedy(command string) problem.Remedy {
	all := ChangesBoards(command) && slices.Contains(a.Arguments, "--all")
	if a.Laptop.Fleet != nil || !IsRemote(command) && !all || command == "salvage" ||
		wholefile.Exists(placing.ProfilePath(a.Global.ConfigDir)) {
		return problem.Remedy{}
	}
	if command == "etcdctl" || all || problem.RemoteVerbs[command].Changes { // most of these need their arguments too
		return problem.AddProfileFlag.Remedy()
	}
	return problem.MayBeLaptop.Remedy(command)
}

func IsRemote(command string) bool {
	_, ok := problem.RemoteVerbs[command]
	return ok
}

// ChangesBoards reports whether a command acts on this board, or with --all on the fleet.
func ChangesBoards(command string) bool { return command == "upgrade" || command == "reboot" }

func AllHint(command string) string {
	return "to " + command + " the whole fleet from this computer, add --all"
}
