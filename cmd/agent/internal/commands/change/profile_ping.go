package change

import (
	"context"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/problem"
	"muster/internal/settings"
	"muster/profiles"
)

const (
	// pingWait is how long a board may take to hear of a ping: a little more than the time between two.
	pingWait = 70 * time.Second
	// pingsSettle is how long the last restart of a rollout can itself be the reason that there are no pings.
	pingsSettle = 20 * time.Second
)

// withWholePing replaces the masked URL that "profile show" prints with the fleet's, so that its output can be edited
// and applied.
func (g *Group) withWholePing(ctx context.Context, p *profiles.Profile) (*profiles.Profile, error) {
	if !settings.IsMaskedURL(p.AlertPing) {
		return p, nil
	}
	fleet, _, err := profilefile.BoardProfile(ctx, g.App)
	if err != nil {
		return nil, err
	}
	if settings.MaskedURL(fleet.AlertPing) != p.AlertPing {
		return nil, errMaskedPing()
	}
	whole := *p
	whole.AlertPing = fleet.AlertPing
	return &whole, nil
}

func errMaskedPing() error {
	return exit.Usage(problem.Hint(`give the whole URL, as your monitoring service shows it. "agent profile show --full `+
		`--out FILE" saves the one that the fleet uses now`), "%s is only the masked form of a URL", settings.PingKey)
}

// reportPing says how the first ping to a new URL went, because the rollout's health check cannot know. The setting has
// been applied by now, so nothing here is an error.
func (g *Group) reportPing(ctx context.Context) {
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, pingWait)
	defer cancel()
	_ = g.Println("Waiting for a ping to the monitoring service")
	begun := time.Now()
	var alert *control.Alert
	for range poll.Every(ctx, time.Second) {
		if s, err := g.Client().Status(ctx); err == nil && s.Alert != nil {
			alert = s.Alert
		}
		if pingIsDecided(alert, time.Since(begun)) {
			break
		}
	}
	switch status := g.Reader().Quoted("agent status"); {
	case !pingIsDecided(alert, pingWait):
		g.Note("warning: there has been no ping yet. Its result will be in " + status)
	case alert.Stopped != "" || alert.Error != "":
		g.Note("warning: " + output.AlertText(alert) + ". Muster keeps trying, and shows the result in " + status)
	default:
		_ = g.Println("The monitoring service has accepted a ping.")
	}
}

func pingIsDecided(a *control.Alert, waited time.Duration) bool {
	switch {
	case a == nil:
		return false
	case a.Stopped != "":
		return waited >= pingsSettle
	}
	return a.Error != "" || a.Age != nil
}
