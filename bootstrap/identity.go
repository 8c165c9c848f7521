package bootstrap

import (
	"fmt"
	"maps"
	"time"
)

// peerScanTime is how long a board looks for others before what rests on having seen them all is
// judged: gossip finds living boards within a second or two.
const peerScanTime = 5 * time.Second

// recognise decides whose an identity is for which only weak fingerprints speak: this
// board's own, unless another living board shows the same ID. The answer takes the place
// of MatchLikely as soon as there was time to look.
func (s State) recognise(prev State) State {
	if s.Disk.Copy && s.Disk.Hardware != MatchUnknown {
		s.Disk.Hardware = MatchOther
	}
	if s.Disk.Hardware != MatchLikely {
		s.Copied = false
		return s
	}
	s.Copied = prev.Copied || lasts(s.Shadowed, s.Now, cloneAfter) || namesake(s) != nil
	switch {
	case s.Copied:
		s.Disk.Hardware = MatchOther
	case s.twinMayBeHidden():
	case s.Shadow == "" && !s.Here.IsZero() && s.Now.Sub(s.Here) >= s.looksForOriginal():
		s.Disk.Hardware = MatchSame
	}
	return s
}

// firstChangeWait is how long a member looks for its original the first time that its weak fingerprints change. Boards that
// get power together boot within seconds of each other, and an original that comes in time keeps its member.
const firstChangeWait = 10 * time.Second

// looksForOriginal is short where fingerprints have changed before: such a board draws an address at each boot.
func (s State) looksForOriginal() time.Duration {
	if s.Disk.State == DiskMember && s.Disk.Changes == 0 {
		return firstChangeWait
	}
	return discoveryWait
}

// Fits says whether a machine is the one that the identity on its disk was made on: what the decision has concluded
// where only weak fingerprints speak, else what the fingerprints say.
func Fits(s State, found Match) Match {
	if (found == MatchLikely || s.Disk.Copy) && s.Disk.Hardware != MatchUnknown {
		return s.Disk.Hardware
	}
	return found
}

// usesHardwareID reports whether this board gossips under the ID of its hardware, not the one on its disk.
func (s State) usesHardwareID() bool { return s.Disk.Hardware == MatchOther }

// recognising waits until it is clear whether another living board has this one's ID.
func recognising(s State) Action {
	if s.Self.PeerURL == "" {
		return noAddress(s)
	}
	a := Action{Do: Wait, Row: Clone, WaitsFor: []string{"boards"}, Again: recheckInterval,
		Why: "there is no serial number or MAC address that would tell this board from a copy; it looks for another " +
			"living board with the same ID",
		Hint: "this clears up on its own"}
	if s.Shadow != "" {
		a.Why, a.WaitsFor = "another living board at "+s.Shadow+" has the same ID, and there is no serial number or "+
			"MAC address to tell whose it is", []string{s.Shadow}
	}
	return a
}

// unrecognised waits where there is nothing to compare this hardware by.
func unrecognised(s State) Action {
	a := Action{Do: Wait, Row: Clone, WaitsFor: []string{"hardware"},
		Why: "cannot tell yet whether this disk belongs to this board: there is no serial number or MAC address " +
			"to compare",
		Hint: "a network interface that appears late is noticed automatically; if the agent had an --identity " +
			"before, start it with the same one"}
	if ClaimRefusal(s) == "" {
		a.Hint += "; if this disk belongs to this board, run `agent claim` here"
	}
	return a
}

// claim takes this hardware for that of the identity and the data on its disk.
func claim() Action {
	return Action{Do: Claim, Row: Clone, Why: "the owner claims the data on this disk for this board"}
}

// StillLooks reports whether this board has not looked for others for long enough to have seen all that are on.
func StillLooks(s State) bool {
	return s.Self.PeerURL != "" && (s.Here.IsZero() || s.Now.Sub(s.Here) < peerScanTime)
}

