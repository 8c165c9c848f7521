package sshinstall

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/provision"
	"muster/internal/problem"
	"muster/internal/wording"
)

const (
	// statusEvery is longer than for join, because each question starts a process on every host.
	statusEvery = time.Second
	// statusLimit is how long a host that hangs can delay the end of the wait.
	statusLimit = time.Minute
	// discoveryTime is several rounds of a new board's search for its fleet, by seeds and by mDNS.
	discoveryTime = 15 * time.Second
)

// errNoCluster says that the hosts wait for a cluster that no board has, and that none may create.
var errNoCluster = errors.New("the hosts have not found a cluster")

// awaitRoles asks the hosts over ssh, because this computer may not reach their ports. If a cluster is
// expected, a host that does not find it has a fault. Otherwise the result may be errNoCluster.
func (in *installer) awaitRoles(ctx context.Context, expected bool) error {
	deadline, hopeful := time.Now().Add(in.Timeout), time.Now()
	asking, cancel := context.WithDeadline(ctx, deadline.Add(statusLimit))
	defer cancel()
	for range poll.Every(ctx, statusEvery) {
		err := in.each(ctx, func(h *host) error { return in.askStatus(asking, h) })
		var statuses []*control.Status
		for _, h := range in.hosts {
			statuses = append(statuses, h.facts.status)
		}
		if slices.ContainsFunc(statuses, func(s *control.Status) bool { return s != nil && s.Cluster.Founded }) {
			provision.SawCluster(in.App)
		}
		if expected || !noClusterCanAppear(statuses) {
			hopeful = time.Now()
		}
		late := firstWithoutRole(statuses)
		switch {
		case err != nil:
			return err
		case late < 0:
			return in.Println(fmt.Sprintf("%s in cluster %s, which has quorum.",
				summary(len(in.hosts)), in.Laptop.Profile.Cluster))
		case time.Since(hopeful) >= discoveryTime:
			return errNoCluster
		case time.Now().After(deadline):
			return in.timedOut(in.hosts[late])
		}
	}
	return ctx.Err()
}

// noClusterCanAppear reports whether the hosts, and all boards that they have met, can only join a cluster and have none.
func noClusterCanAppear(statuses []*control.Status) bool {
	onlyJoins := func(state string) bool { return state == string(bootstrap.FoundNever) }
	for _, s := range statuses {
		if s == nil || !onlyJoins(s.Board.State) || provision.FleetOf(*s, nil).HasCluster {
			return false
		}
		if slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool {
			return b.Alive && !b.Left && (b.State == nil || !onlyJoins(*b.State))
		}) {
			return false
		}
	}
	return true
}

// explainRebuild is the end of an installation that has done all it can. A fleet that is switched off looks the same.
func (in *installer) explainRebuild() error {
	lines := []string{"Muster is installed, but no board of cluster " + in.Laptop.Profile.Cluster + " has its data. The " +
		"hosts keep looking, and do not create an empty cluster."}
	if in.Application != "" {
		lines = append(lines, "The setup of "+in.Application+" continues once there is a cluster.")
	}
	rebuild := problem.Hint(`run "agent recover --from FOLDER" with the folder of your backups`)
	return in.Println(strings.Join(append(lines,
		"If the fleet has lost all its SD cards, "+in.Reader().Remedy(rebuild)+".",
		"If its other boards are only switched off or on another network, connect them instead. The hosts then join by "+
			"themselves."), "\n"))
}

func summary(hosts int) string {
	switch hosts {
	case 1:
		return "The board has its role"
	case 2:
		return "Both boards have their roles"
	}
	return fmt.Sprintf("All %d boards have their roles", hosts)
}

func (in *installer) askStatus(ctx context.Context, h *host) error {
	said, err := h.shell.run(ctx, "status")
	switch {
	case err == nil:
		h.facts.status = parseStatus(said)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return exit.New(exit.Timeout, err, againHint)
	default:
		return fmt.Errorf("lost the connection while waiting for the cluster: %w", err)
	}
	switch s := h.facts.status; {
	case s == nil, s.Board.State == string(bootstrap.NoProfile) && !s.Board.Holding:
	case output.Placed(*s):
		in.say(h, h.name+" is a "+s.Board.Role)
	default:
		in.say(h, h.name+": "+output.BoardProgress(*s))
	}
	return nil
}

// firstWithoutRole returns the index of a host that has no role in a cluster with a quorum, or -1. A host that is
// blocked comes first, because it is probably what the others wait for.
func firstWithoutRole(statuses []*control.Status) int {
	waits := func(s *control.Status) bool { return s == nil || !output.Placed(*s) }
	if i := slices.IndexFunc(statuses, func(s *control.Status) bool {
		return s == nil || waits(s) && s.Board.Holding
	}); i >= 0 {
		return i
	}
	return slices.IndexFunc(statuses, waits)
}

// timedOut says what a host waits for, and what would help.
func (in *installer) timedOut(h *host) error {
	s := h.facts.status
	if s == nil {
		return onHost(h, exit.New(exit.Timeout,
			fmt.Errorf("timed out after %v: the agent is not responding", in.Timeout),
			`check its log on the host with "journalctl -u muster"`))
	}
	reader := in.Reader().Hearing(s.Board.Name)
	reader.Boards = nil
	for _, b := range s.Boards {
		board := wording.Board{ID: b.ID, Name: b.Name}
		if b.Address != nil {
			board.Address = *b.Address
		}
		reader.Boards = append(reader.Boards, board)
	}
	hint := problem.Note(reader.List(output.NextHint(*s), 0)).
		Then(problem.Note("the service keeps running. Run the same command again to wait longer"))
	why := fmt.Errorf("timed out after %v: %s", in.Timeout, output.WaitText(*s))
	return onHost(h, exit.New(exit.Timeout, why, hint))
}
