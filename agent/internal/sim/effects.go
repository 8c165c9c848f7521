package sim

import (
	"fmt"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

func (a *agent) founder() founding.Founder {
	return founding.Founder{Board: a.gossipID(), Life: a.b.disk.Life, Name: a.b.name(), PeerURL: a.b.peerURL()}
}

// act carries out one action.
func (a *agent) act(act bootstrap.Action) {
	a.remember()
	if a.saveTiming(); !a.alive() {
		return
	}
	a.machine.Refuse(bootstrap.FoundingRefusal(a.state))
	switch act.Do {
	case bootstrap.Wait:
		a.audit()
		a.clearArchive()
	case bootstrap.Hold:
	case bootstrap.Propose:
		a.patience = a.w.some(time.Second)
		a.machine.SetHeartbeat(int(bootstrap.FoundingRaftTiming(a.state)))
		a.machine.SetOrder(bootstrap.Suited(a.state))
		a.carryOut(a.machine.Propose(act.Boards))
	case bootstrap.Start:
		a.start(act)
	case bootstrap.Stop:
		if act.Row == bootstrap.MovedAll {
			// The log may hold other addresses than the database.
			a.steps(a.doubtAddresses, func() { a.halt(act.Abrupt) })
			return
		}
		a.steps(func() { a.halt(act.Abrupt) })
	case bootstrap.ArchiveData:
		a.archiveData(act)
	case bootstrap.Readdress:
		a.steps(a.doubtAddresses, func() {
			readdress(a.b.disk.dir, act.URLs)
			a.look()
		})
	case bootstrap.Claim:
		a.steps(a.sign, a.claim)
	case bootstrap.Pledge:
		a.steps(func() { a.intend(act.Intent) })
	case bootstrap.RestartAgent:
		if !a.roller.staysUp() {
			a.restartAgent()
		}
	case bootstrap.StepDown:
		a.stepDown()
	case bootstrap.RestartEtcd:
		a.restartEtcd()
	case bootstrap.TakePlan:
		gone := bootstrap.Replaced(act.Plan, a.b.disk.founding.Chosen, false)
		a.steps(func() { a.b.disk.Record = a.b.disk.Forgoes(gone) }, func() { a.takePlan(act.Plan) })
	case bootstrap.Compact, bootstrap.Defragment, bootstrap.ClearSpace:
		a.runMaintenance(act)
	case bootstrap.Advance:
		a.steps(func() { a.advance(act) })
	default:
		a.ask(act)
	}
}

func (a *agent) intend(i bootstrap.Intent) {
	begun := i.Do == bootstrap.IntentFound || i.Do == bootstrap.IntentJoin || i.Do == bootstrap.IntentArchive
	if i.Do == "" && a.b.disk.Intent.Do == bootstrap.IntentLeave {
		a.b.left = false // the leave is withdrawn
	}
	if !a.w.plant.noIntent || !begun {
		a.b.disk.Intent = i
	}
	a.request.Begun(i)
	if i.Do == "" {
		a.remade, a.b.disk.next = nil, nil
	}
}

// doubtAddresses notes that the quorum has to confirm this board's address again.
func (a *agent) doubtAddresses() { a.b.disk.Readdressed = true }

// start writes down what is begun, claims the directory and starts the child.
func (a *agent) start(act bootstrap.Action) {
	b, d := a.b, a.b.disk
	l := launch{trusts: d.secrets.Trusts(), name: b.name(), url: b.peerURL(), wantMember: a.facts.Member,
		wantCluster: a.facts.Cluster, timing: bootstrap.StartRaftTiming(act.Plan, a.state.RaftTiming)}
	a.w.checkTiming(a, l.timing, act.Plan != nil)
	barrier := ""
	switch {
	case act.Plan != nil:
		id, _ := act.Plan.MemberID(d.id)
		me, _ := act.Plan.Founder(d.id)
		// A founder that moved since founds as the member that was agreed on.
		l.name, l.state, l.token, l.advertise = me.Name, "new", act.Plan.Token, me.PeerURL
		l.wantMember, l.wantCluster = bootstrap.FormatID(id), bootstrap.FormatID(act.Plan.ClusterID())
		for _, f := range act.Plan.Founders {
			l.initial = append(l.initial, peerName{f.Name, f.PeerURL})
		}
		if first := act.Plan.First(); first.Board != d.id {
			barrier = first.PeerURL
		}
	case act.Target != "":
		l.state, l.wantMember, l.wantCluster = "existing", act.Target, ""
		for _, m := range act.Members {
			l.initial = append(l.initial, peerName{m.Name, m.PeerURL})
		}
	default:
		a.w.checkOlder(a, d.dir)
		if act.Defragment {
			a.w.store.files[d.dir.member] = a.w.store.inUse()
		}
		if act.Preserve {
			a.preserve(act)
		}
		if l.trusted = act.Eras.Trusted; act.Eras.Skip {
			a.owesSkip = d.Life
		}
		a.proc, a.watched = bootstrap.ProcStarting, d.Life
		l.dir = d.dir
		a.spawn(l, "")
		return
	}
	a.proc, a.watched = bootstrap.ProcStarting, d.Life
	a.steps(func() { a.intend(bootstrap.Begins(act)) }, func() {
		if act.Clear && d.dir != nil {
			d.archive, d.dir = append(d.archive, stored{dir: d.dir}), nil
		}
	}, func() {
		if d.dir != nil && !d.dir.empty() {
			a.w.broke(fmt.Sprintf("%s starts as %q over data that is there", b.name(), l.state))
		}
		d.dir = &dir{board: d.id, life: d.Life, machine: b.n}
		a.facts.Signature = bootstrap.MatchSame
		l.dir = d.dir
		a.spawn(l, barrier)
	})
}

// archiveData moves the data away and makes the board a new one.
func (a *agent) archiveData(act bootstrap.Action) {
	d := a.b.disk
	if a.server != nil {
		a.w.broke(a.b.name() + " archives data while etcd runs on it")
	}
	a.w.checkArchiving(a, act)
	if act.Remake && a.remade == nil && d.Intent.Do != bootstrap.IntentArchive {
		a.steps(a.remake)
		return
	}
	reason := bootstrap.CopyOf(a.state, act)
	a.steps(func() {
		if d.Intent.Do == bootstrap.IntentArchive {
			return
		}
		next := archiving{Life: a.w.newLife(), Leaves: act.Leaves, id: d.id,
			hardware: d.hardware, reason: reason, plan: act.Plan}
		if act.Copied {
			next.id, next.hardware = a.b.hardware, a.b.hardware
		}
		if act.Remake {
			next.plan, next.Life, next.Remade = a.remade, a.remade.Founders[0].Life, true
		}
		next.Gone = bootstrap.Replaced(next.plan, d.founding.Chosen, next.Remade)
		d.archiving, a.watched = next, next.Life
		a.intend(bootstrap.Begins(act))
	}, func() {
		if d.dir != nil && (d.next != nil || !d.archiving.Remade) {
			d.archive, d.dir = append(d.archive, stored{d.dir, d.archiving.reason}), nil
		}
	}, func() {
		if d.archiving.Remade && d.next != nil {
			d.dir, d.next = d.next, nil
		}
	}, func() {
		if d.archiving.plan != nil {
			a.takePlan(d.archiving.plan)
		}
	}, func() {
		next := d.archiving
		if next.id != d.id {
			d.Origin = bootstrap.Origin{}
		}
		d.id, d.hardware, d.drawn, d.archiving = next.id, next.hardware, a.b.drawn, archiving{}
		if d.Record = d.AfterArchiving(next.Outcome); d.Born {
			a.w.succeeds(next.plan.Former[len(next.plan.Former)-1], d.dir)
		}
		a.request.Request, a.seat = "", bootstrap.Seat{}
		a.crashes, a.fault, a.proc, a.words = 0, bootstrap.FaultNone, bootstrap.ProcStopped, ""
		a.remade = nil
		a.run++
		a.archivedAt = a.w.now
		a.makeMachine()
		a.look()
	})
}

// takePlan takes a plan for the one that was known here.
func (a *agent) takePlan(p *founding.Plan) {
	a.b.disk.founding.Chosen = p
	a.otherPlan = nil
	a.makeMachine()
}

// ask makes a call through the quorum, beside the loop and one at a time.
func (a *agent) ask(act bootstrap.Action) {
	if a.asking {
		return
	}
	a.asking = true
	if act.Do == bootstrap.ReleaseRestartLock {
		a.lock = bootstrap.RestartLock{Unknown: true}
	}
	asked := a.w.now
	a.later((2*time.Millisecond+a.w.some(30*time.Millisecond))*a.b.slow, func() {
		if a.fatal() {
			return
		}
		got, err := a.call(act)
		a.later((2*time.Millisecond+a.w.some(30*time.Millisecond))*a.b.slow, func() {
			a.asking, a.failed = false, ""
			a.lock = a.lock.After(act.Do, a.w.time(), epoch.Add(asked+got.lockLeft), err)
			pause := time.Duration(0)
			if err != nil {
				a.failed, pause = err.Error(), 200*time.Millisecond
			}
			if got.seat != (bootstrap.Seat{}) {
				a.seat = got.seat
			}
			l, id, unread := a.readList()
			if unread == nil && err == nil && act.Do == bootstrap.Update && act.Target == a.facts.Member &&
				act.PeerURL == a.b.peerURL() {
				if a.fatal() {
					return
				}
				a.b.disk.Record = a.b.disk.Confirmed(members(l.members), act.Target, act.PeerURL)
			}
			if unread == nil {
				a.take(l, id, a.w.now)
			}
			a.wake(pause)
		})
	})
}

// answer is what a call gave.
type answer struct {
	seat     bootstrap.Seat
	lockLeft time.Duration
}

// call does it at the first server that answers.
func (a *agent) call(act bootstrap.Action) (answer, error) {
	f := a.w.fabric
	for _, s := range a.endpoints() {
		l, err := f.read(s)
		if err == nil {
			a.noteQuorumAnswer(s.dir.cluster, l)
		}
		if err != nil && a.w.plant.staleList {
			l, err = f.stale(s), nil
		}
		if err != nil {
			continue
		}
		if !bootstrap.SameSeats(act.Members, members(l.members)) && !a.w.plant.staleList {
			return answer{}, fmt.Errorf("the quorum lists others by now")
		}
		got, err := a.callAt(s, act)
		if err == nil {
			a.w.say("%s: %s done: %s %s", a.b.name(), act.Do, act.Target, act.Board)
		}
		return got, err
	}
	return answer{}, errNoQuorum
}

func (a *agent) callAt(s *server, act bootstrap.Action) (got answer, err error) {
	f := a.w.fabric
	switch act.Do {
	case bootstrap.Add:
		wall := a.w.now + s.clock(a.w)
		id, err := f.addLearner(s, act.PeerURL, int64(wall/time.Second))
		if err != nil {
			return got, err
		}
		got.seat = bootstrap.Seat{Member: id, Board: act.Board, Life: act.Life}
		return got, nil
	case bootstrap.Promote:
		ready := s.leader != nil && f.inSync(s.leader, act.Target)
		err := f.promote(s, act.Target)
		if err == nil && !ready {
			a.w.broke(fmt.Sprintf("rule 4: member %s became a voter before it was in sync", act.Target))
		}
		return got, err
	case bootstrap.Remove:
		// Asked elsewhere, etcd counts who is connected as seen from there.
		l := s.leader
		if l == nil || !f.here(l) || !f.both(a.b.host, l.host) {
			return got, errNoQuorum
		}
		return got, f.remove(l, act.Target)
	case bootstrap.Update:
		return got, f.update(s, act.Target, act.PeerURL)
	case bootstrap.ClearCorrupt:
		return got, a.w.clearCorrupt(s)
	case bootstrap.TakeRestartLock:
		got.lockLeft, err = f.takeLock(s, act.Target, a.b.n)
		return got, err
	case bootstrap.ReleaseRestartLock:
		_, err = f.releaseLock(s, act.Target, a.b.n)
		return got, err
	case bootstrap.Transfer:
		if l := s.leader; act.From != "" && (l == nil || l.id != act.From || !f.both(a.b.host, l.host)) {
			return got, errNoQuorum
		}
		return got, f.transfer(s, act.Target)
	}
	return got, f.fence(s, act.Do == bootstrap.Fence)
}

// clock is how far the wall clock beside a server is off.
func (s *server) clock(w *World) time.Duration {
	if b := w.at(s.host); b != nil {
		return b.clock
	}
	return 0
}
