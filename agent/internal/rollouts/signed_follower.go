package rollouts

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/internal/debstore"
	"muster/agent/internal/rollouts/decision"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/internal/wholefile"
	"muster/profiles"
)

const (
	// A request is written again until root takes it up, because systemd misses a change while root's unit runs.
	firstRepeat = 2 * time.Second
	lastRepeat  = 5 * time.Minute
	// rootPatience allows for copying and unpacking two packages on a slow card.
	rootPatience = 2 * time.Minute
)

// follower passes the journal's signed requests to root: it has the packages fetched, and then writes root's inbox
// file.
type follower struct {
	starting sync.Mutex // held while the owner's file is read; taken before s.mu

	entries  []rollout.SignedRequest // the journal's entries from which requests was made
	trusts   *profiles.Profile
	requests []signed.Verified
	record   signed.Record    // root's
	troubles map[string]error // by the signed request's ID

	left    signed.Inbox // what the inbox file holds; zero: there is none
	tidy    bool         // a request of an earlier run has been removed or replaced
	since   time.Time    // from when root has not taken left up
	written time.Time
}

// follow sets Facts.Pending, and takes the next step towards root. The caller holds s.mu.
func (f *follower) follow(s *Service) {
	if s.facts.Pending = (decision.Pending{}); s.fleet.File == nil {
		return
	}
	f.verify(s)
	if slices.ContainsFunc(f.requests, func(v signed.Verified) bool { return f.open(s, v) }) {
		f.readRecord(s)
	}
	plan := debstore.Plan{Sources: s.sources()}
	troubles := map[string]error{}
	var request signed.Inbox
	var next, skipped decision.Pending
	for _, v := range f.requests {
		if plan.Keep = append(plan.Keep, v.Packages...); !f.open(s, v) {
			continue
		}
		duty := v.DutyOf(signed.Board{Version: s.config.Version, Arch: signed.Arch(), Followed: f.record.Serial(v.Kind)})
		plan.Fetch = append(plan.Fetch, v.Wanted(duty)...)
		q := signed.Inbox{Envelope: v.Envelope, Try: fmt.Sprint(s.config.Run, "-", s.facts.Record.Journal.Round)}
		p, due := f.step(s, v, duty, q)
		if due && request.Text == "" && next.Change.ID == "" {
			request = q
		}
		switch {
		case p.Unable != nil:
			troubles[v.ID()], skipped = p.Unable, p
		case duty != signed.Duty{}: // otherwise root only notes the serial number
			next = cmp.Or(next, p)
		}
	}
	f.troubles, s.facts.Pending = troubles, cmp.Or(next, skipped)
	s.Packages.Update(plan)
	f.leave(s, request)
}

// verify keeps f.requests equal to the journal's signed requests. It drops one whose key the owner has removed from the
// profile.
func (f *follower) verify(s *Service) {
	j := s.facts.Record.Journal
	if f.trusts == s.fleet.File && slices.Equal(f.entries, j.SignedRequests) {
		return
	}
	f.trusts, f.entries, f.requests = s.fleet.File, nil, nil
	for _, o := range j.SignedRequests {
		if v, err := s.verify(envelopeOf(o)); err == nil {
			f.entries, f.requests = append(f.entries, v.Entry()), append(f.requests, v)
		}
	}
	if !slices.Equal(f.entries, j.SignedRequests) {
		j.SignedRequests = slices.Clone(f.entries)
		s.keepJournal(j)
	}
}

// open reports whether this board has yet to follow a signed request that the fleet has not stopped.
func (f *follower) open(s *Service, v signed.Verified) bool {
	_, failed := s.facts.Record.Journal.Failure(v.Entry().Change())
	return !failed && v.Serial > f.record.Serial(v.Kind)
}

// stands reports whether a signed request is still the newest of its kind.
func (f *follower) stands(id string) bool {
	return slices.ContainsFunc(f.entries, func(o rollout.SignedRequest) bool { return o.ID == id })
}

// readRecord reads root's record. Without one the agent asks root, which knows.
func (f *follower) readRecord(s *Service) {
	var r signed.Record
	if wholefile.ReadSealed(signed.RecordPath(s.config.Dir.Path()), &r) == nil {
		f.record = r.Proven(s.config.Boot)
	}
}

