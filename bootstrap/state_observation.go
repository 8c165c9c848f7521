package bootstrap

import (
	"time"

	"muster/bootstrap/founding"
	"muster/internal/problem"
)

// Observation is everything that one board knows at one instant. It holds facts; judgements are functions. A zero value
// means unknown, which is not the same as absent: no change is ever based on an unknown.
type Observation struct {
	Now  time.Time `json:"Now"`
	Want Want      `json:"Want"`
	Self Self      `json:"Self"`
	Disk Disk      `json:"Disk"`
	// The chosen founding plan; nil until this board knows it.
	Plan     *founding.Plan `json:"Plan"`
	Founding Founding       `json:"Founding"`
	// All other boards of the fleet that were ever seen, sorted by ID.
	Peers []Peer `json:"Peers"`
	// The host of each member, as far as this board has learned.
	MemberHosts []MemberHost `json:"Owners"`
	// The last member list that was stored. Only reports use it.
	Roster Roster `json:"Roster,omitzero"`
	// The last seat that this board offered as leader.
	Seat Seat `json:"Seat"`
	// An address at which another living board shows this board's ID; "": none.
	Shadow string `json:"Shadow"`
	// The gossip metadata of the board at Shadow; zero if it is unreadable.
	ShadowSays Peer `json:"ShadowSays"`
	// Many boards in gossip have not answered yet; they may be on, but are not in Peers.
	Backlog   bool       `json:"Backlog"`
	Strangers []Stranger `json:"Strangers"`
	// The profile's seeds that cannot be looked up or reached.
	FailedSeeds []FailedSeed `json:"FailedSeeds,omitempty"`
	// Recent answers to a multicast query, except this board's own from its present address.
	Beacons []Beacon `json:"Beacons"`
	// Boards that gossip shows at an address where another board answers, and those other boards.
	Contested []Beacon `json:"Contested"`
	// The error of the last effect; "" if it succeeded.
	Failed string `json:"Failed"`
	// FailedChange is the effect of Failed if that went through the quorum. It says nothing about other effects.
	FailedChange Verb    `json:"FailedChange,omitempty"`
	Etcd         Etcd    `json:"Etcd"`
	Cluster      Cluster `json:"Cluster"`
	// The members' hashes, read under the CORRUPT alarm.
	Comparison Comparison `json:"Comparison,omitzero"`
	// The member list of Founding.Rival's cluster, read if this board's own cluster is deserted.
	Other   Cluster `json:"Other"`
	Request Request `json:"Order"`
	Succession
	// RestoreFile is the snapshot beside the profile.
	RestoreFile RestoreFile `json:"RestoreFile,omitzero"`
	// This board's snapshots, newest first.
	Kept []KeptSnapshot `json:"Kept,omitempty"`

	Space       LocalSpace  `json:"Space,omitzero"`
	Maintenance Maintenance `json:"Chores,omitzero"`

	Unready      Unready        `json:"Unready,omitzero"`
	Restart      RestartRequest `json:"Restart"`
	RestartLock  RestartLock    `json:"Turn"`
	TimingInputs TimingInputs   `json:"Pacing"`
	Secret       Secrets        `json:"Secret"`
	// What living boards told this agent that they remember of this board, sorted by ID.
	WitnessAnswers []WitnessAnswer `json:"Recalled"`
	Ledger         Ledger          `json:"Ledger"`
	// etcd's reason for refusing the last change through the quorum; "": not refused.
	Refused string `json:"Refused"`
	// Ports of other boards that failed the last probe.
	Blocked []Port `json:"Blocked"`
	// The IDs of boards that have stopped answering this board's gossip, and are still listed as alive.
	Unresponsive []string `json:"Unresponsive,omitempty"`
	// Ports of this board that other boards cannot reach. Board is the one that said so.
	Unreached []Port `json:"Unreached,omitempty"`
	// Ports that another board reaches on no member. Board is the one that said so.
	Admitted []Port `json:"Admitted,omitempty"`
	// What this board has measured of its own link.
	Link Link `json:"Link,omitempty"`
	// The URLs of rollout.checks, as they answer on this board.
	Checks []Check `json:"Checks,omitempty"`
	// Warnings that the agent found on this machine.
	Local []problem.Problem `json:"Local"`
}

