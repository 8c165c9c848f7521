package etcd

import (
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/version"

	"muster/bootstrap/etcd/internal/datafile"
)

// Config is what the child is fed with on standard input, as one JSON
// document. No secret is in it: certificates and keys are named by path.
type Config struct {
	// Name is the member's name, Dir its data directory.
	Name string `json:"name"`
	Dir  string `json:"dir"`

	// PeerURL and ClientURL are advertised, and listened on exactly as they
	// are: their hosts must be IP addresses of this board.
	PeerURL   string `json:"peer_url"`
	ClientURL string `json:"client_url"`
	// ListenPeerURL is where peers are listened for if that is not PeerURL: a
	// founder that moved before its first start must found as the member that was
	// agreed on, whose ID is made from PeerURL.
	ListenPeerURL string `json:"listen_peer_url,omitempty"`

	// InitialCluster ("name=url,name=url"), Token and State ("new" or
	// "existing") found or join a cluster. All of them are empty for a restart:
	// etcd ignores them as soon as there is a write-ahead log.
	InitialCluster string `json:"initial_cluster,omitempty"`
	Token          string `json:"token,omitempty"`
	State          string `json:"state,omitempty"`

	// StartAfter is the peer URL of the founder whose server is to answer before this one is started; empty means
	// none. It is waited for 3 s at most.
	StartAfter string `json:"start_after,omitempty"`

	// HoldAddresses: the peer URLs in the database are the ones to start with, as
	// after [Readdress], whatever the log says that the database has applied.
	HoldAddresses bool `json:"hold_addresses,omitempty"`

	// Eras keeps a member that restarts out of a forked history; nil means that it follows the first leader it meets.
	Eras *Eras `json:"eras,omitempty"`

	// WantMember and WantCluster are the IDs, in hexadecimal, that were computed
	// beforehand; empty means that there is nothing to compare with. A child
	// whose IDs differ ends with [CodeForeignIDs]: before it writes anything where
	// they can be known beforehand (a data directory, State "new", or a member of
	// the cluster to join that answers), else as soon as they are.
	WantMember  string `json:"want_member,omitempty"`
	WantCluster string `json:"want_cluster,omitempty"`

	// CA, Cert and Key are PEM files; empty means plain http. They serve peers
	// and clients alike, and both must show a certificate of the same CA. Cert
	// and Key are read again at each handshake, CA only at the start.
	CA   string `json:"ca,omitempty"`
	Cert string `json:"cert,omitempty"`
	Key  string `json:"key,omitempty"`
	// Revoked is a list of revoked certificates in DER, for both ports; empty means none.
	// It is read at each handshake, and nobody can connect while it cannot be read.
	// Only serial numbers count: etcd checks neither its signature nor its dates.
	Revoked string `json:"revoked,omitempty"`
	// PeerName is a DNS name that the certificate of a peer must have; empty means that
	// any certificate of the CA will do, a client's too.
	PeerName string `json:"peer_name,omitempty"`

	// Access lets the server settle access control before it serves clients; nil means that it stays as it is.
	Access *AccessSetup `json:"access,omitempty"`

	// Gateway: clients may also speak JSON over HTTP at the client port.
	Gateway bool `json:"gateway,omitempty"`

	// QuotaBytes is the largest size of the database; 0 means [DefaultQuota]. A process
	// of 32 bits goes by [MostQuota] where that is less.
	QuotaBytes int64 `json:"quota_bytes,omitempty"`
	// CompactsEarly says that the leader's agent compacts under pressure. Greedy writers then wait for that, and the
	// file may exceed the quota; the live data may not. It needs BoardMemory.
	CompactsEarly bool `json:"compacts_early,omitempty"`
	// History is how long old revisions are kept, in nanoseconds; 0 means an hour.
	History time.Duration `json:"history,omitempty"`
	// Defragment rewrites the database before the server starts. If that fails, so does the start.
	Defragment bool `json:"defragment,omitempty"`
	// MaxRequestBytes and MaxTxnOps limit one request of a client; 0 means etcd's 1.5 MiB and 128.
	MaxRequestBytes int64 `json:"max_request_bytes,omitempty"`
	MaxTxnOps       int   `json:"max_txn_ops,omitempty"`
	// RefuseOlderPeers keeps members with etcd before 3.7 out of raft. Set it while an adopted cluster may still have
	// a member for which [WritesV2] holds.
	RefuseOlderPeers bool `json:"refuse_older_peers,omitempty"`
	// Heartbeat and Election are etcd's two periods, whole milliseconds, the
	// same on all members, Election at least five times Heartbeat and at most
	// 50 s; 0 means etcd's 100 ms and 1 s. In JSON they are strings like "100ms".
	Heartbeat time.Duration `json:"-"`
	Election  time.Duration `json:"-"`

	// MemoryLimit is the soft limit in bytes of the child's Go heap, see
	// [LimitMemory]; 0 means none. A server raises it to 70 % of BoardMemory, because it steers its collector itself.
	MemoryLimit int64 `json:"memory_limit,omitempty"`
	// BoardMemory is how many bytes of memory the board, or the control group, has;
	// 0 means that it is not known.
	BoardMemory int64 `json:"board_memory,omitempty"`
	// WritesEvery is how often the child tells what it writes, in nanoseconds; 0 means once an hour.
	WritesEvery time.Duration `json:"writes_every,omitempty"`
	// LogLevel is the lowest level that the child writes at all: "debug", "info",
	// "warn", "error". Empty lets [Spawn] choose what its logger would show.
	LogLevel string `json:"log_level,omitempty"`

	// Errand is what [Subprocess] has the child do instead of running a server.
	Errand *job `json:"errand,omitempty"`
}

