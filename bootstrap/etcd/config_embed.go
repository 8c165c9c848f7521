package etcd

import (
	"cmp"
	"fmt"
	"math"
	"net/url"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/storage"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/admission"
	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/memlimit"
	"muster/internal/linux"
)

// DefaultQuota is the largest database, in bytes, if the configuration names none.
const DefaultQuota int64 = 256 << 20

// Periods of etcd if the configuration names none, embed.NewConfig's own.
const (
	defaultHeartbeat = 100 * time.Millisecond
	defaultElection  = time.Second
)

// watchProgress is how often a quiet watch that asks for progress learns the revision, as Kubernetes expects. With
// etcd's ten minutes it would resume at a revision that an early compaction has dropped.
const watchProgress = 5 * time.Second

// tuneProcess sets what holds for the whole process and therefore belongs into
// the child only.
func tuneProcess(c Config) {
	// The variable must be set before StartEtcd opens the log; etcd has no
	// setting for it (storage/wal/wal.go).
	wal.SegmentSizeBytes = datafile.SegmentBytes
	debug.SetGCPercent(memlimit.SizingFor(c.BoardMemory).GCPercent)
	if c.MemoryLimit > 0 {
		// Admitted responses may fill half of the board. A limit below the live heap keeps the collector running.
		LimitMemory(max(c.MemoryLimit, c.BoardMemory*7/10))
	}
	if quota := c.space(strconv.IntSize).Quota; quota > 0 {
		publishQuota(quota)
	}
	if c.RefuseOlderPeers {
		refuseOlderPeers()
	}
	raiseOOMScore()
}

// raiseOOMScore makes the kernel kill etcd rather than its agent when memory runs out, because the agent restarts etcd
// and reports the cause. It is only a preference, so errors are ignored.
func raiseOOMScore() {
	const file = "/proc/self/oom_score_adj"
	// With core dumps off, the file belongs to root (proc_pid(5)). The process has not read any key yet.
	if !linux.Dumpable() {
		_ = linux.SetDumpable(true)
		defer linux.SetDumpable(false)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return
	}
	if adj, err := strconv.Atoi(strings.TrimSpace(string(text))); err == nil {
		_ = os.WriteFile(file, []byte(strconv.Itoa(min(adj+100, 1000))), 0)
	}
}

// LimitMemory sets the soft limit in bytes of this process's Go heap, unless it
// has one: the owner's GOMEMLIMIT wins.
func LimitMemory(bytes int64) {
	if debug.SetMemoryLimit(-1) == math.MaxInt64 {
		debug.SetMemoryLimit(bytes)
	}
}

// embedConfig turns c into etcd's configuration. Everything that differs from
// embed.NewConfig is in this function and the set functions it calls.
func embedConfig(c Config, lg *zap.Logger) (*embed.Config, error) {
	e := embed.NewConfig()
	e.ZapLoggerBuilder = embed.NewZapLoggerBuilder(lg)
	e.Name, e.Dir = c.Name, c.Dir
	if err := setURLs(e, c); err != nil {
		return nil, err
	}
	setTLS(e, c)

	// With a log on disk etcd ignores these three, and a restart leaves them
	// empty; embed validates the state all the same.
	e.InitialCluster, e.InitialClusterToken = cmp.Or(c.InitialCluster, c.Name+"="+c.PeerURL), c.Token
	e.ClusterState = cmp.Or(c.State, embed.ClusterStateFlagExisting)

	e.TickMs = uint(cmp.Or(c.Heartbeat, defaultHeartbeat).Milliseconds())
	e.ElectionMs = uint(cmp.Or(c.Election, defaultElection).Milliseconds())
	// Both are etcd's defaults. They are named because founding and restart
	// times rest on them: a member that comes back does not disturb a leader,
	// and the first election does not wait a whole timeout.
	e.PreVote = true
	e.InitialElectionTickAdvance = true

	sizing := memlimit.SizingFor(c.BoardMemory)
	e.SnapshotCount, e.SnapshotCatchUpEntries = sizing.SnapshotCount, sizing.CatchUpEntries
	// Files beyond these are removed. Snapshot files are not read by 3.7.
	e.MaxSnapFiles = 2
	e.MaxWalFiles = 3
	// Off by default; without it the history of a busy key fills the quota.
	e.AutoCompactionMode = embed.CompactorModePeriodic
	e.AutoCompactionRetention = "1h"
	if c.History != 0 && c.History != time.Hour {
		e.AutoCompactionRetention = c.History.String()
	}
	e.WatchProgressNotifyInterval = watchProgress
	if c.Defragment {
		e.BootstrapDefragThresholdMegabytes = 1
	}
	e.EnableGRPCGateway = c.Gateway
	e.QuotaBackendBytes = cmp.Or(c.space(strconv.IntSize).Limit, quota(c.QuotaBytes, strconv.IntSize))
	e.MaxRequestBytes = cmp.Or(uint(c.MaxRequestBytes), e.MaxRequestBytes)
	e.MaxTxnOps = cmp.Or(uint(c.MaxTxnOps), e.MaxTxnOps)

	// One at a time: the steward makes one change of membership at a time, and
	// a joiner refuses a list with more learners than it allows itself.
	e.MaxLearners = 1
	// Refuse changes that cost the quorum (default, named because safety rests on it).
	e.StrictReconfigCheck = true

	if err := setCorruptionCheck(e); err != nil {
		return nil, fmt.Errorf("cannot configure the corruption check: %w", err)
	}
	return e, nil
}

