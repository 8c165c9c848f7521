package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/wholefile"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
)

// remoteVerbs read a fleet from a machine that is no board, when they are given --profile.
var remoteVerbs = []string{"status", "members", "doctor", "events", "etcdctl", "snapshot save"}

// portableVerbs need neither a board nor Linux. "etcd" is the process that checks a snapshot.
var portableVerbs = []string{"", "help", "version", "completion", cobra.ShellCompRequestCmd, "man", "profile",
	"profile new", "profile check", "profile show", "owner", "owner new", "rollout sign", "snapshot", "snapshot verify",
	"etcdctl", "etcdutl", "etcd", "proxy"}

// laptop is the state of a verb that reads a fleet over the network.
type laptop struct {
	profile, board optional      // the flags
	fleet          *remote.Fleet // nil: the verb asks this board's agent
	tls            bool          // etcd.tls of the profile
	removeKey      func()        // nil: no key was written
}

// optional is a flag for which empty differs from missing: an unset shell variable must not select the local board.
type optional struct {
	text  string
	given bool
}

func (o *optional) String() string { return o.text }
func (o *optional) Type() string   { return "string" }

func (o *optional) Set(text string) error {
	if o.text, o.given = text, true; text == "" {
		return errors.New("is empty")
	}
	return nil
}

// addLaptopFlags gives the remote verbs their flags. They may also stand before the verb.
func (a *app) addLaptopFlags(root *cobra.Command) {
	a.laptop = laptop{}
	for _, verb := range append([]string{""}, remoteVerbs...) {
		cmd, _, _ := root.Find(strings.Fields(verb))
		flags := cmd.Flags()
		flags.Var(&a.laptop.profile, "profile",
			"from another computer: connect to the fleet of this profile `FILE`")
		flags.Var(&a.laptop.board, "board", "with --profile: the `ADDRESS` or name of the board to ask; default: any")
		flags.Lookup("profile").Hidden, flags.Lookup("board").Hidden = cmd == root, cmd == root
	}
}

// chooseFleet decides whether a verb asks this board's agent or a fleet over the network.
func (a *app) chooseFleet(cmd *cobra.Command, args []string) error {
	verb, l := verbName(cmd), &a.laptop
	switch {
	case !l.profile.given && !l.board.given:
		if a.system != "linux" && !slices.Contains(portableVerbs, verb) {
			return errNoBoard(verb)
		}
		return nil
	case !slices.Contains(remoteVerbs, verb):
		return errNotRemote(verb)
	case !l.profile.given:
		return exit.Usage("add --profile FILE, with the profile that the boards have", "--board needs the fleet's secret")
	case verb == "snapshot save" && len(args) == 0:
		return exit.Usage("name a FILE, or - for standard output",
			"a board takes no order to keep a snapshot from another machine")
	}
	p, err := a.profileArgument(cmd.Context(), l.profile.text)
	if err != nil {
		return err
	}
	// A line would spoil a screen that is repainted, and that names the board anyway.
	notes := a.stderr
	if watch, _ := cmd.Flags().GetBool("watch"); watch && output.IsTerminal(a.stdout) {
		notes = io.Discard
	}
	c := remote.Config{Profile: p, Notify: func(text string) { fmt.Fprintf(notes, "agent: %s\n", output.OneLine(text)) }}
	if l.board.given {
		if c.Board, err = p.BoardAddress(l.board.text); err != nil {
			return exit.Usage("give a host, host:port or [IPv6]:port, or leave --board out", "--board %w", err)
		}
	}
	if dir, err := a.cacheDir(); err == nil {
		c.CacheDir = filepath.Join(dir, "muster")
	}
	l.tls = p.Etcd.TLS
	l.fleet, err = remote.Open(c)
	return err
}

