package demo

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"reflect"
	"regexp"
	"strings"
	"time"

	"muster/agent/control"
	"muster/internal/rollout"
	"muster/profiles"
)

// gate is the shortest health gate that a profile accepts, so that the tour takes seconds.
var gate = profiles.Rollout{HealthyFor: time.Second, Timeout: 10 * time.Second}

// tourRollouts demonstrates a change of settings that all boards take, and one that the first board takes back.
func (f *fleet) tourRollouts(ctx context.Context, w *workspace) error {
	if !reflect.DeepEqual(w.profile.Rollout, gate) {
		f.say("Skipping the rollouts: the profile in the --keep directory does not have the demo's short health " +
			"check. To see them, run the demo without --keep.")
		return nil
	}
	from, p := f.boards[0], *w.profile
	reports, err := from.client.Ask(ctx, control.GetReports)
	if err != nil {
		return err
	}
	if p.Etcd.MaxTxnOps = 256; len(reports.Boards) > 0 && reports.Boards[0].Settings["etcd.max_txn_ops"] == "256" {
		p.Etcd.MaxTxnOps = 512 // an earlier demo in this folder has set it
	}
	f.say(`Setting etcd.max_txn_ops to %d with "agent profile apply".`, p.Etcd.MaxTxnOps)
	begun := f.now()
	if err := f.apply(ctx, from, &p); err != nil {
		return err
	}
	f.say("All boards applied it, one at a time, and are healthy (%.1fs).", f.now().Sub(begun).Seconds())

	port, free, err := occupy(w.addresses)
	if err != nil {
		return err
	}
	defer free()
	p.Page = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
	f.say("Trying a bad setting: a dashboard port that is already in use.")
	failure := f.apply(ctx, from, &p)
	if failure == nil {
		return errors.New("the deliberately bad setting was not rolled back, although it should have failed the health check")
	}
	s, err := from.client.Status(ctx)
	if err != nil || s.Rollout == nil || s.Rollout.State != rollout.Stopped {
		return failure
	}
	f.detail(s.Rollout.Text)
	f.say("The first board failed its health check and rolled back automatically.")
	if out, err := from.command(ctx, "rollout", "resume", "--yes").CombinedOutput(); err != nil {
		return fmt.Errorf("cannot clear the failed rollout: %w: %s", err, lastLine(string(out)))
	}
	f.say(`No other board tried it. The demo ran "agent rollout resume" to clear the failure.`)
	return nil
}

// progressLine is a line of a command's progress, after its own time stamp.
var progressLine = regexp.MustCompile(`^ *\d+\.\ds  (.*)`)

// apply runs "agent profile apply" on a board, as an owner would, and passes its progress on.
func (f *fleet) apply(ctx context.Context, b *board, p *profiles.Profile) error {
	limit := tourTimeout * time.Duration(len(f.boards)+1)
	cmd := b.command(ctx, "profile", "apply", "-", "--yes", "--timeout", limit.String())
	var stderr strings.Builder
	cmd.Stdin, cmd.Stderr = bytes.NewReader(p.YAML(true)), &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if m := progressLine.FindStringSubmatch(lines.Text()); m != nil {
			f.detail(m[1])
		}
	}
	if err := cmd.Wait(); err != nil {
		cause, _, _ := strings.Cut(stderr.String(), "\n")
		return fmt.Errorf("cannot apply the settings on %s: %w: %s", b.name, err, cause)
	}
	return nil
}

// command prepares a command of the agent on this board.
func (b *board) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, b.argv[0], append(b.folderFlags(), args...)...)
	cmd.Env = b.environ
	return cmd
}

// occupy listens on one free port at all addresses, because each board shows its page at its own address.
func occupy(addresses []netip.Addr) (port uint16, free func(), err error) {
	var all []net.Listener
	free = func() {
		for _, l := range all {
			_ = l.Close()
		}
	}
	for _, ip := range addresses {
		l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, port)))
		if err != nil {
			free()
			return 0, nil, fmt.Errorf("cannot occupy a port to demonstrate a bad setting: %w", err)
		}
		all, port = append(all, l), l.Addr().(*net.TCPAddr).AddrPort().Port()
	}
	return port, free, nil
}
