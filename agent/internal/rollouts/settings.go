package rollouts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

// Profile returns the profile that this agent runs with: the file under the edition in force. If the two no longer fit
// together, the file applies alone.
func (s *Service) Profile(file *profiles.Profile) *profiles.Profile {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keepRollbackSettings(file)
	s.takeJoin()
	p, err := overlaid(file, s.inForce)
	if s.conflict = ""; err != nil {
		p, s.conflict = file, fmt.Sprintf("the profile file conflicts with %s (%v), so this board uses only the file",
			s.inForce.Edition.Change(), err)
	}
	s.settings.update(Fleet{File: file, Profile: p}, s.facts.Record)
	return p
}

// keepRollbackSettings preserves the old settings when the operator has edited the installed profile and then applied
// it. The restart for the change reads that edit for the first time, and it would otherwise survive a rollback.
func (s *Service) keepRollbackSettings(file *profiles.Profile) {
	r := s.facts.Record
	tried := &r.Trial.Overlay
	if r.Trial.Phase != rollout.Checking || r.Trial.Starts > 1 || !r.Journal.Desired().Fresh() {
		return
	}
	was, is, edition := settings.Parse(tried.Base), file.Settings(), settings.Parse(tried.Edition.Text)
	keys := slices.DeleteFunc(was.Differing(is), func(key string) bool { return is[key] != edition[key] })
	if len(keys) == 0 {
		return
	}
	text, base := settings.Pinned(settings.Parse(r.Applied.Edition.Text), settings.Parse(r.Applied.Base), was, is, keys)
	for _, key := range keys {
		was[key] = is[key]
	}
	r.Applied.Edition.Text, r.Applied.Base, tried.Base = text.String(), base.String(), was.String()
	s.store(r)
}

// takeJoin lets the file win where `agent join` has asked for that.
func (s *Service) takeJoin() {
	join, err := statedir.JoinOf(s.config.Dir.Path())
	if err != nil {
		s.config.Log.Warn().Err(err).Msg("cannot read which settings the last `agent join` changed, so the fleet's " +
			"settings may override them. Run `agent join --profile FILE` again")
	}
	if len(join.Keys) == 0 {
		return
	}
	yield := func(e rollout.Edition, base *string) {
		if e.Text != "" && e.Number <= join.Edition {
			*base = settings.Yielded(settings.Parse(*base), join.Keys).String()
		}
	}
	r := s.facts.Record
	for _, o := range []*rollout.Overlay{&s.inForce, &r.Applied, &r.Trial.Overlay} {
		yield(o.Edition, &o.Base)
		yield(o.Before.Edition, &o.Before.Base)
	}
	s.log("joined", "as a result of `agent join`, the profile file overrides the fleet's settings on this board for "+strings.Join(join.Keys, ", "))
	if !s.store(r) {
		s.facts.Record = r // the note stays for the next start
	} else if err := s.config.Dir.ForgetJoin(); err != nil {
		s.config.Log.Warn().Err(err).Msg("cannot mark the last `agent join` as done, so its settings will be applied " +
			"again at the agent's next start. Check this board's disk")
	}
}

// Unready says what this board lacks for a seat. It is asked before the loop decides, and so cannot rest on the last
// pass: the offer of a seat may arrive together with the first news of an edition.
func (s *Service) Unready(o bootstrap.Observation) bootstrap.Unready {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settings.update(s.fleet, s.facts.Record)
	f := s.facts
	state := &bootstrap.State{Observation: o}
	if f.State != nil {
		state.Warnings = f.State.Warnings
	}
	f.State, f.Fit, f.Settings = state, s.settings.fit, s.settings.tag
	return f.Unready()
}

// overlaid returns a profile file under an edition.
func overlaid(file *profiles.Profile, o rollout.Overlay) (*profiles.Profile, error) {
	return file.Overlaid(file.Ruling(settings.Parse(o.Edition.Text), settings.Parse(o.Base)))
}

// ownSettings caches what follows from this board's profile and the desired edition.
type ownSettings struct {
	profile *profiles.Profile
	shared  settings.Values // those that all boards should have alike
	tag     string
	fit     decision.Fit
	inForce rollout.Overlay // of the record that fit was made for
	// finished has the rolling values under the newest revision that has completed.
	finished settings.Values

	differsSince time.Time
}