// Succession holds the arguments of RequestRecover.
type Succession struct {
	Gone []string `json:"gone"` // boards that the owner declared gone for good, by name or ID
	From string   `json:"from"` // the snapshot to recover from; "": this board's data
	// Survivors is the last log entry of each living board that has data and reported it, by board ID.
	Survivors map[string]LogPosition `json:"survivors"`
	// Revisions has the revision in the database of each of those boards; 0: unknown.
	Revisions map[string]int64 `json:"revisions,omitempty"`
	Chosen    bool             `json:"chosen"` // the owner wants this board's data even if another source is newer
	// Unnamed says that the owner has named no source, and From was picked as the newest.
	Unnamed bool `json:"unnamed,omitempty"`
	// With From and a working cluster: whether that cluster has taken writes, and whether the owner gives them up.
	Written Keys `json:"written,omitempty"`
	Replace bool `json:"replace,omitempty"`
	// LeastQuota is the smallest etcd.quota that a living board has reported, and LeastQuotaOn that board; 0: unknown.
	LeastQuota   int64  `json:"least_quota,omitempty"`
	LeastQuotaOn string `json:"least_quota_on,omitempty"`
}

// Want is the desired state, from the profile. The zero value means that there is no profile.
type Want struct {
	Cluster      string        `json:"Cluster"`
	Boards       int           `json:"Boards"`       // the expected number of boards at founding, 1 to 500
	Voters       int           `json:"Voters"`       // 1, 3, 5 or 7
	JoinOnly     bool          `json:"JoinOnly"`     // founding: never
	Vote         Vote          `json:"Vote"`         // the profile's preference for this board as a voter
	Preferences  string        `json:"Preferences"`  // digest of voters_prefer, never_vote and zones; "": all empty
	AcceptsLoss  bool          `json:"AcceptsLoss"`  // accept_data_loss: the state directory may be in memory
	ReplaceAfter time.Duration `json:"ReplaceAfter"` // how long a voter may be unseen before it is replaced; 0: never
	Heartbeat    time.Duration `json:"Heartbeat"`    // etcd.heartbeat; 0: auto
	GossipPort   int           `json:"GossipPort"`
	// Zones has the names of the zones, separated by spaces. Zone is this board's place among them, from 1; 0: none.
	Zones string `json:"Zones,omitempty"`
	Zone  int    `json:"Zone,omitempty"`
	// RecoverProven is `heal.recover: proven`: the boards recover by themselves once the quorum is lost for good.
	RecoverProven bool `json:"RecoverProven,omitempty"`
	// Quota is etcd.quota in bytes, as far as this system can map it. QuotaChosen says that it is not the default.
	Quota       int64 `json:"Quota,omitempty"`
	QuotaChosen bool  `json:"QuotaChosen,omitempty"`
	// SpaceByOrder is `heal.space: order`: the boards neither compact early nor defragment.
	SpaceByOrder bool `json:"SpaceByOrder,omitempty"`
	// WitnessRequired is `heal.witness: required`: a disk that may be old never starts without witnesses.
	WitnessRequired bool   `json:"WitnessRequired"`
	Problem         string `json:"Problem"` // why an existing profile is invalid; "" if it is valid
}

func (w Want) terms() founding.Terms {
	return founding.Terms{Cluster: w.Cluster, Generation: 1, Boards: w.Boards, Voters: w.Voters}
}

// Self describes this board. Patience is a random jitter below proposeAgain, drawn anew for each founding attempt, so
// that two proposers do not outbid each other for ever.
type Self struct {
	ID   string `json:"ID"`
	Life string `json:"Life"`
	Name string `json:"Name"`
	// "" while the board has none.
	Address string `json:"Address"`
	// Where its etcd would listen now; "" without an address.
	PeerURL string `json:"PeerURL"`
	// The same for clients.
	ClientURL string        `json:"ClientURL"`
	Patience  time.Duration `json:"Patience"`
	// Why this board cannot gossip; "" when it can.
	Trouble string `json:"Trouble"`
	// Why no interface has an address to advertise, or none has Address; "" if one has.
	Lacks string `json:"Lacks"`
	// The remedy for Lacks.
	Remedy problem.Steps `json:"Remedy"`
	// Why the identity file is unusable; "" if it is intact.
	Damage string `json:"Damage"`
	// A stored file that needs a newer version; "": none.
	Newer string `json:"Newer"`
	// Minor version of its etcd; 0: unknown.
	Etcd int `json:"Etcd"`
	// Former board IDs of this machine.
	Was []string `json:"Was"`
	// Bytes of memory for its agent and etcd; 0: unknown.
	Memory int64 `json:"Memory,omitempty"`
}

