package profiles

import (
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"time"
)

// Profile is what the owner wants of a fleet, complete with all defaults. It is
// valid only as Parse returns it: derived keys of a Profile without a secret
// do not exist, and asking for them panics.
type Profile struct {
	Cluster string // name of the cluster: letters, digits and '-', 1 to 63
	Secret  Secret // resolved, also if the profile names a file
	// SecretFile is the path as the profile gives it, "" for a secret inside the
	// profile. Where the secret is kept makes no difference to Equal.
	SecretFile string
	Boards     int // how many boards the fleet may hold at founding, 1 to 500
	Voters     int // 1, 3, 5 or 7, and at most Boards
	// VotersPrefer and NeverVote name boards that should rather than others, or never, have a seat: see Names.
	VotersPrefer, NeverVote []string
	Founding                Founding
	// AcceptDataLoss lets a board take part although its state directory lies in memory,
	// where a power cut takes its data and its part in the founding agreement.
	AcceptDataLoss bool
	// EtcdNames is etcd.names: further DNS names and IP addresses in the certificate of every board, in lower case. It
	// stands outside Etcd, which programs compare with ==.
	EtcdNames []string
	Discovery Discovery
	Network   Network
	Etcd      Etcd
	Heal      Heal
	Backup    Backup
	Endurance int64 // storage.endurance: bytes that the boards' cards can take in their life; 0: not known
	// Page is where each board shows its page and its metrics. Zero: nowhere.
	Page      netip.AddrPort
	Rollout   Rollout
	Reboot    Reboot
	OwnerKeys []string // public keys in minisign's format
	// Hostname is the template that replaces a stock host name; see [ExpandHostname]. "": none.
	Hostname string
	Zones    []Zone // sorted by name
	// AlertPing is alert.ping, or "". Its path is a secret, so print it only through [Profile.YAML].
	AlertPing string
}

// Founding says whether this board may take part in founding a cluster.
type Founding string

// The accepted values of Founding.
const (
	FoundingAuto  Founding = "auto"  // found together with the others
	FoundingNever Founding = "never" // only ever join the existing cluster of the fleet
)

// Discovery says how the boards find each other.
type Discovery struct {
	Seeds      []Seed
	MDNS       bool
	GossipPort int // TCP and UDP, 1 to 65535
}

// gossipPort is what discovery.gossip_port is by default.
const gossipPort = 7946

// Seed is a place where another board may answer.
type Seed struct {
	Host string // IP address without brackets, or a DNS name
	Port int    // 1 to 65535; the gossip port where the profile names none
}

// String is host:port, an IPv6 address in brackets.
func (s Seed) String() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

// Network says which address a board advertises. At most one field is set; none
// means the source address of the default route.
type Network struct {
	CIDR      netip.Prefix // zero: not set
	Interface string       // "": not set
}

// Etcd holds the owner's settings for etcd.
type Etcd struct {
	ClientPort, PeerPort int
	TLS                  bool
	Quota                int64         // bytes, 16 MiB to 8 GiB
	Heartbeat            time.Duration // whole milliseconds, 10 ms to 10 s; 0: auto, from what the fleet measures
	Election             time.Duration // whole milliseconds, 5 heartbeats to 50 s; 0: auto, exactly if Heartbeat is 0
	// LocalEndpoint is the loopback address that answers as the cluster on every
	// board. Zero: none.
	LocalEndpoint netip.AddrPort
	// Gateway: the client port also answers JSON over HTTP, which Patroni and APISIX speak.
	Gateway bool

	MaxRequestSize int64 // bytes in one request of a client, 1 MiB to 256 MiB
	MaxTxnOps      int   // operations in one transaction, 128 to 1,000,000

	History time.Duration // how long old revisions are kept, 1 min to 720 h
}

