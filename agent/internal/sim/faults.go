package sim

import (
	"time"

	"muster/bootstrap"
)

// Kind names a fault.
type Kind string

// The faults. For says how long one lasts, where it does; Board and Other say
// whom it befalls.
const (
	Kill         Kind = "kill"        // agent and child die; back after For
	KillAtStep   Kind = "kill-step"   // the same before the N-th step of an effect from now on
	PowerCut     Kind = "power-cut"   // the board is off for For
	Mains        Kind = "mains"       // all boards are off for For
	Part         Kind = "part"        // no packets between Board and all others for For
	PartOneWay   Kind = "part-oneway" // no packets from Board to Other for For
	Split        Kind = "split"       // boards up to Board on one side, the others on the other, for For
	Loss         Kind = "loss"        // N % of gossip is lost for For
	Late         Kind = "late"        // gossip takes up to N s for For
	Move         Kind = "move"        // the board gets an address that nobody had
	MoveAll      Kind = "move-all"    // all boards do, at once
	MoveOff      Kind = "move-off"    // all are off for For and come back at other addresses
	Swap         Kind = "swap"        // two boards swap addresses
	Unplug       Kind = "unplug"      // the board has no address for For
	Wipe         Kind = "wipe"        // off for For, and back with an empty disk
	Clone        Kind = "clone"       // off, and back with a copy of the card of Other
	CopyFirst    Kind = "copy-first"  // the same, while Other is off; that one comes back For later
	CopyData     Kind = "copy-data"   // off, and back with the data directory of Other
	Damage       Kind = "damage"      // off, and back with data that cannot be used
	TailLost     Kind = "tail-lost"   // off, and back with the last N entries of the log gone
	DataLost     Kind = "data-lost"   // off, and back without the data directory
	Unreadable   Kind = "unreadable"  // the disk cannot be read for For; the agent restarts
	Full         Kind = "full"        // the disk is full for For; the child dies
	ReadOnly     Kind = "read-only"   // the disk is read-only for For; the child dies
	Hang         Kind = "hang"        // the disk answers nothing for For
	SlowCopy     Kind = "slow-copy"   // for For, a member that joins there takes N s to get the database
	Clock        Kind = "clock"       // the wall clock jumps by N s
	Slow         Kind = "slow"        // the board is N times slower for For
	Leave        Kind = "leave"       // its owner asks the board to leave
	Yield        Kind = "yield"       // its owner gives the board's data up
	Voters       Kind = "voters"      // the profile asks for N voters
	Plug         Kind = "plug"        // a spare board is switched on
	OldData      Kind = "old-data"    // off, and back with data of a cluster that is long gone
	Claim        Kind = "claim"       // Other breaks for good, and its card goes on here by request; with N: a copy
	Twin         Kind = "twin"        // off, and back as the double of Other for For; 0: for good; with N: empty
	Bare         Kind = "bare"        // the board has no profile for For; with N one that cannot be used
	Diverge      Kind = "diverge"     // off, and back with a database that differs; with N it stays on
	Unsure       Kind = "unsure"      // whether the hardware is the board's cannot be told for For; the agent restarts
	Unowned      Kind = "unowned"     // the file that says whose the data is is away for For; the agent restarts
	Forget       Kind = "forget"      // what the board knew of who started which member is gone; the agent restarts
	Restart      Kind = "restart"     // the agent is asked to restart; with N all are
	SlowWrites   Kind = "slow-writes" // a write on its disk takes N ms, 0: nobody knows, for For; 0: for good
	Boards       Kind = "boards"      // the owner writes N boards into every profile
	Dead         Kind = "dead"        // the board is off for good
	Alarm        Kind = "alarm"       // etcd raises alarm N for For: 1 no space, 2 different data
	Burst        Kind = "burst"       // clients overwrite N % of the quota each second for For
	Hoard        Kind = "hoard"       // the same with new keys, which the owner deletes after For
	Stock        Kind = "stock"       // clients write N % of the quota as keys that stay
	OldCard      Kind = "old-card"    // off, and back with an image of its card of N ms before
	Unwitnessed  Kind = "unwitnessed" // the same, even where no board that is on can tell
	Profile      Kind = "profile"     // the board's own profile asks for N voters for For
	Prefer       Kind = "prefer"      // all profiles say N of a seat for the board: a bootstrap.Vote
	PreferHere   Kind = "prefer-here" // the board's own profile says N of a seat for it, and no other one does
	Zones        Kind = "zones"       // within For all profiles get the layout N: two bits for each board; 0: no zones
	CutZone      Kind = "cut-zone"    // all boards in the zone of Board are off for For
	Wedge        Kind = "wedge"       // the board's etcd answers nobody for For, and its agent goes on
	Congest      Kind = "congest"     // the leader's link is too slow for the log for For
	LossyLink    Kind = "lossy-link"  // the links of the leader and of N more boards lose packets for For
	OutOfMemory  Kind = "oom"         // the kernel kills the board's etcd for lack of memory
	SmallBoards  Kind = "small"       // the boards whose bits are set in N have little memory, and the others much
	Pile         Kind = "pile"        // the data has N thousand keys from now on
	InMemory     Kind = "in-memory"   // a new board keeps its state in memory, and gets a disk after For
	Replay       Kind = "replay"      // ten seconds of gossip from N ms before are played again for For
	Recover      Kind = "recover"     // all other voters lose their cards, and Board goes on; with N one finds its own
	Outrun       Kind = "outrun"      // Board is off for For; then a standby takes a snapshot, and the other voters lose their cards
	Trial        Kind = "trial"       // a spare board has a restored snapshot, and yields after For (test_restore.go)
	RemoveByHand Kind = "remove"      // somebody removes the board's member with etcdctl
	Downgrade    Kind = "downgrade"   // somebody enables etcd's downgrade, and cancels it after For
	Expel        Kind = "expel"       // the board is stolen, and its owner expels it; with N it goes on running
	RollBack     Kind = "roll-back"   // the agent restarts, and for For it is too old for the files on its disk
	Rotate       Kind = "rotate"      // the owner has the secret changed, and gives up the former one after For
)