// quota is what etcd is told. Its own default value is avoided: for exactly that one it
// maps 10 GiB of address space; any other maps quota + 10 % (storage/backend.go).
func quota(bytes int64, bits int) int64 {
	bytes = min(cmp.Or(bytes, DefaultQuota), MostQuota(bits))
	if bytes == storage.DefaultQuotaBytes {
		bytes -= 4096
	}
	return bytes
}

// space returns the quota that admission enforces, and the larger limit that etcd is told. etcd compares its limit with
// the file, which also holds history and free pages.
func (c Config) space(bits int) admission.Space {
	if !c.CompactsEarly || c.BoardMemory == 0 {
		return admission.Space{}
	}
	q := quota(c.QuotaBytes, bits)
	limit := min(q+max(q/2, bootstrap.LeastHeadroom), storage.MaxQuotaBytes)
	return admission.Space{Quota: q, Limit: quota(max(q, limit), bits)}
}

// MostQuota is the largest quota, in bytes, that a process with words of so many bits can
// keep. bbolt maps the whole database, in steps of 512 MiB, 1 GiB and 2 GiB (mmapSize in
// its db.go), and while a snapshot is taken in it maps two. A process of 32 bits has room
// for two maps of 512 MiB beside its heap, and ends where the next step does not fit. So
// the quota and the 10 % that etcd adds stay below that step.
func MostQuota(bits int) int64 {
	if bits == 32 {
		return 448 << 20
	}
	return math.MaxInt64
}

func setURLs(e *embed.Config, c Config) error {
	peer, err := url.Parse(c.PeerURL)
	if err != nil {
		return fmt.Errorf("invalid etcd peer url: %w", err)
	}
	listen, err := url.Parse(cmp.Or(c.ListenPeerURL, c.PeerURL))
	if err != nil {
		return fmt.Errorf("invalid etcd peer listen url: %w", err)
	}
	client, err := url.Parse(c.ClientURL)
	if err != nil {
		return fmt.Errorf("invalid etcd client url: %w", err)
	}
	e.ListenPeerUrls, e.AdvertisePeerUrls = []url.URL{*listen}, []url.URL{*peer}
	e.ListenClientUrls, e.AdvertiseClientUrls = []url.URL{*client}, []url.URL{*client}
	return nil
}

func setTLS(e *embed.Config, c Config) {
	if c.CA == "" {
		return
	}
	// ClientCertAuth on both: without it the peer port takes raft messages from
	// anybody.
	info := transport.TLSInfo{CertFile: c.Cert, KeyFile: c.Key, TrustedCAFile: c.CA, ClientCertAuth: true,
		CRLFile: c.Revoked}
	e.PeerTLSInfo, e.ClientTLSInfo = info, info
	// A certificate without names passes etcd's own comparison, and its holder could
	// speak raft (v3.7.5 client/pkg/transport/listener_tls.go, checkCertSAN).
	if c.PeerName != "" {
		e.PeerTLSInfo.AllowedHostnames = []string{c.PeerName}
		// That name alone makes a peer. etcd's comparison of the caller's address with its certificate would refuse a
		// board behind NAT, after looking up each of the certificate's names in DNS.
		e.PeerTLSInfo.SkipClientSANVerify = true
	}
}
