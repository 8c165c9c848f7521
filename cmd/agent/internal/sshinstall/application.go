package sshinstall

import (
	"context"
	"fmt"
	"slices"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/ports"
	"muster/cmd/agent/internal/provision"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/release"
)

// applicationPorts are those of PostgreSQL and Patroni, and of Kubernetes' API.
var applicationPorts = map[string][]uint16{"postgresql": {5432, 8008}, "k3s": {6443}}

// planSetup adds the application to a host's work.
func (in *installer) planSetup(h *host) error {
	f, name := h.facts, in.Application
	if name == "" || f.application == name && f.setupBegun {
		return nil
	}
	record := quote.Text(provision.ApplicationPath(in.Laptop.ProfileFlag.Text))
	if obstacle := obstacleTo(name, f, h.listeners); obstacle != "" {
		return exit.Refuse(fmt.Sprintf("cannot set up %s, because %s", name, obstacle),
			problem.HostHasApplication.Remedy(record))
	}
	h.work.setUp = name
	if !h.work.installs() && release.TooOld(f.version) {
		return exit.Refuse(fmt.Sprintf("the host keeps Muster %s, which is too old to set up %s", f.version, name),
			problem.HostLacksSetup.Remedy(record))
	}
	return nil
}

// obstacleTo describes what the application's setup could damage on a host, or returns "".
func obstacleTo(application string, f facts, listeners []ports.Listener) string {
	switch {
	case f.application == application: // whatever is there comes from an unfinished setup
		return ""
	case f.application != "":
		return fmt.Sprintf("Muster has already set up another application on the host (%s)", f.application)
	case f.database != "":
		return fmt.Sprintf("the host has a database of its own (%s)", f.database)
	case f.k3s != "":
		return fmt.Sprintf("the host has k3s of its own (%s)", f.k3s)
	}
	for _, l := range listeners {
		if l.Protocol == "TCP" && slices.Contains(applicationPorts[application], l.Address.Port()) {
			return fmt.Sprintf("%s listens on TCP port %d", l.Holder(), l.Address.Port())
		}
	}
	return ""
}

// rememberApplication comes before the installation, so that a command that continues it needs no flag.
func (in *installer) rememberApplication() {
	if in.Application == in.recorded {
		return
	}
	if err := provision.RememberApplication(in.App, in.Application); err != nil {
		in.Note("warning: cannot remember the application, so add --application for later boards too: " + err.Error())
	}
}

func (in *installer) startSetup(ctx context.Context, h *host) error {
	if h.work.setUp == "" {
		return nil
	}
	if _, err := h.shell.run(ctx, "set_up "+h.work.setUp); err != nil {
		return fmt.Errorf("cannot start the setup of %s: %w", h.work.setUp, err)
	}
	in.say(h, h.name+": started the setup of "+h.work.setUp)
	return nil
}

func (in *installer) explainSetup() error {
	if !slices.ContainsFunc(in.hosts, func(h *host) bool { return h.work.setUp != "" }) {
		return nil
	}
	watch := problem.Hint(`run "agent etcdctl get --prefix /cards/progress/"`)
	return in.Println(fmt.Sprintf("The setup of %s continues on the boards, and takes several minutes. To see its "+
		"progress, %s.", in.Application, in.Reader().Remedy(watch)))
}