// takeFlags takes --profile and --board out of etcdctl's arguments, which has no flags of those names.
func (l *laptop) takeFlags(args []string) (rest []string, err error) {
	for i := 0; i < len(args); i++ {
		if args[i] == "--" {
			return append(rest, args[i:]...), nil
		}
		name, value, joined := strings.Cut(args[i], "=")
		flag := map[string]*optional{"--profile": &l.profile, "--board": &l.board}[name]
		if flag == nil {
			rest = append(rest, args[i])
			continue
		}
		if !joined && i+1 < len(args) {
			i++
			value = args[i]
		}
		if flag.Set(value) != nil {
			return nil, exit.Usage(`for example: "agent etcdctl --profile lab.yaml --board 10.0.0.5 get KEY"`,
				"%s needs a value", name)
		}
	}
	return rest, nil
}

// remoteAccess returns the members' addresses, and a certificate that lasts until the verb ends.
func (a *app) remoteAccess(ctx context.Context) (control.Access, error) {
	d, err := a.laptop.fleet.Directory(ctx)
	if err != nil {
		return control.Access{}, err
	}
	if len(d.Endpoints) == 0 {
		return control.Access{}, exit.New(exit.Failed, fmt.Errorf("%s knows of no member that runs", d.Boards[0].Name),
			`"agent status" with the same --profile tells why`)
	}
	return a.withCertificates(control.Access{Endpoints: d.Endpoints, Manifest: d.Manifest})
}

// withCertificates adds a certificate of etcd's root, as the boards' own clients have.
func (a *app) withCertificates(access control.Access) (control.Access, error) {
	// The boards decide, if they were asked: the profile here may be an older one.
	if len(access.Endpoints) > 0 && !strings.HasPrefix(access.Endpoints[0], "https:") ||
		len(access.Endpoints) == 0 && !a.laptop.tls {
		return access, nil
	}
	tmp, _ := a.getenv("TMPDIR")
	files, remove, err := a.laptop.fleet.EtcdFiles(tmp, etcd.RootUser)
	if err != nil {
		return access, exit.New(exit.Failed, err, "set TMPDIR to a directory that you may write to")
	}
	access.CA, access.Cert, access.Key, a.laptop.removeKey = files.CA, files.Client, files.ClientKey, remove
	return access, nil
}

// source identifies the board that answered last; "" is this one.
func (l *laptop) source() string {
	if l.fleet == nil {
		return ""
	}
	return l.fleet.Board()
}

func (l *laptop) close() {
	if l.removeKey != nil {
		l.removeKey()
	}
}

// laptopHint offers --profile on a machine that has no profile of its own; "" if that would not help.
func (a *app) laptopHint(verb string) string { return a.laptopRemedy(verb).String() }

func (a *app) laptopRemedy(verb string) problem.Remedy {
	if a.laptop.fleet != nil || !slices.Contains(remoteVerbs, verb) ||
		wholefile.Exists(placing.ProfilePath(a.global.configDir)) {
		return problem.Remedy{}
	}
	if verb == "etcdctl" || verb == "snapshot save" { // these need their arguments too
		return problem.AddProfileFlag.Remedy()
	}
	return problem.MayBeLaptop.Remedy(verb)
}

// errNoBoard refuses a verb on a system that no board runs.
func errNoBoard(verb string) error {
	hint := fmt.Sprintf(`run it there: "ssh BOARD sudo agent %s"`, verb)
	if slices.Contains(remoteVerbs, verb) {
		hint = `add --profile FILE to read the fleet from here, as in "agent status --profile FILE"`
	} else if verb == "demo" {
		hint = "run it on Linux, in a virtual machine for example"
	}
	return exit.Usage(hint, "needs a board, and this machine is none: boards run Linux")
}

func errNotRemote(verb string) error {
	hint := fmt.Sprintf(`other verbs run on a board: "ssh BOARD sudo agent %s"; their flags follow the verb`, verb)
	return exit.Usage(hint, "only %s read a fleet from another machine", strings.Join(remoteVerbs, ", "))
}