// files are the certificates with which the member calls others.
func (c Config) files() TLSFiles { return TLSFiles{CA: c.CA, Cert: c.Cert, Key: c.Key} }

// plainConfig is Config without its methods, and with periods as text.
type plainConfig struct {
	*configFields
	Heartbeat string `json:"heartbeat,omitempty"`
	Election  string `json:"election,omitempty"`
}

type configFields Config

// MarshalJSON writes the periods as text.
func (c Config) MarshalJSON() ([]byte, error) {
	p := plainConfig{configFields: (*configFields)(&c)}
	if c.Heartbeat != 0 {
		p.Heartbeat = c.Heartbeat.String()
	}
	if c.Election != 0 {
		p.Election = c.Election.String()
	}
	return json.Marshal(p)
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (c *Config) UnmarshalJSON(b []byte) error {
	p := plainConfig{configFields: (*configFields)(c)}
	if err := json.Unmarshal(b, &p); err != nil {
		return err
	}
	for _, f := range []struct {
		name, text string
		into       *time.Duration
	}{{"heartbeat", p.Heartbeat, &c.Heartbeat}, {"election", p.Election, &c.Election}} {
		if f.text == "" {
			continue
		}
		d, err := time.ParseDuration(f.text)
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		*f.into = d
	}
	return nil
}

// Version is the version of the etcd that is built in, e.g. "3.7.3".
func Version() string { return version.Version }

// Unagreed is the version of a new cluster until its leader has heard from all members (etcd v3.7.5
// server/etcdserver/version/monitor.go, decideClusterVersion).
func Unagreed() string { return version.MinClusterVersion }

// parseID reads a member's ID as etcdctl prints it.
func parseID(id string) (uint64, error) {
	n, err := strconv.ParseUint(id, 16, 64)
	if err != nil {
		return 0, fmt.Errorf("member %q: not a valid member ID", id)
	}
	return n, nil
}

// sameID compares two IDs in hexadecimal as numbers, so that padding and case
// do not matter. What is not a number is equal to nothing.
func sameID(a, b string) bool {
	x, errX := parseID(a)
	y, errY := parseID(b)
	return errX == nil && errY == nil && x == y
}

// Eras is the part of a configuration that keeps a member out of a history that lacks its committed entries.
type Eras struct {
	// Trusted are the eras in which the member follows a leader. Empty means that it follows the first one that it
	// meets.
	Trusted []uint64 `json:"trusted,omitempty"`
	// Own is the era of the member's last committed entry.
	Own uint64 `json:"own,omitempty"`
	// Skip is the number of eras by which the term on disk is raised before the start.
	Skip uint64 `json:"skip,omitempty"`
}

// Minor is the 6 in 3.6.1, or 0 if the version is not known: all versions that matter begin with 3. Members whose
// versions differ only behind it read each other's data.
func Minor(version string) int { return datafile.Minor(version) }