func (o *ownSettings) update(f Fleet, r rollout.Record) {
	desired, finished := r.Journal.Desired(), r.Journal.Finished()
	if f.Profile == nil || f.Profile == o.profile && desired.Change().ID == o.fit.Edition &&
		finished.Change().ID == o.fit.Finished && r.InForce() == o.inForce {
		return
	}
	o.profile, o.shared = f.Profile, f.Profile.Settings().Only(settings.Rolling, settings.Fixed)
	o.tag, o.inForce = rollout.Tag(o.shared.String()), r.InForce()
	o.fit = decision.Fit{Edition: desired.Change().ID, Finished: finished.Change().ID, Running: f.Profile.Etcd.Quota,
		Base: f.File.Settings().Only(settings.Rolling).String()}
	runs := func(p *profiles.Profile) bool { return len(p.Settings().Differing(o.shared)) == 0 }
	const invalid = "the settings are not valid in combination with this board's profile file: "
	if p, err := overlaid(f.File, o.inForce); err == nil {
		o.fit.Stale = !runs(p)
	}
	settled, err := overlaid(f.File, r.OverlayOf(finished, o.fit.Base))
	if err != nil {
		o.fit.FinishedProblem = invalid + err.Error()
		settled = f.Profile
	}
	o.finished = settled.Settings().Only(settings.Rolling)
	before, err := overlaid(f.File, r.Applied)
	if err != nil {
		before = f.File // see Service.Profile
	}
	if before.Etcd.Quota < f.Profile.Etcd.Quota && err == nil {
		o.fit.Former, o.fit.Widened = before.Etcd.Quota, withQuotaOf(f, r.Applied)
	}
	next, err := overlaid(f.File, r.OverlayOf(desired, o.fit.Base))
	if err != nil {
		o.fit.Problem = invalid + err.Error()
		return
	}
	if o.fit.Unchanged = runs(next); next.Etcd.Quota < f.Profile.Etcd.Quota {
		o.fit.Quota = next.Etcd.Quota
	}
	o.fit.Raises = next.Etcd.Quota > before.Etcd.Quota
}

// withQuotaOf returns an overlay with the quota in force. A later edit of the file still wins.
func withQuotaOf(f Fleet, o rollout.Overlay) rollout.Overlay {
	const key = "etcd.quota"
	text, base := settings.Parse(o.Edition.Text), settings.Parse(o.Base)
	text[key], base[key] = f.Profile.Settings()[key], f.File.Settings()[key]
	o.Edition.Text, o.Base = text.String(), base.String()
	return o
}

// reportDifferenceAfter is how long settings must differ before a warning: `agent join` reaches the boards one by one.
const reportDifferenceAfter = 10 * time.Second

// gossipedKeys lists the keys whose differences package bootstrap reports, with their consequences.
func gossipedKeys() []string {
	return []string{"voters", "boards", "heal.replace_after", "etcd.heartbeat", "discovery.gossip_port",
		"etcd.peer_port", "etcd.client_port", "etcd.tls", "voters_prefer", "never_vote", "zones"}
}

// settingsWarnings names each key in which other boards differ from this one. A rollout of settings makes them differ
// on purpose.
func (s *Service) settingsWarnings(p rollout.Progress) (all []problem.Problem) {
	all = bootstrap.Warn(problem.ProfileConflict.Found(s.conflict))
	state := s.facts.State
	others := map[string]map[string][]string{} // names of boards, by key and value
	for _, peer := range state.Peers {
		tag := rollout.ParseMetadata(peer.Rollout).Settings
		if !peer.Alive || tag == s.settings.tag {
			continue
		}
		values := s.exchange.settings[tag]
		for _, key := range s.settings.shared.Differing(values) {
			if slices.Contains(gossipedKeys(), key) || !settings.Compared(key) {
				continue
			}
			if others[key] == nil {
				others[key] = map[string][]string{}
			}
			others[key][values[key]] = append(others[key][values[key]], peer.ID)
		}
	}
	since := &s.settings.differsSince
	if len(others) == 0 || p.RollsSettings() {
		*since = time.Time{}
		return all
	}
	if since.IsZero() {
		*since = state.Now
	}
	if state.Now.Sub(*since) < reportDifferenceAfter {
		return all
	}
	names := bootstrap.BoardNames(*state)
	for _, key := range slices.Sorted(maps.Keys(others)) {
		all = append(all, bootstrap.Warn(difference(key, s.settings.shared[key], others[key], names))...)
	}
	return all
}

// difference describes one key. others has the IDs of boards by their value.
func difference(key, own string, others map[string][]string, names map[string]string) problem.Problem {
	const mostNamed = 3
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(others)) {
		var boards []string
		for _, id := range others[value] {
			boards = append(boards, names[id])
		}
		slices.Sort(boards)
		who := plain.List(boards, mostNamed)
		parts = append(parts, fmt.Sprintf("`%s` on %s", quote.Printable(settings.Shown(key, value)), who))
	}
	return settings.Differ(key, fmt.Sprintf("the settings differ: `%s` is %s, but `%s` on this board", key,
		strings.Join(parts, ", "), settings.Shown(key, own)))
}
