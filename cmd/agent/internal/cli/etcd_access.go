package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
)

// EtcdAccess asks the agent how to reach the cluster. It waits for an agent that is restarting.
func (a *App) EtcdAccess(ctx context.Context) (access control.Access, err error) {
	if a.Laptop.Fleet != nil {
		return a.RemoteAccess(ctx)
	}
	for range poll.Every(ctx, 25*time.Millisecond) {
		access, err = a.Client().Ask(ctx, control.GetAccess)
		if err == nil && len(access.Endpoints) > 0 || errors.Is(err, fs.ErrPermission) ||
			!control.Restarting(a.Global.RunDir) {
			return access, err
		}
	}
	return access, err
}

// EtcdRoute returns the way to the members, which every etcd client of a command has to take. It is nil unless the
// fleet is reached through an ssh host.
func (a *App) EtcdRoute() etcd.Route {
	if fleet := a.Laptop.Fleet; fleet != nil && fleet.Via() != "" {
		return fleet.Dial
	}
	return nil
}

// EtcdClient returns the configuration of a command's etcd client.
func (a *App) EtcdClient(access control.Access) etcd.ClientConfig {
	return etcd.ClientConfig{Endpoints: access.Endpoints, CA: access.CA, Cert: access.Cert, Key: access.Key,
		Route: a.EtcdRoute()}
}

// CheckEtcdAccess tells in words of ours why a cluster can't be reached, where etcdctl
// would only run into its timeout or print a stack of errors.
func CheckEtcdAccess(access control.Access) error {
	if len(access.Endpoints) == 0 {
		return ErrNoCluster()
	}
	if access.Key == "" {
		return nil
	}
	f, err := os.Open(access.Key)
	if errors.Is(err, fs.ErrPermission) {
		return exit.New(exit.Failed, fmt.Errorf("you do not have permission to read this board's client key: %w", err),
			"run the command with sudo")
	}
	if err == nil {
		_ = f.Close()
	}
	return nil // anything else etcdctl tells better
}

func ErrNoCluster() error {
	return exit.Fail("the board has not discovered or created a cluster yet",
		problem.Hint(`run "agent explain" to see what it is waiting for`))
}

// RemoteAccess returns the members' addresses, and a certificate that lasts until the command ends.
func (a *App) RemoteAccess(ctx context.Context) (control.Access, error) {
	d, err := a.Laptop.Fleet.Directory(ctx)
	if err != nil {
		return control.Access{}, err
	}
	if d.Early {
		return control.Access{}, exit.Fail("etcd does not accept this profile's secret yet, because the secret "+
			"rotation is still in progress",
			problem.Hint(`use the old profile until "agent status" shows that the new secret is in use`))
	}
	if len(d.Endpoints) == 0 {
		return control.Access{},
			exit.New(exit.Failed, fmt.Errorf("%s reports that no etcd member is running", d.Boards[0].Name),
				problem.Hint(`run "agent status" to see why`))
	}
	return a.WithCertificates(control.Access{Endpoints: d.Endpoints, Manifest: d.Manifest})
}

// WithCertificates adds a certificate of etcd's root, as the boards' own clients have.
func (a *App) WithCertificates(access control.Access) (control.Access, error) {
	// The boards decide, if they were asked: the profile here may be an older one.
	if len(access.Endpoints) > 0 && !strings.HasPrefix(access.Endpoints[0], "https:") ||
		len(access.Endpoints) == 0 && !a.Laptop.Profile.Etcd.TLS {
		return access, nil
	}
	l := &a.Laptop
	if l.RemoveKey == nil {
		tmp, _ := a.Getenv("TMPDIR")
		var err error
		if l.key, l.RemoveKey, err = l.Fleet.EtcdFiles(tmp, etcd.RootUser); err != nil {
			return access, exit.New(exit.Failed, err, "set TMPDIR to a writable directory")
		}
	}
	access.CA, access.Cert, access.Key = l.key.CA, l.key.Client, l.key.ClientKey
	return access, nil
}
