package provision

import (
	"fmt"
	"strings"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/profiles"
)

// Options are the flags --bootstrap and --package.
type Options struct {
	Bootstrap bool
	Packages  []string
}

// Plan is what new boards get. Making it changes nothing.
type Plan struct {
	Profile      *profiles.Profile
	MayBootstrap bool     // the boards may create a cluster
	Notes        []string // sentences to show before asking for confirmation

	app      *cli.App
	fleet    Fleet
	isNew    bool
	packages sources
}

// NewPlan combines this computer's profile and packages with what the fleet has reported.
func NewPlan(a *cli.App, o Options, fleet Fleet) (*Plan, error) {
	if err := NeedProfile(a); err != nil {
		return nil, err
	}
	own := a.Laptop.Profile
	packages, err := findSources(a, own.Cluster, o.Packages)
	if err != nil {
		return nil, err
	}
	plan, err := decide(own, profilefile.IsNewFleet(a.Laptop.ProfileFlag.Text, own), o.Bootstrap, fleet)
	if err != nil {
		return nil, err
	}
	plan.app = a
	plan.packages = packages
	if named := packages.named; len(named) > 0 && fleet.Answered && named[0].Version != fleet.Version {
		plan.Notes = append(plan.Notes, fmt.Sprintf("The package is version %s, but the fleet runs version %s.",
			named[0].Version, fleet.Version))
	}
	return plan, nil
}

// decide makes the profile for new boards. isNew says that "agent init" made the profile on this computer, and that no
// cluster had been seen before this command.
func decide(own *profiles.Profile, isNew, bootstrap bool, fleet Fleet) (*Plan, error) {
	mayBootstrap, why := bootstrapRule(own, isNew, bootstrap, fleet)
	// The profile may predate a rotation. A board with its secret could then never join, only create a second cluster.
	if fleet.otherSecret != nil && !(isNew && mayBootstrap) {
		return nil, fleet.otherSecret
	}
	// What is in a board's file outlives a rollback, so the file must not get a value that is still on trial.
	if fleet.rollout == rollout.Settings {
		return nil, exit.Refuse("the fleet's settings are being changed, and a new board would keep the new values even "+
			"if the change is rolled back", problem.AddAfterRollout.Remedy())
	}
	plan := &Plan{MayBootstrap: mayBootstrap, Notes: []string{why}, fleet: fleet, isNew: isNew}
	if fleet.otherSecret != nil {
		plan.Notes = append(plan.Notes, fmt.Sprintf("Warning: a running fleet already has the cluster name %s, with "+
			"another secret. The new boards will not join it, but create a cluster of their own.", own.Cluster))
	}
	if fleet.rollout == rollout.Package {
		plan.Notes = append(plan.Notes, "An upgrade has not finished, so new boards get the version that most boards "+
			"run now.")
	}
	for _, text := range profilefile.NotTaken(own, fleet.Settings, fleet.board) {
		plan.Notes = append(plan.Notes, "Warning: "+text+".")
	}
	p, err := own.WithFleetSettings(fleet.Settings)
	if err != nil {
		return nil, exit.Fail("the fleet's settings conflict with your profile: "+err.Error(),
			problem.Hint(`compare your profile with the output of "agent profile show"`))
	}
	if keys := p.Settings().Differing(own.Settings()); len(keys) > 0 {
		plan.Notes = append(plan.Notes, "These settings come from the running fleet, and differ from your profile: "+
			strings.Join(keys, ", ")+".")
	}
	if !fleet.Answered && !mayBootstrap {
		plan.Notes = append(plan.Notes, "No board of the fleet responds, so its current settings and version could not "+
			"be checked. If the fleet runs another version than the one shown here, name its package with --package.")
	}
	if fleet.secret != (profiles.Secret{}) {
		p = p.With(fleet.secret)
	}
	plan.Profile = p.JoinOnly()
	if mayBootstrap {
		plan.Profile = p.ForBackup()
	}
	return plan, nil
}

// bootstrapRule says whether new boards may create a cluster, and why.
func bootstrapRule(own *profiles.Profile, isNew, bootstrap bool, fleet Fleet) (may bool, why string) {
	const onlyJoin = "New boards will only join the existing cluster, and never create one"
	const withoutCluster = `If the fleet has lost all its SD cards, switch the new boards on and run ` +
		`"agent recover --from FOLDER". Add --bootstrap only to start with an empty cluster, without your data.`
	switch {
	case bootstrap && fleet.HasCluster:
		// Such boards would create a second, empty cluster if they started while the fleet is off.
		return false, onlyJoin + ". The fleet already has a cluster, so --bootstrap is ignored."
	case bootstrap:
		return true, "Because of --bootstrap, new boards may create an empty cluster if they do not find one."
	case fleet.HasCluster:
		return false, onlyJoin + "."
	case own.Founding == profiles.FoundingNever:
		return false, onlyJoin + `, because the profile has "founding: never". ` + withoutCluster
	case !isNew:
		return false, onlyJoin + ", because this computer cannot rule out that the fleet already has one. " +
			withoutCluster
	}
	return true, "This fleet is new, so its first boards will create the cluster."
}

// ExpectsCluster reports whether the fleet is known to have a cluster, or new boards may create one.
func (p *Plan) ExpectsCluster() bool { return p.MayBootstrap || p.fleet.HasCluster }

// ProfileText is the file for a new board. It contains the secret, even if this computer keeps that in another file.
func (p *Plan) ProfileText() []byte { return p.Profile.Portable() }
