package rollouts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
	"muster/internal/rollout"
)

func refused(why string) error { return problem.RequestRefused.Found(why).Err() }

// refusedFor turns a failure into a refusal with the same remedy.
func refusedFor(err error) error {
	p := problem.Of(err)
	return problem.RequestRefused.Found(p.Fault).Because(p.Remedy).Err()
}

// ready fails until the board has a profile and has made a pass. The caller holds s.mu.
func (s *Service) ready() error {
	if s.facts.State == nil || s.fleet.Profile == nil {
		return refused("this board is not part of a fleet, because it has no profile")
	}
	return nil
}

// storeRequest stores the journal that a request has changed.
func (s *Service) storeRequest(j rollout.Journal, text string) error {
	before := s.facts.Record.Journal
	if !s.keepJournal(j) {
		s.facts.Record.Journal = before
		return errors.New("cannot save the rollout state to this board's disk: " + s.unsaved)
	}
	s.log("ordered", text) // the event's name is stored
	return nil
}

// Request takes root's request, and answers from the last pass.
func (s *Service) Request(r rollout.Request) (rollout.Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.facts.State == nil {
		return rollout.Reply{}, errors.New("the agent is still starting. Try again in a moment")
	}
	if r.Attempt == "" || r.Change.ID == "" || r.Change.Kind != rollout.Package && r.Change.Kind != rollout.Reboot {
		return rollout.Reply{}, refused("internal error: invalid request: it does not specify an upgrade or a reboot")
	}
	if j := s.facts.Reported(r); !j.Equal(s.facts.Record.Journal) {
		s.keepJournal(j)
	}
	f := s.facts
	f.Request = s.liveRequest(time.Now())
	reply := f.Reply(r, s.decision)
	if err := s.ready(); err != nil && r.Stage == rollout.StageWait {
		reply.Refusal = problem.Refused(err).Text()
	}
	reply.Version, reply.Run = s.config.Version, s.config.Run
	if r.Stage == rollout.StageWatch {
		s.watch, s.watched = r, time.Now()
		return reply, nil
	}
	reply.Spared = s.spared && r == s.request
	// Another command's last words must not displace the request that counts.
	if reply.Refusal == "" && (r.Stage == rollout.StageWait || r.Attempt == f.Record.Trial.Attempt ||
		r.Attempt == s.request.Attempt) {
		if r != s.request {
			s.Changed.Send()
		}
		s.leaving = reply.Spared || s.leaving && r == s.request
		s.request, s.asked = r, time.Now()
	}
	return reply, nil
}

// liveRequest returns root's request while it counts; else zero. "agent reboot" ends when the shutdown begins, and
// other services may take minutes to stop before systemd stops the agent. The caller holds s.mu.
func (s *Service) liveRequest(now time.Time) rollout.Request {
	ttl := rollout.RequestTTL
	if s.leaving {
		ttl = max(ttl, s.facts.Gate.Timeout)
	}
	if now.Sub(s.asked) > ttl {
		return rollout.Request{}
	}
	return s.request
}

// LeaveProblem is that of package decision, for the last pass.
func (s *Service) LeaveProblem() problem.Problem {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ready() != nil {
		return problem.Problem{}
	}
	return s.facts.LeaveProblem(s.decision)
}

// Resume frees a lock whose holder makes no progress, and forgets the failures. With cancel it first stops every open
// change. It returns what it did, in sentences.
func (s *Service) Resume(ctx context.Context, cancel bool) (done []string, err error) {
	m, token, err := s.readLock(ctx)
	if err != nil {
		return nil, err
	}
	before := s.newestEdition()
	done, holder, err := s.resumeJournal(cancel, token)
	if err == nil && cancel && before.ID != "" && before.State == rollout.Open {
		err = s.confirmCancellation(ctx, before)
	}
	if err != nil || holder == "" {
		return done, err
	}
	// The next board must not get the lock before it knows that the change is cancelled.
	if err := s.awaitAgreement(ctx); err != nil {
		return done, err
	}
	if err := changeLock(ctx, m, token, (*etcd.Client).ReleaseRolloutLock); err != nil {
		return done, fmt.Errorf("cannot release the rollout lock held by %s: %w", holder, err)
	}
	s.Changed.Send()
	return append(done, "released the rollout lock held by "+holder), nil
}

func (s *Service) newestEdition() rollout.Edition {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.facts.Record.Journal.Newest()
}