// maxBacklogWait is how long after its start a board minds a backlog. Whoever has the secret can make up boards that never
// answer, and a stolen board must not escape being expelled that way.
const maxBacklogWait = time.Minute

// BacklogRefusal says why this board cannot judge an order that rests on having seen all living boards, or "".
func BacklogRefusal(s State) string {
	if !s.Backlog || lasts(s.Here, s.Now, maxBacklogWait) {
		return ""
	}
	return "many boards have not answered this one yet, so it does not know which are on; try again in a minute"
}

// eitherOrder names the ways out where the owner alone knows whose the data is.
func eitherOrder(s State) string {
	if ClaimRefusal(s) != "" {
		return yieldHint
	}
	return "if this data belongs to this board, run `agent claim` here, which keeps it; " + yieldHint
}

// copied decides for a board whose identity was made on other hardware.
func copied(s State) Action {
	const say = "the identity on this disk was made on other hardware: this card was copied or moved"
	if !s.Disk.Born && (s.Disk.State == DiskEmpty || s.Disk.State == DiskUnborn) {
		// Nothing but promises to found is on it, and those are kept.
		a := archiveData(s, Clone, say+"; this board takes an identity of its own")
		a.Copied = a.Do == SetAside
		return a
	}
	// Only a copy that took itself for the original can have a running etcd, which ends first.
	runs := s.Disk.Copy && (s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning) && s.Cluster.known(s.Now)
	a := archiveIf(s, Clone, withoutMe(s) || runs, say,
		"this board does not start the data by itself, and no cluster that has it answers; put the card back, or "+
			"switch on the boards of its cluster; "+eitherOrder(s))
	a.Copied = a.Do == SetAside
	return a
}

// foreign decides for data that another board or another life of this one made.
func foreign(s State) Action {
	return archiveIf(s, Clone, withoutMe(s), "the data directory was made by another board or another life of this one",
		"it is never started here; put it back on its own board, or switch on the boards of its cluster; "+yieldHint)
}

// unmarked decides for data that does not say which board made it. Where no member of this board was ever started,
// somebody put it there: most likely it is a cluster that works, made by hand, and its owner must not be led to give
// it up.
func unmarked(s State) Action {
	const say = "the data directory does not say whose it is: its owner.json is missing or cannot be read"
	if s.Disk.Born || s.Plan != nil && clusterID(s.Plan) == s.Disk.Cluster {
		return awaitYield(s, Clone, say, "it is never started on a guess; put the file back; "+eitherOrder(s))
	}
	return awaitYield(s, Clone, "the data directory holds a member that no agent made, probably of a cluster that "+
		"was set up by hand: it has no owner.json",
		"nothing here is touched; move the directory back to where its own etcd finds it, start that, and let "+
			"`agent adopt` take the member over")
}

// twinAfter is how long this board's own ID may be seen alive elsewhere before it is a twin. State.Shadow is where that
// is (discovery/boards.go): it counts once a board has answered there, or at once if its version answers no questions.
const twinAfter = 20 * time.Second

// twinConfirmed reports whether another board has lived with this one's ID for long enough.
func (s State) twinConfirmed() bool { return lasts(s.Shadowed, s.Now, twinAfter) }

// anotherIdentity is what the owner of two boards with one ID can do.
const anotherIdentity = "give one of the two another identity: write MUSTER_IDENTITY=NAME, with any name, into its " +
	"/etc/default/muster, and restart its agent"

// besideTwin holds until one of the two boards has an identity of its own.
func besideTwin(s State) Action {
	if besideCopy(s) || besideOriginal(s) {
		which := map[bool]string{true: "that one", false: "this one"}[besideCopy(s)]
		return hold(Twin, "another living board at "+s.Shadow+" has the same board ID; "+which+" is the copy, and "+
			"may hold the newest data", copyGivesWay+": switch them on; if there are no other voters, keep the copy "+
			"and switch the original off")
	}
	return hold(Twin, "another living board at "+s.Shadow+" has the same board ID",
		anotherIdentity+"; or, where one is a copy, stop its agent, remove its state directory, and start it")
}

