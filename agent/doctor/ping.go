package doctor

import (
	"fmt"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/settings"
)

// WhyNoPing returns why a fleet with this status must not request the URL of alert.ping, in a clause that can
// follow "because", or "".
//
// The health level alone cannot decide that. An offline standby is only weak, but it was the fleet's spare. And most
// other weak findings must not stop the pings, because some last a day, and would hide the next failure.
func WhyNoPing(s control.Status) string {
	if s.Fleet == nil || !s.Cluster.Founded {
		return "the cluster has not been created yet"
	}
	d := OfStatus(s)
	if d.Outage != nil {
		return "the cluster does not accept writes"
	}
	if offline := offlineBoards(s); len(offline) == 1 {
		return offline[0] + " is offline"
	} else if len(offline) > 1 {
		return settings.Some(offline) + " are offline"
	}
	if ids := brokenIDs(d); len(ids) > 0 {
		return "something is broken (" + strings.Join(ids, ", ") + ")"
	}
	if s.PostgreSQL.FailsWrites() {
		return "PostgreSQL does not take writes"
	}
	if d.Health.Level == control.LevelUnknown || s.Members == nil {
		return "the fleet's health is not known"
	}
	if n := workingVoters(s); n < s.Fleet.Voters {
		return fmt.Sprintf("the cluster has %s, but `voters` is %d", plain.Count(n, "working voter"), s.Fleet.Voters)
	}
	return ""
}

func brokenIDs(d Diagnosis) (ids []string) {
	for _, f := range d.Problems() {
		if f.Grade == problem.Broken && !slices.Contains(ids, f.ID) {
			ids = append(ids, f.ID)
		}
	}
	return ids
}

// offlineBoards includes standbys, and voters that have been replaced.
func offlineBoards(s control.Status) (names []string) {
	for _, b := range s.Boards {
		offline := !b.Alive || b.Standing == string(bootstrap.Gone)
		if offline && !b.Left && !isChanging(s, b.Name) {
			names = append(names, b.Name)
		}
	}
	return names
}

func workingVoters(s control.Status) (n int) {
	for _, m := range s.Members {
		if !m.Learner && (m.Healthy != nil && *m.Healthy || isChanging(s, s.NameOf(m))) {
			n++
		}
	}
	return n
}

// isChanging reports whether a rollout is restarting a board. If that board stays away, the rollout halts.
func isChanging(s control.Status, board string) bool {
	r := s.Rollout
	if r == nil || r.State != rollout.Running {
		return false
	}
	if r.Holder != nil && *r.Holder == board {
		return true
	}
	return slices.ContainsFunc(r.Boards, func(b rollout.BoardProgress) bool { // the standbys of a batch share the lock
		return b.Name == board && rollout.Step(b.Step).Holds()
	})
}