// verdictSpreads is how long a cancellation waits to hear whether the leader has just completed the revision.
const verdictSpreads = 3 * time.Second

// confirmCancellation fails if a settings revision was completed before the leader heard of its cancellation.
func (s *Service) confirmCancellation(ctx context.Context, cancelled rollout.Edition) error {
	ctx, cancel := context.WithTimeout(ctx, verdictSpreads)
	defer cancel()
	_ = s.awaitAgreement(ctx) // no revision completes while a voter is out of reach
	if e := s.newestEdition(); e.OriginalID() == cancelled.ID && e.State == rollout.Done {
		return problem.SettingsCompleted.Refuses("it is too late to cancel " + cancelled.Change().String() +
			", because all online boards have applied it").Err()
	}
	return nil
}

// readLock asks the cluster who holds the lock. The last poll may be seconds old.
func (s *Service) readLock(ctx context.Context) (*monitor.Cluster, rollout.Token, error) {
	s.mu.Lock()
	m, err := s.fleet.Monitor, s.ready()
	s.mu.Unlock()
	if err != nil {
		return nil, 0, err
	}
	read := func(c *etcd.Client, ctx context.Context, _ uint32) (uint32, error) { return c.RolloutHolder(ctx) }
	if err := changeLock(ctx, m, 0, read); err != nil {
		return nil, 0, problem.StatusSaysWhy.Refuses("cannot reach a quorum of the cluster").Err()
	}
	return m, rollout.Token(m.RolloutLock().Holder), nil
}

// resumeJournal changes the journal for Resume, given who holds the lock now. holder names the board whose lock is to
// be freed; "": none.
func (s *Service) resumeJournal(cancel bool, token rollout.Token) (done []string, holder string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.facts
	f.Lock.Holder = token
	f = f.Fold()
	p := f.Progress(s.decision)
	if err := f.ResumeProblem(s.decision, cancel).Err(); err != nil {
		return nil, "", err
	}
	if p.Holder != nil && f.AtWork(s.decision) == "" {
		holder = *p.Holder
	}
	if !cancel {
		j := f.Resumed()
		for _, failure := range p.Failures {
			if !slices.ContainsFunc(j.Failures, func(kept rollout.Failure) bool { return kept.String() == failure }) {
				done = append(done, "cleared the failure report: "+failure)
			}
		}
		return done, holder, s.storeRequest(j, "rollouts were resumed")
	}
	j, stopped := f.Cancelled(s.decision)
	for _, c := range stopped {
		done = append(done, c.String()+" was cancelled")
	}
	done = slices.Compact(done) // a signed reboot and the boards' own have one name
	if len(stopped) == 0 {
		return nil, holder, nil
	}
	return done, holder, s.storeRequest(j, strings.Join(done, ", "))
}

// awaitAgreement waits until the members' boards have this board's journal.
func (s *Service) awaitAgreement(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for tick := time.Tick(100 * time.Millisecond); ; {
		s.mu.Lock()
		agreed := s.facts.Agreed()
		s.mu.Unlock()
		if agreed {
			return nil
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return problem.RunAgain.Err("the rollout lock was not released, because some boards have not " +
				"received this request yet")
		}
	}
}

// Confirm lets the last member take a new minor version of etcd. snapshot saves the cluster's data first.
func (s *Service) Confirm(snapshot func() (control.Snapshot, error)) (control.Snapshot, error) {
	s.mu.Lock()
	minor, err := 0, s.ready()
	if err == nil {
		minor = s.facts.AwaitsConfirmation(s.decision)
	}
	s.mu.Unlock()
	if err == nil && minor == 0 {
		err = refused("there is nothing to confirm. Confirmation is needed only when the last member is waiting to " +
			"upgrade to a new minor version of etcd")
	}
	if err != nil {
		return control.Snapshot{}, err
	}
	saved, err := snapshot()
	if err != nil {
		return saved, fmt.Errorf("the upgrade was not confirmed: cannot save a snapshot: %w", err)
	}
	if !saved.Verified() {
		return saved, refused("the upgrade was not confirmed, because a majority of the voters has not verified the " +
			"snapshot " + saved.Name + ". Run the command again when the voters are healthy")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	j := s.facts.Record.Journal
	j.Confirmed = rollout.Confirmation{Etcd: minor, Revision: saved.Revision}
	return saved, s.storeRequest(j, fmt.Sprintf("the upgrade to etcd 3.%d was confirmed, after saving the snapshot %s", minor,
		saved.Name))
}