// The faults of rollouts. A scenario starts one rollout at most. That fault's N says what harm the change does
// (rollout.go), and its For is the health gate's timeout. With defaultTimeout, rollout.healthy_for has its default too.
const (
	RollSettings Kind = "roll-settings" // the owner applies new settings
	RollPackage  Kind = "roll-package"  // root upgrades on all boards at once
	RollReboot   Kind = "roll-reboot"   // root installs a kernel and reboots on all boards at once
	Trigger      Kind = "trigger"       // the package fails in the role N and the way Other, once it has run for For
	Checks       Kind = "checks"        // rollout.checks has a URL; it answers For after a boot, on every N-th board
	CutAtWrite   Kind = "cut-write"     // a power cut at the N-th moment before or after a write of a record
	CutHolder    Kind = "cut-holder"    // the holder of the rollout lock is off for For
	CutLeader    Kind = "cut-leader"    // the leader's board is off for For
	Depose       Kind = "depose"        // the N-th member takes over the leadership
)

// Fault is one thing that goes wrong, or that a person does.
type Fault struct {
	At    time.Duration
	Kind  Kind
	Board int
	Other int
	N     int
	For   time.Duration
}

// inject plays a fault, if that is within the limits.
func (w *World) inject(f Fault) {
	b := w.boards[f.Board]
	if !w.survivable(f) {
		w.result.Skipped++
		w.say("skipped: %+v", f)
		return
	}
	w.chronicleNow()
	defer w.chronicleNow()
	w.say("FAULT %s board-%d other board-%d n %d for %v", f.Kind, f.Board+1, f.Other+1, f.N, f.For)
	switch f.Kind {
	case Kill:
		b.kill(max(f.For, time.Millisecond))
	case KillAtStep:
		b.killIn, b.backIn = f.N, max(f.For, time.Millisecond)
	case PowerCut:
		w.off(b, f.For, func() {})
	case Zones:
		w.declareZones(f)
	case SmallBoards:
		w.sizeBoards(f)
	case Pile:
		w.pileUp(f)
	case CutZone:
		w.cutZone(f)
	case Dead:
		b.dead = true
		b.switchOff()
	case Alarm:
		w.raise(bootstrap.Alarms(f.N), f.For)
	case Downgrade:
		w.downgrade = true
		w.after(f.For, func() { w.downgrade = false })
	case Burst, Hoard:
		w.burst(f)
	case Stock:
		w.stock(f.N)
	case Mains:
		for _, o := range w.boards {
			if o.power {
				w.off(o, f.For+w.some(20*time.Second), func() {})
			}
		}
	case Part, PartOneWay, Split:
		w.partition(f)
	case Loss:
		w.lossy = float64(f.N) / 100
		w.after(f.For, func() { w.lossy = 0 })
	case Late:
		w.late = time.Duration(f.N) * time.Second
		w.after(f.For, func() { w.late = 300 * time.Millisecond })
	case Leave:
		if b.agent != nil && !b.left {
			b.left = true
			b.agent.accept(bootstrap.RequestLeave)
			b.agent.wake(0)
		}
	case Yield:
		if b.agent != nil {
			b.agent.accept(bootstrap.RequestYield)
			b.agent.wake(0)
		}
	case Voters:
		w.asked, w.voters = formerTarget{w.voters, w.now}, f.N
	case Restart:
		for _, o := range w.boards {
			if o.agent != nil && (o == b || f.N > 0) {
				o.agent.restart = bootstrap.RestartRequest{Since: w.time(), Why: "an upgrade"}
				o.agent.wake(0)
			}
		}
	case Boards:
		w.profile = f.N
		for _, o := range w.boards {
			o.kill(time.Second + w.some(5*time.Second))
		}
	case Plug:
		b.switchOn()
	case Replay:
		w.replay(f)
	case Claim:
		w.moveCard(b, f)
	case CopyFirst:
		w.copyFirst(b, f)
	case Recover:
		w.loseQuorum(b, f)
	case Outrun:
		w.outrun(b, f)
	case Trial:
		w.tryBackup(b, f)
	case Expel:
		w.steal(b, f.N > 0)
	case Rotate:
		w.requestRotation(b, f.For)
	case RollSettings, RollPackage, RollReboot, Trigger, Checks, CutAtWrite, CutHolder, CutLeader, Depose:
		w.injectRollout(f)
	default:
		w.injectBoard(b, f)
	}
}

