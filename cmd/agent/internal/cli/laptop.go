package cli

import (
	"cmp"
	"slices"
	"strings"

	"muster/agent/placing"
	"muster/agent/wholefile"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
	"muster/profiles"
)

// Laptop is the state of a verb that asks a fleet over the network.
type Laptop struct {
	ProfileFlag, BoardFlag OptionalFlag      // the flags; a default profile has a text, but is not given
	Fleet                  *remote.Fleet     // nil: the verb asks this board's agent
	Profile                *profiles.Profile // of --profile
	ProfileText            []byte            // of that profile
	NewProfile             string            // the file of --out, once the fleet uses its secret
	key                    profiles.Files    // for etcd; zero: none was written
	RemoveKey              func()
	KeyInUse               bool // by connections that nobody closes
	Followed               bool // the request of a restore or a deletion has failed, and the command has followed the order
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
		Default: !l.ProfileFlag.Given, Arguments: a.Arguments} // the user is told to make a successor the default
	if path == StandardStream || strings.HasPrefix(path, "/dev/") {
		r.Profile = "FILE"
	}
	for _, b := range output.Escaped(l.Fleet.Boards()) {
		r.Boards = append(r.Boards, wording.Board{ID: b.ID, Name: b.Name, Address: b.Address})
		r.Speaker = r.Boards[0].Name
	}
	return r
}

// Source identifies the board that answered last; "" is this one.
func (l *Laptop) Source() string {
	if l.Fleet == nil {
		return ""
	}
	return l.Fleet.Board()
}

// Close removes the key. One that is in use goes when the process ends.
func (l *Laptop) Close() {
	if l.RemoveKey != nil && !l.KeyInUse {
		l.RemoveKey()
	}
}

// LaptopRemedy offers --profile on a machine that has no profile of its own, if that would help.
func (a *App) LaptopRemedy(verb string) problem.Remedy {
	all := ChangesBoards(verb) && slices.Contains(a.Arguments, "--all")
	if a.Laptop.Fleet != nil || !IsRemote(verb) && !all || verb == "salvage" ||
		wholefile.Exists(placing.ProfilePath(a.Global.ConfigDir)) {
		return problem.Remedy{}
	}
	if verb == "etcdctl" || all || problem.RemoteVerbs[verb].Orders { // most of these need their arguments too
		return problem.AddProfileFlag.Remedy()
	}
	return problem.MayBeLaptop.Remedy(verb)
}

func IsRemote(verb string) bool {
	_, ok := problem.RemoteVerbs[verb]
	return ok
}

// ChangesBoards reports whether a command acts on this board, or with --all on the fleet.
func ChangesBoards(verb string) bool { return verb == "upgrade" || verb == "reboot" }

func AllHint(verb string) string {
	return "to " + verb + " the whole fleet from this computer, add --all"
}