// watchTwins keeps which board IDs are or were lately shown by two boards.
func (s State) watchTwins(prev State) State {
	twins := maps.Clone(prev.Twins)
	maps.DeleteFunc(twins, func(_ string, at time.Time) bool { return s.Now.Sub(at) >= twinWindow })
	note := func(board string) {
		if twins == nil {
			twins = map[string]time.Time{}
		}
		twins[board] = s.Now
	}
	for _, p := range s.Peers {
		if p.Alive && p.Doubled {
			note(p.ID)
		}
	}
	if s.twinConfirmed() && !s.Disk.Overtaken { // else the member is to be removed as soon as the copy has given way
		note(s.Self.ID)
	}
	if s.Twins = twins; len(twins) == 0 {
		s.Twins = nil
	}
	return s
}

// IsTwin says, for this board's badge, that another living board shows this one's ID or
// lately did.
func IsTwin(s State) bool { return s.doubled(s.Self.ID) }

// besideShadow waits until it is clear whether this board's ID at another
// address is its own past or a twin.
func besideShadow(s State, row Row) Action {
	return Action{Do: Wait, Row: row, Why: "a living board at " + s.Shadow +
		" has the same board ID, so etcd is not started here",
		Hint:     "if this board has just changed its address, this clears up by itself",
		WaitsFor: []string{s.Shadow}, Again: time.Second}
}

// twinWindow is how long nothing irreversible rests on what is seen of a board ID that
// two boards showed: one of the two may only be restarting.
const twinWindow = 10 * time.Minute

// namesake is another living board that shows the ID on this board's disk, seen by one that
// gossips under the ID of its hardware; nil: none does.
func namesake(s State) *Peer {
	if p := peerByID(s.Peers, s.Self.ID); p != nil && p.Alive {
		return p
	}
	return nil
}

// otherHost is another living board that shows the member on this board's disk as its own; nil: none does.
func otherHost(s State) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Member != "" && p.Member == s.Disk.Member {
			return &s.Peers[i]
		}
	}
	return nil
}

// livesElsewhere names the living board that has the ID or runs the member on this disk; "" none is
// seen.
func livesElsewhere(s State) string {
	if s.Shadow != "" {
		return "another living board at " + s.Shadow + " has the board ID of this data"
	}
	if s.twinMayBeHidden() {
		return "another board was just seen with the board ID of this data, and may only use another secret by now"
	}
	if p := namesake(s); p != nil {
		return fmt.Sprintf("%s at %s lives, and has the board ID of this data", p.Name, p.Address)
	}
	if p := otherHost(s); p != nil {
		return fmt.Sprintf("%s at %s lives, and has the member of this data", p.Name, p.Address)
	}
	if s.Cluster.known(s.Now) && s.Cluster.ID == s.Disk.Cluster && !s.Cluster.lists(s.Disk.Member) {
		return "the quorum does not list the member of this data any more"
	}
	return ""
}

// twinMayBeHidden reports whether another board with this one's ID may be there still, though it is not seen any more: it may
// use a secret already that this board does not understand yet.
func (s State) twinMayBeHidden() bool {
	return s.Secret.Epoch.Open() && !s.Parted.IsZero() && s.Now.Sub(s.Parted) < cloneAfter
}

// doubled reports whether two boards show, or lately showed, a board's ID, or that one of them
// says so: which of them is seen at an instant says nothing of the other.
func (s State) doubled(board string) bool {
	if p := peerByID(s.Peers, board); p != nil {
		return s.shownTwice(*p)
	}
	return s.shownTwice(Peer{ID: board})
}

