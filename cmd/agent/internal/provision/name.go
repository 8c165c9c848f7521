package provision

import (
	"fmt"
	"slices"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/problem"
)

// CardName is the host name that a card is to get, and the one that it had. Either may be "".
type CardName struct{ Wanted, Before string }

// isFixed reports whether a name is wanted that is the same on any board.
func (n CardName) isFixed() bool { return n.Wanted != "" && !strings.Contains(n.Wanted, "{id}") }

// CheckName refuses a host name that another board or card has. It returns a warning if that cannot be known.
func (p *Plan) CheckName(name CardName, fleet Fleet) (warning string, err error) {
	cards, isNew := profilefile.CardNames(p.app.Laptop.ProfileFlag.Text, p.app.Laptop.Profile)
	return fleet.checkName(name, cards, isNew)
}

// checkName takes the names of the earlier cards, which are known only while the fleet is new.
func (f Fleet) checkName(name CardName, cards []string, isNew bool) (warning string, err error) {
	if !name.isFixed() {
		return "", nil
	}
	isOwn, remedy := name.Wanted == name.Before, problem.CardNameTaken.Remedy(name.Wanted)
	for _, b := range f.boards {
		switch {
		case !strings.EqualFold(b.Name, name.Wanted):
		case b.Alive:
			return "", exit.Refuse("the fleet already has a board with the name "+name.Wanted, remedy)
		case !b.Left && !isOwn: // a board is off while its own card is in this computer
			return "", exit.Refuse("the fleet already has a board with the name "+name.Wanted+", which is offline",
				remedy.Then(problem.CardNameOffline.Remedy(name.Wanted)))
		}
	}
	if slices.Contains(cards, name.Wanted) && !isOwn {
		return "", exit.Refuse("this computer has already prepared a card with the name "+name.Wanted, remedy)
	}
	if f.Answered || isNew {
		return "", nil
	}
	return fmt.Sprintf("No board responds, so make sure yourself that no other board or card has the name %s.", name.Wanted), nil
}

// RememberName records the name of a card for a new fleet, because no board can report it yet.
func (p *Plan) RememberName(name CardName) error {
	profile, own := p.app.Laptop.ProfileFlag.Text, p.app.Laptop.Profile
	cards, isNew := profilefile.CardNames(profile, own)
	if !isNew || name.Wanted == "" {
		return nil
	}
	defer sudo.ForCaller(p.app, profilefile.NewFleetPath(profile))()
	cards = slices.DeleteFunc(cards, func(card string) bool { return card == name.Before })
	return profilefile.KeepCardNames(profile, own, append(cards, name.Wanted))
}