// Heal says how far a fleet repairs itself.
type Heal struct {
	ReplaceAfter time.Duration // a voter unseen that long loses its seat to a standby; 0: never
	ArchiveKeep  int           // archived data directories that are kept, 0 to 100
	Recover      Recovering    // who makes a new cluster from what is left, once the quorum is lost for good
	// WitnessRequired: a voter whose disk may be out of date waits for the other voters, however long that takes.
	WitnessRequired bool
	// SpaceByOrder: the boards neither compact under pressure, nor defragment, nor clear NOSPACE by themselves.
	SpaceByOrder bool
}

// Recovering says what it takes to make a new cluster from the data that is left.
type Recovering string

// The values of heal.recover.
const (
	RecoverByOrder Recovering = "order"  // the owner, who may still find a card
	RecoverProven  Recovering = "proven" // nobody, where all voters' boards are on and most live on without their data
)

// Backup says how the boards keep snapshots of the cluster's data.
type Backup struct {
	Every   time.Duration // how long the newest may be behind, at least 10 s; 0: none is taken without a request
	Keepers int           // boards that keep some, 1 to 200
	To      string        // a directory on another medium, to which snapshots are copied where it is; "" none
}

// DefaultQuota is Etcd.Quota where the profile names none.
const DefaultQuota int64 = 2 << 30

// Fleet tells which fleet a profile is of. It holds no secret and may be shown.
type Fleet struct {
	Cluster     string `json:"Cluster"`
	Fingerprint string `json:"Fingerprint"` // of the secret, see Profile.Fingerprint
}

// defaults holds every default that does not depend on another key.
func defaults() *Profile {
	return &Profile{
		Founding:  FoundingAuto,
		Discovery: Discovery{MDNS: true, GossipPort: gossipPort},
		Etcd: Etcd{
			ClientPort:    2379,
			PeerPort:      2380,
			TLS:           true,
			Quota:         DefaultQuota,
			LocalEndpoint: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 2379),
			Gateway:       true,

			MaxRequestSize: 1536 << 10,
			MaxTxnOps:      128,
			History:        time.Hour,
		},
		Heal:   Heal{ReplaceAfter: 10 * time.Minute, ArchiveKeep: 3, Recover: RecoverByOrder},
		Backup: Backup{Every: 6 * time.Hour, Keepers: 2},
		Page:   netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), 7980),

		Rollout: Rollout{Timeout: 5 * time.Minute, Probation: 24 * time.Hour},
	}
}

// fleetSize fills in what the owner left out (0) of the two numbers.
func fleetSize(boards, voters int) (int, int) {
	if voters == 0 {
		voters = 3
		if boards == 1 || boards == 2 {
			voters = 1
		}
	}
	if boards == 0 {
		boards = voters
	}
	return boards, voters
}

// Quorum is how many boards must agree on the founding plan. Among at most
// 2*Quorum-1 boards any two sets of that size share one, so that two plans
// cannot both be chosen.
func (p *Profile) Quorum() int { return max(p.Voters, p.Boards/2+1) }

// Fleet tells which fleet the profile is of. Two profiles of one fleet have
// equal values, however else they differ.
func (p *Profile) Fleet() Fleet {
	return Fleet{Cluster: p.Cluster, Fingerprint: p.Fingerprint()}
}

// JoinOnly is the profile for boards that are added later: they never found, so
// that a box of new boards on a switch of its own makes no second cluster.
func (p *Profile) JoinOnly() *Profile {
	joins := *p
	joins.Discovery.Seeds = slices.Clone(p.Discovery.Seeds)
	joins.Founding = FoundingNever
	return &joins
}

// ForBackup is the profile to keep with a snapshot. After the loss of all SD cards, new boards have to create a cluster
// with it, even if it was read from a board that only ever joins.
func (p *Profile) ForBackup() *Profile {
	backup := *p
	backup.Founding = FoundingAuto
	return &backup
}

// Equal reports whether both profiles want the same, in whatever spelling. Where the secret was read
// from is left out, the secret itself is not.
func (p *Profile) Equal(other *Profile) bool {
	if p == nil || other == nil {
		return p == other
	}
	a, b := p.Canonical(), other.Canonical()
	a.SecretFile, b.SecretFile = "", ""
	return reflect.DeepEqual(a, b)
}