// shownTwice is doubled for a peer that is at hand.
func (s State) shownTwice(p Peer) bool {
	at := s.Twins[p.ID]
	return !at.IsZero() && s.Now.Sub(at) < twinWindow || p.Alive && p.Twin
}

// A copy of a card on weak hardware takes the identity for its own if the original is off. Once both are on they can
// tell which is which: the copy has counted one more change of hardware than the original. Then
//
//  1. the original notes that its data is out of date, if the copy has its member, and shows that it is the original;
//  2. the copy notes that it is one, once the cluster can do without it, and goes on as any clone;
//  3. the original keeps the board ID. It sets out-of-date data aside, and takes a seat as a new member.

// Origin is what a board keeps on its disk to tell the original of a card from a copy.
type Origin struct {
	// Changes counts how often this identity was kept although a weak fingerprint had changed.
	Changes int `json:"hardware_changes,omitempty"`
	// Copy says that the original of this card has shown itself.
	Copy bool `json:"copy,omitempty"`
	// Overtaken says that a copy of this card has had its member, and may have voted and acknowledged writes since.
	Overtaken bool `json:"overtaken,omitempty"`
}

// noted adds what follows from the sight of another board with this one's ID.
func (o Origin) noted(s State) Origin {
	o.Overtaken = o.Overtaken || overtakenNow(s)
	o.Copy = o.Copy || besideOriginal(s) && dispensable(s)
	return o
}

// besideCopy reports whether another board with this one's ID is a copy of it.
func besideCopy(s State) bool {
	return s.Shadow != "" && s.Disk.Hardware == MatchSame && s.ShadowSays.Changes > s.Disk.Changes
}

// besideOriginal reports whether another board with this one's ID has found that this one is its copy.
func besideOriginal(s State) bool {
	return s.Shadow != "" && s.Disk.Hardware == MatchSame && s.ShadowSays.Original &&
		s.ShadowSays.Changes < s.Disk.Changes
}

// overtakenNow reports whether a copy has the member whose data lies here unused. The only voter's data is never out of
// use: no quorum of others could replace it.
func overtakenNow(s State) bool {
	runs := s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning
	return besideCopy(s) && s.Disk.State == DiskMember && s.ShadowSays.Member == s.Disk.Member && !runs &&
		!singleVoter(s)
}

// showsOriginal reports whether this board tells its copy to give way. Once the copy has done so nothing else would
// show that the data here is out of date, so that must be on the disk first.
func showsOriginal(s State) bool { return besideCopy(s) && (s.Disk.Overtaken || !overtakenNow(s)) }

// dispensable reports whether the cluster keeps its quorum, and so every acknowledged write, if this board's member
// stops for good.
func dispensable(s State) bool {
	if s.Disk.State == DiskEmpty && !s.Disk.Born {
		return s.Etcd.Proc == ProcStopped
	}
	well := 0
	for _, m := range s.Cluster.Members {
		if p := memberPeer(s, m.ID); !m.Learner && m.ID != s.Disk.Member && p != nil && p.Alive && p.Healthy {
			well++
		}
	}
	return s.Cluster.known(s.Now) && well > s.Cluster.voters()/2
}

// overtaken decides for the original of a card whose copy has had the member. Rule 5 forbids starting it here.
func overtaken(s State) Action {
	if s.Shadow != "" {
		return Action{Do: Wait, Row: Twin, WaitsFor: []string{s.Shadow}, Again: recheckInterval, Hint: copyGivesWay,
			Why: "a copy of this board's card at " + s.Shadow + " has its member, so etcd is not started here"}
	}
	return archiveIf(s, Twin, withoutMe(s) && s.Cluster.AsOf.After(s.Parted),
		"a copy of this board's card has had its member, so the data here may lack acknowledged writes",
		"switch on the other voters: a quorum of them replaces it; or switch the copy on again; "+eitherOrder(s))
}

const copyGivesWay = "the copy gives way by itself once the other voters are a quorum without it"
