package provision

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/sudo"
	"muster/cmd/agent/internal/via"
	"muster/internal/debfile"
	"muster/internal/quote"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/internal/wholefile"
	"muster/profiles"
)

// Fleet is what the running fleet reports. The zero value means that no board has answered.
type Fleet struct {
	Answered   bool
	HasCluster bool
	Version    string          // that most online boards run
	Arch       string          // that most online boards have; "": unknown
	Settings   settings.Values // nil: unknown

	boards      []control.BoardSeen
	board       string          // that reported the settings
	rollout     rollout.Kind    // that has neither finished nor been rolled back; "": none
	secret      profiles.Secret // that new boards need during a rotation; zero: that of the profile
	otherSecret error           // only boards with this cluster's name and another secret have answered
}

// NeedProfile fails unless the command has found a profile on this computer.
func NeedProfile(a *cli.App) error {
	if a.Laptop.Fleet != nil {
		return nil
	}
	if path := cmp.Or(profilefile.NamedByEnvironment(a), profilefile.Saved(a)); wholefile.Exists(path) {
		return exit.Usage("add --profile "+quote.Shell(path), "this computer is a board, so it does not use your "+
			"default profile")
	}
	if sudo.Caller(a) != nil {
		return exit.Usage("run the command without sudo if you can. Otherwise add --profile FILE, which is usually "+
			"~/.config/muster/profile.yaml", "your profile is not found under sudo")
	}
	return exit.Usage(`for a new fleet, run "agent init" first. For an existing fleet, add --profile FILE`,
		"this computer has no profile")
}

// AskFleet asks the fleet over the network. It is not an error if no board answers, because there may be none yet.
func AskFleet(ctx context.Context, a *cli.App) (Fleet, error) {
	if err := NeedProfile(a); err != nil {
		return Fleet{}, err
	}
	status, err := a.Client().Status(ctx)
	switch {
	case errors.Is(err, remote.ErrSecret):
		return Fleet{otherSecret: err}, nil
	case errors.As(err, new(*remote.NotFoundError)):
		return Fleet{}, nil
	case errors.Is(err, via.ErrConnect) && a.Laptop.Fleet.Via() == a.Laptop.Fleet.RememberedVia():
		// This host has worked before, so its name is right. It may be the very board that needs a new SD card.
		a.Note("warning: " + err.Error())
		return Fleet{}, nil
	case err != nil:
		return Fleet{}, err
	}
	fleet := FleetOf(status, nil)
	if reports, err := a.Client().Ask(ctx, control.GetReports); err == nil { // otherwise the architecture stays unknown
		fleet.Arch = commonArch(reports)
	}
	if !fleet.HasCluster {
		return fleet, nil
	}
	SawCluster(a)
	board, _, err := profilefile.BoardProfile(ctx, a)
	if err != nil {
		return Fleet{}, err
	}
	p, err := profilefile.WithSecretInUse(ctx, a, a.Laptop.Profile)
	if err != nil {
		return Fleet{}, err
	}
	fleet.Settings = board.Settings()
	fleet.secret = p.Secret
	return fleet, nil
}

// FleetOf describes a fleet by the status and the effective profile of one of its boards. board may be nil.
func FleetOf(s control.Status, board *profiles.Profile) Fleet {
	fleet := Fleet{Answered: true, HasCluster: s.Cluster.Founded, board: s.Board.Name, boards: s.Boards}
	if r := s.Rollout; r != nil && r.Kind != nil && (r.State == rollout.Running || r.State == rollout.Halted) {
		fleet.rollout = *r.Kind
	}
	versions := map[string]int{}
	for _, b := range s.Boards {
		if b.ClusterID != nil && *b.ClusterID != "" {
			fleet.HasCluster = true
		}
		if b.Alive && !b.Left && b.Version != nil {
			versions[*b.Version]++
		}
	}
	fleet.Version = cmp.Or(mostCommon(versions, compareVersions), s.Board.Version)
	// Until the cluster exists, the owner may still be correcting the profile on this computer.
	if board != nil && fleet.HasCluster {
		fleet.Settings = board.Settings()
	}
	return fleet
}

// SawCluster records that the fleet has a cluster, so that new boards only join from now on.
func SawCluster(a *cli.App) { profilefile.SawCluster(a) }

func commonArch(reports control.Reports) string {
	arches := map[string]int{}
	for _, r := range reports.Boards {
		if r.Following != nil {
			arches[r.Following.Arch]++
		}
	}
	return mostCommon(arches, cmp.Compare)
}

// mostCommon returns the value with the highest count, and of several the greatest. It returns "" if there is none.
func mostCommon(counts map[string]int, compare func(a, b string) int) string {
	if len(counts) == 0 {
		return ""
	}
	return slices.MaxFunc(slices.Collect(maps.Keys(counts)), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[a], counts[b]), compare(a, b))
	})
}

// compareVersions orders versions as dpkg does. A build without a valid version is ordered by its text.
func compareVersions(a, b string) int {
	if order, err := debfile.Compare(a, b); err == nil {
		return order
	}
	return cmp.Compare(a, b)
}
