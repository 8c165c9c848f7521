package rollouts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

// Profile returns the profile that this agent runs with: the file under the edition in force. If the two no longer fit
// together, the file applies alone.
func (s *Service) Profile(file *profiles.Profile) *profiles.Profile {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, err := overlaid(file, s.inForce)
	if s.conflict = ""; err != nil {
		p, s.conflict = file, fmt.Sprintf("the profile file and %s do not fit together (%v), so this board uses "+
			"the file alone; correct the file, or run `agent profile apply FILE` with all values",
			s.inForce.Edition.Change(), err)
	}
	s.settings.update(Fleet{File: file, Profile: p}, s.facts.Record)
	return p
}

// overlaid returns a profile file under an edition.
func overlaid(file *profiles.Profile, o rollout.Overlay) (*profiles.Profile, error) {
	return settings.Ruling(file, settings.Parse(o.Edition.Text), settings.Parse(o.Base)).Over(file)
}

// ownSettings caches what follows from this board's profile and the desired edition.
type ownSettings struct {
	profile *profiles.Profile
	shared  settings.Values // those that all boards should have alike
	tag     string
	fit     rollout.Fit

	differsSince time.Time
}

func (o *ownSettings) update(f Fleet, r rollout.Record) {
	desired := r.Journal.Desired()
	if f.Profile == nil || f.Profile == o.profile && desired.Change().ID == o.fit.Edition {
		return
	}
	o.profile, o.shared = f.Profile, settings.Of(f.Profile).Only(settings.Rolling, settings.Fixed)
	o.tag = rollout.Tag(o.shared.String())
	o.fit = rollout.Fit{Edition: desired.Change().ID, Base: settings.Of(f.File).Only(settings.Rolling).String()}
	next, err := overlaid(f.File, rollout.Overlay{Edition: desired, Base: o.fit.Base})
	if err != nil {
		o.fit.Problem = "the settings are not valid together with this board's profile file: " + err.Error()
		return
	}
	o.fit.Unchanged = len(settings.Of(next).Differing(o.shared)) == 0
}

// reportDifferenceAfter is how long settings must differ before a warning: `agent join` reaches the boards one by one.
const reportDifferenceAfter = 10 * time.Second

// onBadge lists the keys whose differences package bootstrap reports, with their consequences.
func onBadge() []string {
	return []string{"voters", "boards", "heal.replace_after", "etcd.heartbeat", "discovery.gossip_port",
		"etcd.peer_port", "etcd.client_port", "etcd.tls", "voters_prefer", "never_vote"}
}

// settingsWarnings names each key in which other boards differ from this one. A rollout of settings makes them differ
// on purpose.
func (s *Service) settingsWarnings(p rollout.Progress) (all []bootstrap.Warning) {
	if s.conflict != "" {
		all = append(all, bootstrap.Warning{Name: "profile/conflict", What: "this board lacks the fleet's settings",
			Text: s.conflict})
	}
	state := s.facts.State
	others := map[string]map[string][]string{} // names of boards, by key and value
	for _, peer := range state.Peers {
		tag := rollout.ParseMark(peer.Rollout).Settings
		if !peer.Alive || tag == s.settings.tag {
			continue
		}
		values := s.exchange.settings[tag]
		for _, key := range s.settings.shared.Differing(values) {
			if slices.Contains(onBadge(), key) || !settings.Compared(key) {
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
		all = append(all, bootstrap.Warning{Name: "settings", What: "the settings of the boards differ",
			Text: difference(key, s.settings.shared[key], others[key], names)})
	}
	return all
}

// difference describes one key. others has the IDs of boards by their value.
func difference(key, own string, others map[string][]string, names map[string]string) string {
	const mostNamed = 3
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(others)) {
		var boards []string
		for _, id := range others[value] {
			boards = append(boards, names[id])
		}
		slices.Sort(boards)
		who := strings.Join(boards[:min(len(boards), mostNamed)], ", ")
		if len(boards) > mostNamed {
			who += fmt.Sprintf(" and %d more", len(boards)-mostNamed)
		}
		parts = append(parts, fmt.Sprintf("`%s` on %s", bootstrap.Printable(value), who))
	}
	remedy := "`agent profile apply FILE` gives all boards the values of one file"
	if scope, _ := settings.ScopeOf(key); scope != settings.Rolling {
		remedy = "run `agent join --profile FILE` with one and the same file on each board"
	}
	return fmt.Sprintf("the settings differ: `%s` is %s, and `%s` here; %s", key, strings.Join(parts, ", "), own, remedy)
}