// DiskState is the result of inspecting the data directory.
type DiskState int

// The states of a data directory. DiskUnborn has files but no write-ahead log, so it never held a member (etcd v3.7.5
// creates member/snap before it validates the cluster).
const (
	DiskUnknown DiskState = iota
	DiskEmpty
	DiskUnborn
	DiskMember
	DiskDamaged
)

// Match is the result of comparing two identities.
type Match int

// The results. MatchUnknown means that there is nothing to compare. MatchLikely means that the hardware agrees only
// in weak fingerprints, which a copied card could also show. Fold resolves it once the board has had time to look for
// another with the same ID.
const (
	MatchUnknown Match = iota
	MatchSame
	MatchOther
	MatchLikely
)

// Past records what a board did to its data in this life, which the data itself does not show.
type Past struct {
	// Born says that a member was started in this life. From then on an empty data directory means data loss.
	Born bool `json:"born"`
	// Readdressed says that peer URLs in the stopped database were, or are about to be, rewritten, and that the quorum
	// has not confirmed this board's own URL since.
	Readdressed bool `json:"readdressed,omitempty"`
	// Doubted says that members reported diverging data in this life: see Differs.
	Doubted bool `json:"doubted,omitempty"`
	// Contested has the IDs of the clusters that this board saw work beside its own, separated by spaces. It outlasts
	// the life, because a standby begins a new one at each start.
	Contested string `json:"contested,omitempty"`
	// Intent is the operation in progress.
	Intent Intent `json:"intent,omitzero"`
	Origin
}

// Disk describes this board's state directory, read without starting etcd.
type Disk struct {
	State DiskState `json:"State"`
	// With DiskDamaged: neither a log nor a readable database, as after an interrupted first start.
	Unlogged bool `json:"Unlogged"`
	// With DiskUnknown: there is a log, and the disk answers a read of it with an I/O error.
	BadSector bool `json:"BadSector,omitempty"`
	// What is damaged or unreadable.
	Why string `json:"Why"`
	// Cluster ID in the log, hex.
	Cluster string `json:"Cluster"`
	// Member ID in the log, hex.
	Member string `json:"Member"`
	// The cluster version when the data was written, such as "3.7.0"; "": unknown.
	Etcd string `json:"Etcd"`
	// This member's peer URL in its own database.
	PeerURL string `json:"PeerURL"`
	// The member list in the database; the log may hold later changes.
	Members []Member `json:"Members"`
	// The stored fingerprints compared with this machine.
	Hardware Match `json:"Hardware"`
	// The data's ownership marker compared with this board and life.
	Signature Match `json:"Owner"`
	// The marker names this board in another life, as after the loss of board.json.
	OtherLife bool `json:"OtherLife,omitempty"`
	// The end of the log; while etcd runs, its last reported position.
	Log LogPosition `json:"Log"`
	// The log's position among the eras of its cluster.
	History History `json:"History"`
	// Watched says that this agent process created the board's present life or has run its member. The disk then cannot
	// have been rolled back.
	Watched bool `json:"Watched"`
	Past
	// Memory names the in-memory file system that holds the state directory, such as "tmpfs at /var/lib"; "" if the
	// directory is on a disk or that is unknown.
	Memory string `json:"Memory"`
	// Fixed says which subdirectory of the state directory cannot be renamed and why, such as "/var/lib/muster/etcd is
	// a mount point"; "" if none is known.
	Fixed string `json:"Fixed"`
	// Errors is the kernel's error count for the file system since it was created or last repaired; 0 also if the file
	// system keeps no count.
	Errors int `json:"Errors"`
	// Unwritable is why the state directory refuses writes, and WriteError the error of such a write.
	Unwritable Fault  `json:"Unwritable,omitempty"`
	WriteError string `json:"WriteError,omitempty"`
	// Volume is what the file system says of itself, which shows a fault before any write meets it.
	Volume Volume `json:"Volume,omitzero"`
	// Shortage is why a write of the agent or of etcd has met FaultFull.
	Shortage Shortage `json:"Shortage,omitempty"`
	// Hangs says that the agent or its etcd has waited for seconds for a disk that does nothing.
	Hangs bool `json:"Hangs,omitempty"`
}

