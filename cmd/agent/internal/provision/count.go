package provision

import (
	"fmt"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/problem"
	"muster/internal/quote"
)

// CheckAnotherCard refuses the first card with which the boards could form two quorums, and so two clusters. The
// boards notice that too, but only if they all reach each other.
func (p *Plan) CheckAnotherCard() error {
	profile := p.app.Laptop.ProfileFlag.Text
	cards := profilefile.PreparedCards(profile, p.Profile)
	if !p.MayBootstrap || cards+1 < 2*p.Profile.Quorum() {
		return nil
	}
	return exit.Refuse(fmt.Sprintf("this computer has already prepared %s that may create the cluster, and the "+
		"profile expects %s. With one more, they could create two clusters", output.Count(cards, "card"),
		output.Count(p.Profile.Boards, "board")),
		problem.CardIsOneTooMany.Remedy(quote.Text(profilefile.NewFleetPath(profile))))
}

// CountCard records one more card, if it may create the cluster.
func (p *Plan) CountCard() error {
	profile := p.app.Laptop.ProfileFlag.Text
	if !p.MayBootstrap || !isFile(profile) {
		return nil
	}
	defer sudo.ForCaller(p.app, profilefile.NewFleetPath(profile))()
	return profilefile.CountCard(profile, p.Profile)
}
