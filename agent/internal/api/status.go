package api

import (
	"cmp"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/profiles"
)

// minClockStep is the smallest difference between wall and monotonic time that counts as a clock step.
const minClockStep = 2 * time.Second

func (v *View) fleet() *control.Fleet {
	p := v.Profile
	if p == nil {
		return nil
	}
	f := &control.Fleet{Cluster: p.Cluster, BoardsExpected: p.Boards, BoardsAlive: 1, FoundingQuorum: p.Quorum(),
		Voters: p.Voters, GossipPort: v.State.Want.GossipPort, Profile: placing.ProfileID(cmp.Or(v.File, p))}
	f.Heartbeat, f.Election = raftTiming(p, v.State.RaftTiming)
	f.Strangers, f.StrangersAt = v.strangers()
	f.Secret, f.FailedSeeds = secretStatus(v.State, v.Expulsions), []control.FailedSeed{}
	for _, s := range v.State.FailedSeeds {
		f.FailedSeeds = append(f.FailedSeeds, control.FailedSeed(s))
	}
	for _, peer := range v.Peers {
		if peer.Alive {
			f.BoardsAlive++
		}
	}
	return f
}

// secretStatus describes the progress of a rotation.
func secretStatus(s bootstrap.State, expulsions []string) control.Secret {
	e := s.Secret.Epoch
	out := control.Secret{Name: e.Secret, Next: e.Coming(), Phase: control.SecretSettled, WaitsFor: []string{},
		Expulsions: append([]string{}, expulsions...)}
	if bootstrap.Rotates(s) {
		out.WaitsFor = append(out.WaitsFor, bootstrap.Laggards(s)...)
	}
	if e.Open() {
		out.Phase = map[bootstrap.Phase]string{bootstrap.PhaseAlone: control.SecretComing,
			bootstrap.PhaseHears: control.SecretBoth, bootstrap.PhaseSpeaks: control.SecretNext}[e.Phase]
	}
	return out
}

// raftTiming returns the fleet's heartbeat interval and election timeout in milliseconds, or nil if they are unknown.
func raftTiming(p *profiles.Profile, timing bootstrap.RaftTiming) (heartbeat, election *int64) {
	h, e := timing.Heartbeat().Milliseconds(), timing.Election().Milliseconds()
	if p.Etcd.Heartbeat != 0 {
		h, e = p.Etcd.Heartbeat.Milliseconds(), p.Etcd.Election.Milliseconds()
	}
	if h == 0 {
		return nil, nil
	}
	return &h, &e
}

func (v *View) board() control.Board {
	s, a := v.State, v.Action
	var asked *time.Time
	if restart := bootstrap.PendingRestart(s); !restart.Since.IsZero() {
		asked = new(v.wallClock(restart.Since))
	}
	warnings := slices.Clone(s.Warnings)
	for i, w := range warnings {
		warnings[i].Remedy = w.Remedy.From(s.Self.ID)
	}
	return control.Board{ID: s.Self.ID, Name: bootstrap.BoardNames(s)[s.Self.ID], Address: orNull(s.Self.Address),
		Life: s.Self.Life, Role: bootstrap.Role(s),
		State: string(a.Row), Why: a.Why, Advice: a.Hint.From(s.Self.ID).Advice(),
		WaitsFor: orEmpty(a.WaitsFor), Since: v.wallClock(s.Since),
		Holding: a.Do == bootstrap.Hold, Warnings: WarningTexts(s.Warnings), WarningIDs: warningIDs(s.Warnings),
		WarningDetails: warnings, Page: orNull(v.Page.URL), Version: v.Version,
		AgentSince: v.wallClock(v.Started), AgentRun: v.Run, RestartAsked: asked, Disk: v.disk(), Power: v.Power,
		Leaving: v.Leaving}
}

func (v *View) disk() *control.Disk {
	if v.Speed.Writes == 0 {
		return nil
	}
	d := control.Disk{P50: v.Speed.P50, P99: v.Speed.P99, Written: v.WrittenPerDay}
	if d.Written != nil && v.Profile != nil && v.Profile.Endurance > 0 {
		d.Worn = new(float64(*d.Written) * 365 / float64(v.Profile.Endurance))
	}
	return &d
}