// step returns what an open signed request waits for, and whether it is time to write it to the inbox.
func (f *follower) step(s *Service, v signed.Verified, duty signed.Duty, q signed.Inbox) (decision.Pending, bool) {
	p := decision.Pending{Change: v.Entry().Change(), Why: "waiting for muster-upgrade.service to start the signed " +
		"upgrade or reboot"}
	unable := func(why error) decision.Pending { return decision.Pending{Change: p.Change, Unable: why} }
	switch disk := s.facts.State.Disk.WriteFault(); {
	case duty.Unable != nil:
		return unable(duty.Unable), false
	case duty.Reboot && disk != "":
		return unable(signed.DiskRefusal(disk).Err()), false
	case f.record.Refuses(q):
		return unable(problem.RootRefused.Err("muster-upgrade.service reported an error: " +
			quote.Printable(f.record.Refused.Why))), false
	case duty.Upgrade && !(s.Packages.Has(duty.New) && s.Packages.Has(duty.Old)):
		if why := s.Packages.Trouble(); why != nil {
			return unable(why), false
		}
		p.Why = "downloading the packages from the other boards"
		return p, false
	case f.left.Envelope == q.Envelope && s.facts.State.Now.Sub(f.since) >= rootPatience:
		return unable(problem.RootSilent.Err("muster-upgrade.service has not picked up the request")), true
	}
	return p, true
}

// sources returns the living boards that know of a signed request, and so may have its packages.
func (s *Service) sources() (boards []string) {
	for _, p := range s.facts.State.Peers {
		if p.Alive && rollout.ParseMetadata(p.Rollout).SignedRequests != "" {
			boards = append(boards, p.ID)
		}
	}
	return boards
}

// leave brings the inbox file up to date, or removes it if q is zero. Root stops waiting for a signed request whose
// file has gone, so the file stays as it is during a trial.
func (f *follower) leave(s *Service, q signed.Inbox) {
	now, path := s.facts.State.Now, filepath.Join(s.config.RunDir, signed.InboxName)
	inTrial, rootWaits := s.facts.Record.Trial.Phase != "", s.facts.Request.Stage == rollout.StageWait
	if inTrial || rootWaits || q != f.left {
		f.since = now
	}
	switch pause := min(max(firstRepeat, f.written.Sub(f.since)), lastRepeat); {
	case inTrial:
	case rootWaits && (!signed.IsID(s.facts.Request.Change.ID) || f.stands(s.facts.Request.Change.ID)):
	case q.Text == "":
		if f.left.Text != "" || !f.tidy {
			_ = os.Remove(path) // root ignores a signed request that it has followed
		}
		f.left, f.tidy = q, true
	case q != f.left || now.Sub(f.written) >= pause:
		text, err := wholefile.Seal(q, nil)
		if err == nil {
			err = wholefile.Write(path, text, wholefile.Private().Mode)
		}
		if err != nil && q != f.left {
			s.config.Log.Warn().Err(err).Msg("cannot pass the signed upgrade or reboot to muster-upgrade.service, " +
				"will retry. Run `agent rollout` to see whether the rollout continues")
		}
		f.left, f.written = q, now
	}
}

// warnings reports the signed requests that this board cannot follow.
func (f *follower) warnings() (all []problem.Problem) {
	for _, v := range f.requests {
		if err := f.troubles[v.ID()]; err != nil {
			why := problem.Of(err)
			all = append(all, problem.RolloutUnable.Found(fmt.Sprintf("this board cannot take part in the rollout of %s: %s",
				v.Entry().Change(), why.Fault)).Because(why.Remedy))
		}
	}
	return all
}

// Following describes this board's part in signed upgrades and reboots.
func (s *Service) Following() *control.Following {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, j := &s.follower, s.facts.Record.Journal
	out := &control.Following{Arch: signed.Arch(), Package: f.record.Package, Reboot: f.record.Reboot,
		Failures: map[string]string{}, Troubles: map[string]string{}, Remedies: map[string]problem.Remedy{}}
	for id, err := range f.troubles {
		out.Troubles[id], out.Remedies[id] = err.Error(), problem.Of(err).Remedy
	}
	for _, o := range j.SignedRequests {
		out.Newest = append(out.Newest, control.SignedRollout{ID: o.ID, Kind: o.Kind, Serial: o.Serial, Version: o.Version})
		if failure, failed := j.Failure(o.Change()); failed {
			out.Failures[o.ID] = failure.String()
		}
	}
	return out
}
