package api

import (
	"context"
	"slices"

	"muster/agent/control"
	"muster/internal/settings"
)

// public is the daemon as every user of the board may see it.
type public struct{ daemon }

func (p public) Reports(ctx context.Context) (control.Reports, error) {
	return withShownSettings(p.daemon.Reports(ctx))
}

func (p public) Probe(ctx context.Context) (control.Reports, error) {
	return withShownSettings(p.daemon.Probe(ctx))
}

func withShownSettings(r control.Reports, err error) (control.Reports, error) {
	r.Boards = slices.Clone(r.Boards)
	for i, b := range r.Boards {
		r.Boards[i].Settings = settings.Values(b.Settings).Shown()
	}
	return r, err
}