// marginOf converts the margin. If no quorum answered just now, only stopped writes are still credible.
func marginOf(m bootstrap.Margin, quorum bool) control.Margin {
	out := control.Margin{Text: m.String(), Down: orEmpty(m.Down), Stopped: m.Halted()}
	if n, known := m.MayFail(); known && (quorum || out.Stopped) {
		out.MayFail, out.CriticalZones = &n, m.CriticalZones
	} else if known {
		out.Text = "fault tolerance is unknown, because no quorum has responded"
	}
	return out
}

func (v *View) outageOf(o bootstrap.Outage) *control.Outage {
	if o.Cause == "" {
		return nil
	}
	return &control.Outage{Cause: string(o.Cause), Text: o.Text, Need: o.Need, Boards: orEmpty(o.Boards), Hint: o.Hint.String(),
		Steps: o.Hint.Steps.From(v.State.Self.ID), Local: o.Local}
}

func (v *View) next() []control.Step {
	steps := []control.Step{}
	for _, step := range bootstrap.Forecast(v.State).Next {
		out := control.Step{What: step.What}
		if !step.At.IsZero() {
			out.At = new(v.wallClock(step.At))
		}
		steps = append(steps, out)
	}
	return steps
}

func (v *View) cluster() control.Cluster {
	s := v.State
	c := control.Cluster{Founded: s.Plan != nil || s.Disk.Cluster != ""}
	if p := s.Plan; p != nil {
		id := bootstrap.FormatID(p.ClusterID())
		// An adopted cluster has no known token or initial cluster.
		c.Generation, c.ID, c.Token, c.InitialCluster = &p.Generation, &id, orNull(p.Token), orNull(p.InitialCluster())
	} else if s.Disk.Cluster != "" {
		c.ID = &s.Disk.Cluster
	}
	return c
}

