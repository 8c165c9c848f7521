package adopting

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/systemd"
)

// stopTimeout is how long a server may take to shut down. A leader first waits for a successor.
const stopTimeout = 15 * time.Second

// TakeOver fences the server so that it cannot start again, stops it, and hands a converted copy of its data to the
// next agent on d. The data must belong to cluster. The original stays in [Server.Kept]. TakeOver can be repeated after
// a failure or a power cut. kill skips the clean shutdown; etcd 3.5.0 to 3.5.2 can lose a write that way.
func TakeOver(ctx context.Context, d *statedir.Dir, s Server, cluster string, kill bool, reader etcd.Subprocess) error {
	// The fence comes first: a supervisor may start the server again as soon as it has ended.
	if err := s.raiseFence(); err != nil {
		return err
	}
	if err := end(ctx, s, kill); err != nil {
		return err
	}
	err := d.Handover().Receive(statedir.Given{Cluster: cluster, From: s.Data}, func(dir string) error {
		if err := reader.Convert(ctx, s.stock(), dir); err != nil {
			return err
		}
		copied, err := reader.Inspect(ctx, dir)
		switch {
		case err != nil:
			return err
		case copied.State != bootstrap.DiskMember:
			return fmt.Errorf("the copy of the old server's data is unusable: %s", copied.Why)
		case copied.ClusterID != cluster:
			return fmt.Errorf("the old server's data belongs to cluster %s, not %s, the cluster that is being adopted", copied.ClusterID, cluster)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot take over the data in %s: %w", s.Data, err)
	}
	return nil
}

// end stops the server that currently runs on s.Data. It ignores s.PID, which may belong to another program after a
// reboot or a long wait.
func end(ctx context.Context, s Server, kill bool) error {
	if s.Unit != "" {
		if err := systemd.Retire(ctx, s.Unit, kill); err != nil {
			return err
		}
	}
	pid, err := s.runsAs()
	if err != nil || pid == 0 {
		return err
	}
	process, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	defer process.Release()
	signals := []os.Signal{syscall.SIGTERM, syscall.SIGKILL}
	if kill {
		signals = signals[1:]
	}
	for _, signal := range signals {
		if err := process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return fmt.Errorf("cannot stop the etcd server (process %d): %w", pid, err)
		}
		for until := time.Now().Add(stopTimeout); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
			// Signal 0 would not do: it also succeeds for a zombie.
			if commandOf(procDir(pid)) == nil {
				return nil
			}
		}
	}
	return fmt.Errorf("the etcd server (process %d) did not stop. Stop it yourself, then run the command again", pid)
}
