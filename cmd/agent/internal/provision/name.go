package provision

import (
	"fmt"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// CheckName refuses a host name that an online board has, and returns a warning if another board may have it. An
// offline board is no obstacle, because its own card may be the one that is being prepared.
func (f Fleet) CheckName(name string) (warning string, err error) {
	if name == "" || strings.Contains(name, "{id}") {
		return "", nil
	}
	if !f.Answered {
		return fmt.Sprintf("No board responds, so make sure yourself that no other board or card has the name %s.", name), nil
	}
	for _, b := range f.boards {
		switch {
		case !strings.EqualFold(b.Name, name), b.Left && !b.Alive:
		case b.Alive:
			return "", exit.Refuse(fmt.Sprintf("the fleet already has an online board with the name %s", name),
				problem.CardNameTaken.Remedy())
		default:
			warning = fmt.Sprintf("The fleet already has a board with the name %s, which is offline. Continue only if this "+
				"card is for that board, or replaces it for good.", name)
		}
	}
	return warning, nil
}