// boards returns this board and every board that gossip has seen, sorted by ID.
func (v *View) boards(health bootstrap.Assessment) []control.BoardSeen {
	names := bootstrap.BoardNames(v.State)
	out := []control.BoardSeen{v.own(names)}
	for _, p := range v.Peers {
		out = append(out, v.boardSeen(p, names))
	}
	for i, b := range out {
		verdict := health.Verdict(b.ID, bootstrap.Standing(b.Standing))
		out[i].Standing, out[i].Trouble = string(verdict.Standing), orNull(verdict.Trouble)
	}
	slices.SortFunc(out, func(a, b control.BoardSeen) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// own describes this board as the other boards see it.
func (v *View) own(names map[string]string) control.BoardSeen {
	s := v.State
	b := v.boardSeen(bootstrap.Peer{ID: s.Self.ID, Address: s.Self.Address, Alive: true, Since: v.Started,
		Role: bootstrap.Role(s), State: v.Action.Row, Healthy: bootstrap.Healthy(s), Cluster: s.Disk.Cluster,
		Measures: bootstrap.Measures{Sync: v.Speed.Published()}, Version: v.Version, Nameplate: v.Nameplate,
		Left: s.Disk.Intent.Do == bootstrap.IntentLeft, Worst: s.Sharing.Latest}, names)
	if v.Action.Do == bootstrap.Hold {
		b.Standing = string(bootstrap.Wrong)
	}
	return b
}

func (v *View) boardSeen(p bootstrap.Peer, names map[string]string) control.BoardSeen {
	b := control.BoardSeen{ID: p.ID, Name: cmp.Or(names[p.ID], p.Name), Address: orNull(p.Address), Alive: p.Alive,
		Left: p.Left, Role: orNull(p.Role), State: orNull(string(p.State)), ClusterID: orNull(p.Cluster),
		Version: orNull(p.Version), Standing: string(bootstrap.StandingOf(p)), Since: new(v.wallClock(p.Since)),
		Model: orNull(p.Nameplate.Model), HardwareID: orNull(p.Nameplate.Number)}
	if zone, known := bootstrap.ZoneName(v.State, p); known {
		b.Zone = &zone
	}
	if c := v.State.Cluster; !p.Alive && p.Member != "" && c.AsOf.After(p.Since) &&
		!slices.ContainsFunc(c.Members, func(m bootstrap.Member) bool { return m.ID == p.Member }) {
		b.Role = new("none") // it has lost the seat that its last metadata shows
	}
	if p.Alive && !p.Left && p.Worst.Grade != "" {
		b.Warning = new(control.SharedWarning(p.Worst))
	}
	if p.Since.IsZero() {
		b.Since = nil // it left before this agent started
	}
	if p.Measures.Sync > 0 {
		b.Disk = &p.Measures.Sync
	}
	return b
}

// boardOf returns the ID of a member's board, from the gossip metadata or else from the founding plan, or nil.
func (v *View) boardOf(m etcd.Member) *string {
	s := v.State
	if s.Disk.Member == m.ID {
		return &s.Self.ID
	}
	for _, p := range v.Peers {
		if p.Member == m.ID {
			return &p.ID
		}
	}
	for _, host := range s.MemberHosts {
		if host.Member == m.ID {
			return &host.Board
		}
	}
	if s.Plan != nil {
		for _, f := range s.Plan.Founders {
			if id, _ := s.Plan.MemberID(f.Board); bootstrap.FormatID(id) == m.ID {
				return &f.Board
			}
		}
	}
	return nil
}

// WarningTexts returns the human-readable texts of warnings.
func WarningTexts(warnings []problem.Problem) []string {
	var all []string
	for _, w := range warnings {
		all = append(all, w.Text())
	}
	return all
}

// warningIDs returns the machine-readable IDs of warnings.
func warningIDs(warnings []problem.Problem) []string {
	var all []string
	for _, w := range warnings {
		all = append(all, w.ID)
	}
	return all
}

// wallClock converts a time for display, correcting for any step of the wall clock since.
func (v *View) wallClock(t time.Time) time.Time {
	return correctClockStep(t, v.State.Now.Sub(t), v.State.Now)
}

// correctClockStep corrects a past time for a later step of the wall clock. at is the wall time then, and ago its age
// by the monotonic clock. A board without a clock battery boots in 1970 and learns the time later.
func correctClockStep(at time.Time, ago time.Duration, now time.Time) time.Time {
	// Round(0) strips the monotonic readings, which would hide the step.
	moved := now.Round(0).Sub(at.Round(0)) - ago
	if at.IsZero() || moved.Abs() < minClockStep {
		return at
	}
	return at.Round(0).Add(moved).Truncate(time.Millisecond)
}

func orNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

func orEmpty(s []string) []string {
	if s == nil {
		return []string{}
	}
	return s
}

// status combines the cluster's answer with the view.
func (v *View) status(answer clusterAnswer) control.Status {
	health := bootstrap.Assess(v.State, v.rollCall(answer))
	out := control.Status{Board: v.board(), Fleet: v.fleet(), Cluster: v.cluster(), Boards: v.boards(health),
		Backup: v.backup(), Margin: marginOf(health.Margin, answer.quorum), Outage: v.outageOf(health.Outage),
		Next: v.next(), LostWrites: v.lostWrites(), Capacity: v.capacity(), Checks: v.checks(),
		PostgreSQL: v.PostgreSQL}
	if v.Profile != nil {
		out.Rollout = v.Rollout
	}
	out.Cluster.Quorum = &answer.quorum
	if !answer.quorum {
		out.Board.Why = bootstrap.WhyUnanswered(v.Action)
		out.Next = []control.Step{} // every step needs a quorum, and the forecast rests on an earlier read
		for i, w := range out.Board.WarningDetails {
			out.Board.WarningDetails[i].Remedy.Steps = w.Remedy.Steps.WithoutQuorum()
		}
		out.Board.Warnings = WarningTexts(out.Board.WarningDetails)
		out.BackupAge = v.backupAge(nil)
		return out
	}
	out.Cluster.ID, out.Cluster.Founded = &answer.list.ClusterID, true
	leader := answer.newest(&out.Cluster)
	out.BackupAge = v.backupAge(out.Cluster.Revision)
	out.Members = make([]control.Member, len(answer.list.Members))
	for i, m := range answer.list.Members {
		out.Members[i] = v.member(m, answer.each[i], leader, health.Healthy(m.ID))
		if m.ID == leader {
			out.Cluster.Leader = &answer.list.Members[i].Name
		}
	}
	return out
}
