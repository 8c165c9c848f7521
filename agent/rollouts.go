package agent

import (
	"context"

	"muster/agent/internal/rollouts"
	"muster/bootstrap"
)

// stepRollout advances the fleet's rollout by one step. It runs after the loop's decision, and is independent of it.
func (a *Agent) stepRollout(ctx context.Context) {
	var fleet rollouts.Fleet
	if f := a.fleet; f != nil {
		fleet = rollouts.Fleet{File: f.file, Profile: f.profile, Monitor: f.monitor, Gossips: f.peers.gossip != nil}
	}
	if a.rollouts.Pass(ctx, a.board.state, fleet) {
		a.restart.over = true
	}
	if a.fleet != nil {
		a.fleet.rolloutMetadata = a.rollouts.EncodedMetadata()
		a.fleet.settings.Revision, a.fleet.settings.Keys, a.fleet.settings.Values = a.rollouts.Finished()
	}
	if a.rollout = a.rollouts.View(); a.rollout.Progress.RollsSettings() {
		// The profiles differ on purpose, so the time until their warning does not run.
		a.board.state.ProfilesDiffer = a.board.state.Now
	}
}

// restartRequest returns the pending restart. The owner's and the system's come before a rollout's.
func (a *Agent) restartRequest() bootstrap.RestartRequest {
	if !a.restart.request.Since.IsZero() {
		return a.restart.request
	}
	return a.rollout.Restart
}
