package profilefile

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/cli"
	"muster/internal/settings"
	"muster/profiles"
)

// ForNewBoards returns the profile that new boards may be given, from the result of BoardProfile. A board trusts its own
// file, which only root can write. A laptop cannot tell who has answered, so it starts from its own profile, and warns
// of each value that it did not take from the board.
func ForNewBoards(a *cli.App, board *profiles.Profile) (*profiles.Profile, error) {
	if a.Laptop.Fleet == nil {
		return board, nil
	}
	theirs := board.Settings()
	p, err := a.Laptop.Profile.WithFleetSettings(theirs)
	if err != nil {
		return nil, fmt.Errorf("the settings of %s conflict with your profile: %w. Compare your profile with the "+
			"output of %s", a.Reader().Board(), err, a.Reader().Quoted("agent profile show"))
	}
	for _, text := range NotTaken(p, theirs, a.Reader().Board()) {
		a.Note("warning: " + text)
	}
	return p, nil
}

// NotTaken describes each key that a rollout cannot change, and in which a profile differs from a board's values.
func NotTaken(p *profiles.Profile, theirs settings.Values, board string) (texts []string) {
	ours := p.Settings()
	for _, key := range ours.Only(settings.Fixed, settings.PerBoard).Differing(theirs) {
		if key != "founding" { // boards that were added later always differ in this
			texts = append(texts, notTaken(key, ours[key], theirs[key], board))
		}
	}
	return texts
}

func notTaken(key, ours, theirs, board string) string {
	text := fmt.Sprintf("%s is %s in your profile, but %s on %s. This command uses your value.", key, ours, theirs, board)
	if key == "owner_keys" {
		return text + " Add a key to your profile only if it is in one of your own .pub files, because it gives " +
			"root access. A key that is not yours can mean that somebody has a stolen SD card"
	}
	return text + " If new boards need the other one, edit your profile and run the command again"
}

// WithSecretInUse gives a profile the secret that a new board needs now. It may have changed since the file was
// written.
func WithSecretInUse(ctx context.Context, a *cli.App, p *profiles.Profile) (*profiles.Profile, error) {
	if a.Laptop.Fleet == nil {
		return statedir.InUse(a.Global.StateDir, p)
	}
	s, err := a.Client().StatusForChange(ctx)
	if err != nil || s.Fleet == nil || s.Fleet.Secret.Phase != control.SecretNext {
		return p, err
	}
	if s.Fleet.Secret.Next == p.SecretName() || p.Secret != a.Laptop.Profile.Secret {
		return p, nil
	}
	next, err := a.Client().NextSecret(ctx)
	return p.With(next), err
}
