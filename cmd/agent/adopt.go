package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/adopting"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

type adoptOptions struct {
	join    joinOptions
	data    string
	check   bool
	yes     bool
	noStart bool
}

func (a *app) adoptVerb() *cobra.Command {
	var o adoptOptions
	cmd := &cobra.Command{
		Use:   "adopt --profile FILE",
		Short: "Take over the etcd member that runs on this board and was set up by hand",
		Long: `Takes over a running etcd cluster that was set up by hand, without moving any data over the network.
Keys, revisions, leases, users and all IDs stay as they are. Run it on the board of every member.

From etcd 3.6 on, adopt one board after the other; the cluster keeps working. Members with 3.4 or 3.5 must all
change at the same time: start this command on every board, and it waits until all are ready. Writes then pause
for about a second.

It ends the etcd server on this board, keeps its service from starting again, moves the data directory to
/var/lib/muster and starts the agent. The members must speak http, so the profile needs "tls: false" at first.`,
		Example: `  agent adopt --profile lab.yaml --check      can this cluster be adopted?
  agent adopt --profile lab.yaml              on every board
  agent adopt --profile lab.yaml --data-dir /home/pi/data.etcd      a member that is stopped`,
		GroupID: groupFleet,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.join.check(cmd); err != nil {
				return err
			}
			if !o.check {
				if err := a.canConfirm(o.yes); err != nil {
					return err
				}
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			return a.adopt(ctx, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.join.profile, "profile", "", "the fleet's profile, the same `FILE` on every board")
	f.StringVar(&o.data, "data-dir", "", "the data `DIR` of the member, if it is stopped or if several run here")
	f.BoolVar(&o.check, "check", false, "change nothing, and tell whether it is possible")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask")
	f.DurationVar(&o.join.timeout, "timeout", 5*time.Minute, "how long to wait for the board's place afterwards")
	f.BoolVar(&o.noStart, "no-start", false, "take the data over and start nothing")
	_ = f.MarkHidden("no-start")
	return cmd
}

func (a *app) adopt(ctx context.Context, o adoptOptions) error {
	p, err := loadProfile(o.join.profile)
	if err != nil {
		return err
	}
	if err := a.needRootToJoin("--profile " + o.join.profile); err != nil {
		return err
	}
	s, err := chosenServer(o.data)
	if err != nil {
		return err
	}
	reader, err := a.databaseReader()
	if err != nil {
		return err
	}
	f, err := adoptable(ctx, s, p, reader)
	if err != nil {
		return err
	}
	fmt.Fprint(a.stdout, adoptionText(s, f))
	if o.check {
		fmt.Fprintln(a.stdout, "it can be adopted: the same command without --check does it")
		return nil
	}
	if err := a.confirm(ctx, o.yes, "The agent takes over the member on this board."); err != nil {
		return err
	}
	stopped, err := a.stopIdle(ctx)
	if err != nil {
		return err
	}
	if err := a.takeOver(ctx, o.join.profile, s, f, reader); err != nil {
		// Idle, as it was. With a profile it could found another cluster beside the old server.
		_, placed := os.Lstat(placing.ProfilePath(a.global.configDir))
		if stopped && errors.Is(placed, fs.ErrNotExist) {
			err = errors.Join(err, a.service.enableStart(context.WithoutCancel(ctx), false))
		}
		return err
	}
	if o.noStart {
		return nil
	}
	// The old server has ended: an order to stop comes too late.
	return a.join(context.WithoutCancel(ctx), o.join)
}

// chosenServer is the server that the owner means.
func chosenServer(data string) (adopting.Server, error) {
	running, err := adopting.Running("/proc")
	if err != nil {
		return adopting.Server{}, err
	}
	if data != "" {
		if data, err = filepath.Abs(data); err != nil {
			return adopting.Server{}, err
		}
		for _, s := range running {
			if s.Data == data {
				return s, nil
			}
		}
		return adopting.Server{Data: data}, nil
	}
	var dirs []string
	for _, s := range running {
		dirs = append(dirs, s.Data)
	}
	switch len(running) {
	case 0:
		return adopting.Server{}, &failure{code: exitFailed, err: errors.New("no etcd server runs on this board"),
			hint: "start it, or name its data directory with --data-dir; a board without a member joins with " +
				"\"agent join\""}
	case 1:
		return running[0], nil
	}
	return adopting.Server{}, usage("choose one with --data-dir", "%d etcd servers run here, with data in %s",
		len(running), strings.Join(dirs, " and "))
}

// adoptable asks a running cluster, or looks at the data of a stopped member, and fails with the reason if the agent
// cannot go on with it.
func adoptable(ctx context.Context, s adopting.Server, p *profiles.Profile, reader etcd.Apart) (adopting.Facts, error) {
	refused := func(why, hint string) error { return &failure{code: exitRefused, err: errors.New(why), hint: hint} }
	if s.PID == 0 {
		d, err := reader.Inspect(ctx, s.Data)
		if err == nil && d.State != bootstrap.DiskMember {
			err = refused(fmt.Sprintf("%s does not hold the data of an etcd member %s", s.Data, d.Why),
				"name its data directory with --data-dir")
		}
		return adopting.Facts{Own: d.MemberID, Cluster: d.ClusterID, Members: d.Members}, err
	}
	if strings.HasPrefix(s.ClientURL, "https:") {
		return adopting.Facts{}, refused("the etcd server on this board speaks https with a certificate of its own, "+
			"which this fleet's boards do not have",
			"take a snapshot with etcdctl, found a new cluster with `agent join`, and load the snapshot with `agent "+
				"restore FILE`")
	}
	f, err := adopting.Ask(ctx, s)
	if err != nil {
		return f, err
	}
	if why, hint := adopting.Refusal(f, p); why != "" {
		return f, refused(why, hint)
	}
	return f, nil
}

func adoptionText(s adopting.Server, f adopting.Facts) string {
	var b strings.Builder
	fmt.Fprintf(&b, "cluster %s, data in %s\n", f.Cluster, s.Data)
	for _, m := range f.Members {
		here := ""
		if m.ID == f.Own {
			here = ", on this board"
		}
		version := "not asked"
		if said, ok := f.Said[m.ID]; ok {
			version = "etcd " + said.Version
		}
		fmt.Fprintf(&b, "  member %s at %s, %s%s\n", orDash(m.Name), strings.Join(m.PeerURLs, ", "), version, here)
	}
	if s.PID != 0 && adopting.Together(f) {
		fmt.Fprintln(&b, "members with etcd before 3.6 are adopted all at the same time: run this command on each of "+
			"their boards")
	}
	return b.String()
}

// stopIdle stops the service that the package has started. It would found another cluster as soon as it had a profile.
func (a *app) stopIdle(ctx context.Context) (stopped bool, err error) {
	service, err := a.service.serves(ctx, control.SocketPath(a.global.runDir))
	if err != nil || !service {
		return false, nil // nothing answers, or an agent that is not a service: the lock tells
	}
	s, err := a.client().Status(ctx)
	if err != nil {
		return false, err
	}
	if s.Cluster.Founded {
		return false, &failure{code: exitRefused,
			err:  fmt.Errorf("this board belongs to fleet %s, which has a cluster already", s.Fleet.Cluster),
			hint: `"agent status" shows it`}
	}
	return true, a.service.stop(ctx)
}

// placeForNow puts the profile in place, and can take it away again if there was none before: at the next boot an agent
// would found another cluster with it, beside the old server.
func (a *app) placeForNow(profile string) (undo func() error, err error) {
	path := placing.ProfilePath(a.global.configDir)
	_, there := os.Lstat(path)
	if _, err := a.place(a.global.configDir, a.global.stateDir, profile); err != nil {
		return nil, err
	}
	return func() error {
		if !errors.Is(there, fs.ErrNotExist) {
			return nil
		}
		return os.Remove(path)
	}, nil
}

// takeOver ends the server when its cluster can do without it, and brings the data here.
func (a *app) takeOver(ctx context.Context, profile string, s adopting.Server, f adopting.Facts,
	reader etcd.Apart) (err error) {
	d, err := statedir.Open(a.global.stateDir)
	if errors.Is(err, statedir.ErrInUse) {
		return &failure{code: exitFailed, err: errors.New("an agent runs on this board already"),
			hint: `stop it with "agent service stop", then run the same command again`}
	}
	if err != nil {
		return err
	}
	defer d.Close()
	if own, err := d.HoldsData(); err != nil || own {
		return errors.Join(&failure{code: exitRefused, err: errors.New("the agent on this board has data of a " +
			"member already"),
			hint: `"agent status" shows which cluster it is of`}, err)
	}
	undo, err := a.placeForNow(profile)
	if err != nil {
		return err
	}
	defer func() {
		// Data that waits in the state directory is taken by the next agent, which needs the profile for that.
		if _, waits, _ := d.Handover().Given(); err != nil && !waits {
			err = errors.Join(err, undo())
		}
	}()
	say := a.progressLines()
	together := s.PID != 0 && adopting.Together(f)
	switch {
	case s.PID == 0:
	case together:
		err = adopting.Meet(ctx, s, f, func(missing []string) {
			say("waiting for the same command on the boards of " + strings.Join(missing, ", "))
		})
	default:
		err = adopting.AwaitTurn(ctx, s, f, func() { say("waiting until another board is done") })
	}
	if err != nil {
		return err
	}
	say("ending the etcd server and taking its data over")
	leads := f.Said[f.Own].Leader == f.Own
	if err := adopting.TakeOver(context.WithoutCancel(ctx), d, s, f.Cluster, together && leads, reader); err != nil {
		hint := "the data is still in " + s.Data + "; to go on by hand, start the server again: " + orDash(s.Command)
		if _, waits, _ := d.Handover().Given(); waits {
			hint = `do not start the old server: its data was taken over; "agent join --profile FILE" goes on with it`
		}
		return &failure{code: exitFailed, err: err, hint: hint}
	}
	return nil
}