// Intent is an operation that was begun and not finished. It is persisted so that the next agent can resume it. The
// zero value means none.
type Intent struct {
	Do      string `json:"Do"`
	Plan    string `json:"Plan,omitempty"`    // IntentFound: digest of the plan
	Member  string `json:"Member,omitempty"`  // IntentJoin: the member ID
	From    string `json:"From,omitempty"`    // IntentRecover: a snapshot's name or path; "": this board's data
	Cluster string `json:"Cluster,omitempty"` // IntentYield, IntentRecover: the cluster that is given up
	// IntentRecover with From: replace that cluster even if it works, because the owner said so or it is empty and
	// fenced.
	Displaces bool `json:"Displaces,omitempty"`
	// IntentRecover with From: members without a quorum still had data, and the snapshot was preferred to it.
	OverSurvivors bool `json:"OverSurvivors,omitempty"`
	// IntentRecover: the boards that the owner named with --gone, separated by spaces.
	Gone string `json:"Gone,omitempty"`
}

// The values of Intent.Do.
const (
	// IntentFound lasts from before etcd's first start as a founder until its log exists. IntentJoin is the same for a
	// joining member.
	IntentFound = "found"
	IntentJoin  = "join"
	// IntentArchive lasts from before a data directory is archived until the board has its new life.
	IntentArchive = "set-aside"
	// IntentLeave lasts from the request until the data is archived or the request is withdrawn. IntentLeft lasts from
	// the archiving until `agent join` is run again.
	IntentLeave = "leave"
	IntentLeft  = "left"
	// IntentYield says that this board's own quorum has confirmed, behind a fence, that no key was ever written.
	IntentYield = "yield"
	// IntentRecover lasts from the request until the new cluster's data is in place.
	IntentRecover = "recover"
)

// Founding is this board's state in the founding agreement.
type Founding struct {
	// The ballot that this board has promised, printed; "": none.
	Promised string `json:"Promised"`
	// That ballot is this board's own.
	Own bool `json:"Own"`
	// A second chosen plan that a peer has sent; nil: none.
	Rival     *founding.Plan `json:"Rival"`
	Proposing bool           `json:"Proposing"`
	// Boards that promised in the present ballot.
	Promises int `json:"Promises"`
	// Boards that accepted in it.
	Accepts int `json:"Accepts"`
	// The last rejection, as "BOARD-ID: reason".
	Rejected string `json:"Rejected"`
	// The plan relies on a promise of this board that is missing from its disk.
	Forgot bool `json:"Forgot"`
}

// FoundingOf converts the status of board self's founding machine.
func FoundingOf(m founding.Status, otherPlan *founding.Plan, self string) Founding {
	f := Founding{Rival: otherPlan, Proposing: !m.Ballot.IsZero(), Promises: m.Promises, Accepts: m.Accepts,
		Forgot: m.Forgot}
	if !m.Promised.IsZero() {
		f.Promised, f.Own = m.Promised.String(), m.Promised.Board == self
	}
	if m.LastReject.Reason != "" {
		f.Rejected = m.LastReject.Board + ": " + m.LastReject.Reason
	}
	return f
}

// Stranger is a board nearby that is not of this fleet: its cluster has another
// name, or the same name and another secret.
type Stranger struct {
	Name    string `json:"Name"` // "" if only its packets are seen
	Address string `json:"Address"`
	Cluster string `json:"Cluster"` // the name of its cluster
}

// Beacon is the answer of a nearby board, of any fleet, to a multicast query.
type Beacon struct {
	Board   string    `json:"Board"`
	Name    string    `json:"Name"`
	Address string    `json:"Address"`
	Seen    time.Time `json:"Seen"`
}
