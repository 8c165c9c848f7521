package start

import (
	"context"
	"fmt"
	"slices"

	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/ports"
	"muster/cmd/agent/internal/profilefile"
	"muster/profiles"
)

// checkPorts refuses a profile that would make the service compete with another program for a port.
func (g *Group) checkPorts(ctx context.Context, p *profiles.Profile) error {
	listeners, err := g.Service.Listeners(ctx)
	if err != nil {
		return fmt.Errorf("cannot check whether the profile's ports are free: %w", err)
	}
	refusal := ports.Check(p.Ports(), listeners)
	if refusal == nil || !g.mayServeCluster(ctx) {
		return refusal
	}
	// A member must be able to take a new secret or setting, even if another program has the port of its dashboard.
	running, err := profilefile.InEffect(g.App)
	if err != nil {
		return refusal
	}
	isOld := func(port profiles.Port) bool { return slices.Contains(running.Ports(), port) }
	return ports.Check(slices.DeleteFunc(p.Ports(), isOld), listeners)
}

// mayServeCluster reports whether an agent runs here, and is not known to be outside a cluster.
func (g *Group) mayServeCluster(ctx context.Context) bool {
	s, err := g.Client().Status(ctx)
	return statusUnanswered(err) || err == nil && s.Cluster.Founded && !output.HasLeft(s)
}