// injectBoard plays what befalls one board's disk, address or speed.
func (w *World) injectBoard(b *board, f Fault) {
	switch f.Kind {
	case Move, MoveAll, MoveOff, Swap, Unplug:
		w.move(b, f)
	case Wipe, Clone, CopyData, Damage, TailLost, DataLost, OldData, OldCard:
		w.off(b, f.For, func() { w.spoil(b, f) })
		if f.Kind == Clone && w.scenario.Weak {
			w.inTwo(b, f)
		}
	case Unwitnessed:
		w.unwitnessed(b, f)
	case Diverge:
		w.diverge(b, f)
	case Twin:
		own := b.hardware
		w.off(b, 5*time.Second, func() { w.spoil(b, f) })
		b.double, b.blank, b.doubledAt = w.boards[f.Other], f.N > 0, w.now+5*time.Second
		if f.For > 0 {
			w.after(5*time.Second+f.For, func() { w.settleTwin(b, own) })
		}
	case Bare, Unreadable, Unsure, Unowned, Forget, RollBack:
		w.obscure(b, f)
	case InMemory:
		b.forgets = true
		w.after(f.For, func() {
			w.off(b, 5*time.Second, func() {})
			b.forgets = false
		})
	case Full, ReadOnly:
		b.full = faultFull
		if f.Kind == ReadOnly {
			b.full = faultReadOnly
		}
		w.after(f.For, func() { b.full = faultNone })
		if b.agent != nil && b.agent.server != nil {
			w.fabric.die(b.agent.server, b.full, "the file system cannot be written")
			w.fabric.settle()
		}
	case Hang:
		w.hang(b, f)
	case SlowCopy:
		w.slowCopy(b, f)
	case SlowWrites:
		w.measured(b, f)
	case Profile:
		w.ask(b, f.N)
		w.after(f.For, func() { w.ask(b, 0) })
	case Prefer:
		for _, o := range w.boards {
			o.prefers = "" // the owner gives all one profile
		}
		b.vote = bootstrap.Vote(f.N)
		b.moved()
	case PreferHere:
		b.vote, b.prefers = bootstrap.Vote(f.N), "others"
		b.moved()
	case Congest:
		w.congest(f)
	case LossyLink:
		w.loseLinks(f)
	case OutOfMemory:
		w.exhaustMemory(b)
	case Wedge:
		w.wedge(b, f)
	case Clock:
		b.clock += time.Duration(f.N) * time.Second
	case Slow:
		b.slow = time.Duration(max(f.N, 1))
		w.after(f.For, func() { b.slow = 1 })
	case RemoveByHand:
		if lead := w.leader(); lead != nil && b.disk.dir != nil {
			w.fabric.byHand = true
			_ = w.fabric.remove(lead, b.disk.dir.member)
			w.fabric.byHand = false
		}
	}
}

// off switches a board off, does something to it, and switches it on again.
func (w *World) off(b *board, long time.Duration, then func()) {
	if !b.power {
		return
	}
	b.switchOff()
	then()
	w.after(max(long, time.Second), b.switchOn)
}

func (w *World) partition(f Fault) {
	pairs := map[[2]int]bool{}
	for i := range w.boards {
		for j := range w.boards {
			switch {
			case i == j:
			case f.Kind == Part && (i == f.Board || j == f.Board), f.Kind == PartOneWay && i == f.Board && j == f.Other,
				f.Kind == Split && (i <= f.Board) != (j <= f.Board):
				pairs[[2]int{i, j}] = true
			}
		}
	}
	for p := range pairs {
		w.cut[p]++
	}
	w.topology()
	w.after(f.For, func() {
		for p := range pairs {
			w.cut[p]--
		}
		w.topology()
	})
}

// move gives boards other addresses.
func (w *World) move(b *board, f Fault) {
	switch f.Kind {
	case Move:
		b.host = w.newHost()
	case Swap:
		o := w.boards[f.Other]
		b.host, o.host = o.host, b.host
		o.moved()
	case MoveAll:
		for _, o := range w.boards {
			o.host = w.newHost()
		}
		for _, o := range w.boards {
			o.moved()
		}
	case MoveOff:
		for _, o := range w.boards {
			if o.power {
				w.off(o, f.For+w.some(10*time.Second), func() { o.host = w.newHost() })
			}
		}
	case Unplug:
		host := b.host
		b.host = ""
		w.after(f.For, func() {
			if b.host == "" {
				b.host = host
				if w.at(host) != b && w.at(host) != nil {
					b.host = w.newHost()
				}
				b.moved()
				w.topology()
			}
		})
	}
	b.moved()
	w.topology()
}

func (b *board) moved() {
	if b.agent != nil {
		b.agent.wake(0)
	}
}

func (w *World) newHost() string {
	w.hosts++
	return "10.0." + itoa(1+w.hosts/250) + "." + itoa(1+w.hosts%250)
}
