package api

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/signed"
	"muster/internal/wholefile"
)

const (
	// rootPatience is how long root's unit may take to start and to verify an action.
	rootPatience = 15 * time.Second
	// The inbox is written again until root answers, because systemd misses a change while root's unit runs.
	inboxRepeat, recordPoll = 2 * time.Second, 50 * time.Millisecond
)

// Host is what signed actions need to know of the machine.
type Host struct {
	Boot    string // the ID of this boot
	RunDir  string
	Service bool // the agent runs as the service
}

// nonce is the value that makes a signed action usable once. It is kept only in memory, so a restart replaces it too.
type nonce struct {
	mu    sync.Mutex
	value string
}

func (n *nonce) current() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.value == "" {
		n.value = rand.Text()
	}
	return n.value
}

// use returns the current value, and replaces it if it is the signed one.
func (n *nonce) use(signedFor string) (was string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if was = n.value; was == signedFor {
		n.value = ""
	}
	return was
}

// TargetOf returns the parts of a signed action's target that the loop has. It names the board by its ID in gossip,
// because a clone has the original's ID in its state.
func TargetOf(gossipID string, s bootstrap.State) signed.Target {
	return signed.Target{Board: gossipID, Life: s.Self.Life,
		Data: signed.Data{Cluster: s.Disk.Cluster, Member: s.Disk.Member}}
}

func (s *Server) ownActionState(ctx context.Context) (control.ActionState, error) {
	v, err := s.inFleet()
	if err != nil {
		return control.ActionState{}, err
	}
	// The target is read first. If the board changes before the status is read, the action is refused.
	out := control.ActionState{Target: TargetOf(v.GossipID, v.State), Keys: v.File.OwnerKeys, Service: s.Host.Service,
		Root: s.rootOutcome()}
	out.Target.Boot, out.Target.Nonce = s.Host.Boot, s.nonce.current()
	out.Status, err = s.Status(ctx)
	return out, err
}

// actHere verifies an action against the profile file, which the fleet's settings cannot change, and starts or
// withdraws it.
func (s *Server) actHere(ctx context.Context, e signed.Envelope, withdraw bool) error {
	v, err := s.inFleet()
	if err != nil {
		return err
	}
	a, err := signed.VerifyAction(e, v.File.OwnerKeys, v.File.Cluster)
	if err != nil {
		p := problem.Of(err)
		return problem.RequestRefused.Found(p.Fault).Because(p.Remedy).Err()
	}
	// A refusal also uses the nonce up. Otherwise a copy could be sent again when the board would accept it.
	now := TargetOf(v.GossipID, v.State)
	now.Boot, now.Nonce = s.Host.Boot, s.nonce.use(a.Target.Nonce)
	if withdraw { // without the nonce, the action also fails if it is still on its way
		return wholefile.WriteSealed(wholefile.Private(), filepath.Join(s.Host.RunDir, signed.ActionWithdrawnName), e)
	}
	if err := a.Refusal(now).Err(); err != nil {
		return err
	}
	s.EventLog.Add(control.Event{Kind: "order", Name: "remote", Text: "received a signed command: " + string(a.Verb)})
	switch {
	case a.Verb.NeedsRoot() && s.Host.Service:
		return s.passToRoot(ctx, e)
	case a.Verb == signed.Reboot, a.Verb == signed.Hostname:
		return problem.ActionNeedsService.Refuses("the agent on this board does not run as a service, so it cannot " +
			"have root run " + string(a.Verb)).Err()
	}
	return s.confirmQuorum(ctx, s.give(ctx, Request{Kind: bootstrap.Request(a.Verb), Signed: &a}))
}

// passToRoot returns once root has started or refused the action.
func (s *Server) passToRoot(ctx context.Context, e signed.Envelope) error {
	if !s.inbox.TryLock() {
		return errRootBusy()
	}
	defer s.inbox.Unlock()
	text, err := wholefile.Seal(e, nil)
	if err != nil {
		return err
	}
	path := filepath.Join(s.Host.RunDir, signed.ActionInboxName)
	defer os.Remove(path) // an action that root has not picked up must not run later
	ctx, cancel := context.WithTimeout(ctx, rootPatience)
	defer cancel()
	for written := (time.Time{}); s.rootOutcome().ID != e.ID(); {
		if time.Since(written) >= inboxRepeat {
			if err := wholefile.Write(path, text, wholefile.Private().Mode); err != nil {
				return fmt.Errorf("cannot pass the request to muster-action.service: %w", err)
			}
			written = time.Now()
		}
		if wake.Sleep(ctx, recordPoll) {
			continue
		}
		if last := s.rootOutcome(); last.ID != "" && last.ID != e.ID() && !last.Ended {
			return errRootBusy()
		}
		return problem.ActionRootSilent.Remedy().For(errors.New("muster-action.service has not picked up the request"))
	}
	return nil
}

func errRootBusy() error {
	return problem.ActionBusy.Refuses("this board is still working on an earlier signed request").Err()
}

// rootOutcome returns the zero value until root has written a record.
func (s *Server) rootOutcome() signed.Outcome {
	var r signed.ActionRecord
	if wholefile.ReadSealed(signed.ActionRecordPath(s.Host.RunDir), &r) != nil {
		return signed.Outcome{}
	}
	return r.Last
}
