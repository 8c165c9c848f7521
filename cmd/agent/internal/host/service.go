package host

import (
	"context"
	"errors"
	"os"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/ports"
	"muster/systemd"
)

// Service is what commands read of this host's service and do to it.
type Service struct {
	IsRoot               func() bool
	Runnable             func(bin string) error
	Installed            func(context.Context) (bool, error)
	Install              func(ctx context.Context, bin string) (changed bool, err error)
	Uninstall            func(context.Context) (changed bool, err error)
	Start, Stop, Restart func(context.Context) error
	Disable              func(context.Context) (bool, error)
	EnableStart          func(ctx context.Context, restart bool) error
	Serves               func(ctx context.Context, socket string) (bool, error)
	State                func(context.Context) (systemd.State, error)
	Rename               func(ctx context.Context, name string) error
	Listeners            func(context.Context) ([]ports.Listener, error) // other than the service's own
	Etc                  string                                          // /etc
}

func NewService() *Service {
	return &Service{
		IsRoot:    func() bool { return os.Geteuid() == 0 },
		Runnable:  systemd.Runnable,
		Installed: systemd.Installed, Install: systemd.Install, Uninstall: systemd.Uninstall,
		Start: systemd.Start, Stop: systemd.Stop, Restart: systemd.Restart,
		Disable: systemd.Disable, EnableStart: systemd.EnableAndStart,
		Serves: systemd.Serves, State: systemd.Read,
		Rename: systemd.SetHostname, Listeners: ports.Here, Etc: "/etc",
	}
}

// AgentIsService reports whether the agent that answers is the service. Any other shows by the state directory's lock.
func AgentIsService(ctx context.Context, a *cli.App, service *Service) bool {
	serves, err := service.Serves(ctx, control.SocketPath(a.Global.RunDir))
	return serves && err == nil
}

// ServiceFailure gives an error of the host its exit code and hint.
func ServiceFailure(err error) error {
	if refused, ok := errors.AsType[*systemd.RefusedError](err); ok {
		return exit.New(exit.Refused, err, refused.Hint)
	}
	if errors.Is(err, systemd.ErrNoSystemd) {
		return exit.New(exit.Failed, err,
			`to run the agent without systemd, use "agent join --profile FILE --foreground"`)
	}
	return exit.New(exit.Failed, err, `if the error above does not show the cause, run "systemctl status muster" and `+
		`"journalctl -u muster"`)
}
