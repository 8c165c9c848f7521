package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/admission"
	"muster/bootstrap/etcd/internal/embedded"
	"muster/bootstrap/etcd/internal/etcdlog"
	"muster/bootstrap/etcd/internal/failover"
	"muster/bootstrap/etcd/internal/forkguard"
	"muster/bootstrap/etcd/internal/login"
	"muster/bootstrap/etcd/internal/memlimit"
	"muster/bootstrap/etcd/internal/offline"
)

// callWorkers is how many goroutines gRPC reuses for calls. A new goroutine has to grow its stack several times on its
// way through the interceptors, which takes a seventh of the processor time of a put. This does not limit the calls:
// when all workers are busy, gRPC starts a new goroutine as usual.
const callWorkers = 64

// stopLimit is how long a requested stop may take before the child leaves all
// the same. A leader waits up to 5 s + 2 election timeouts for a successor that
// does not answer (etcdserver.TryTransferLeadershipOnShutdown); the log on disk
// is safe at any moment, so there is nothing to lose but an election.
const stopLimit = 2 * time.Second

// Serve is the child: it reads a [Config] from in, runs etcd and returns the
// exit code, one of the Code constants, which its caller must pass to os.Exit at
// once: goroutines of etcd are still alive. Events go to out and log lines to
// logs. Each line that follows on in comes from [Child.SetWeakest] or
// [Child.CutRevoked]. The end of in, SIGTERM and the end of ctx are requests to stop. exit is
// os.Exit; it is called from etcd's goroutines after an error at level fatal or
// panic, which cannot be survived, and must not return.
//
// Serve owns its process: it changes signal handling, the garbage collector's
// settings and variables of etcd.
func Serve(ctx context.Context, in io.Reader, out, logs io.Writer, exit func(int)) int {
	return serveWith(ctx, embed.StartEtcd, in, out, logs, exit)
}

// starter is [embed.StartEtcd]. Tests wrap it to get a server that logs other lines.
type starter func(*embed.Config) (*embed.Etcd, error)

func serveWith(ctx context.Context, start starter, in io.Reader, out, logs io.Writer, exit func(int)) int {
	// Ctrl-C in a terminal reaches every process of the foreground; the parent
	// alone decides. A dead parent's pipes must not kill us in the middle of the
	// clean stop that its death begins, which SIGPIPE would do on the first
	// log line.
	signal.Ignore(syscall.SIGINT, syscall.SIGHUP, syscall.SIGPIPE)
	ctx, cancel := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer cancel()

	r := &reporter{out: out}
	var c Config
	dec := json.NewDecoder(in)
	if err := dec.Decode(&c); errors.Is(err, io.EOF) {
		return r.stopped(CodeRequested, "etcd was not started, because its standard input was closed before the "+
			"configuration arrived from the agent")
	} else if err != nil {
		return r.stopped(CodeStartError, fmt.Sprintf("etcd cannot read configuration data from the agent: %v", err))
	}
	if c.Errand != nil {
		return serveJob(ctx, c, r, exit)
	}
	level, err := zerolog.ParseLevel(c.LogLevel)
	if err != nil || c.LogLevel == "" {
		level = zerolog.InfoLevel
	}
	lg := etcdlog.NewZap(logs, level, fatalHook{r, exit, CodeFatal}, fatalHook{r, exit, CodePanic})
	clients, gate := newClientConns(c), admission.New(c.BoardMemory, c.space(strconv.IntSize))
	go func() {
		// This goroutine ends with the pipe or with the process.
		etcdlog.Lines(io.MultiReader(dec.Buffered(), in), func(line []byte) {
			if weakest := (bootstrap.WeakestMember{}); json.Unmarshal(line, &weakest) == nil {
				gate.SetWeakest(weakest)
			} else if len(line) > 0 {
				clients.cutRevoked(lg)
			}
		})
		cancel()
	}()
	if err := forkguard.CheckRaftLines(); err != nil {
		return r.stopped(CodeStartError, unsupportedEtcd(err))
	}
	return run(ctx, start, c, clients, gate, r, lg, exit)
}

// run starts etcd and stays with it to its end.
func run(ctx context.Context, start starter, c Config, clients *clientConns, gate *admission.Gate, r *reporter,
	lg *zap.Logger, exit func(int)) int {
	eras := *cmp.Or(c.Eras, &Eras{})
	guard := forkguard.New(eras.Trusted, func(why string) { exit(r.stopped(CodeUnverified, why)) })
	bound := &memlimit.LogBound{Budget: memlimit.LogBudgetFor(c.BoardMemory)}
	cfg, err := embedConfig(c, bound.Watch(guard.Watch(lg)))
	if err != nil {
		return r.stopped(CodeStartError, err.Error())
	}
	// The failover comes last: a call that waits for admission has not turned to the leader yet.
	calls := failover.New()
	users, database := login.New(calls), newStopGuard()
	access, pages := newAccessGate(), &pageSizeGuard{dir: c.Dir}
	peers := &peerReconnector{peerURL: cmp.Or(c.ListenPeerURL, c.PeerURL), lg: lg}
	denials := &denialLog{lg: lg, logged: map[denial]time.Time{}}
	cfg.GRPCAdditionalServerOptions = slices.Concat(database.options(), clients.options(), access.options(),
		users.Options(), separateCallers(), denials.options(), gate.Options(), pages.options(), peers.options(),
		calls.Options(), []grpc.ServerOption{grpc.NumStreamWorkers(callWorkers)})
	cfg.ServiceRegister = outlastClose
	if c.Gateway {
		cfg.UserHandlers = memlimit.LimitJSON(int64(cfg.MaxRequestBytes))
	}
	tuneProcess(c)
	load := &loadWatch{gate: gate, shedder: memlimit.NewShedder(c.BoardMemory, clients.sockets, gate, lg)}
	if c.BoardMemory > 0 {
		go memlimit.TuneGC(c.BoardMemory, load.shedder.Shed)
		go load.shedder.Watch(ctx)
	}
	go watchDiskWaits(ctx, r)
	// Before StartEtcd: a start with foreign IDs writes them into the data
	// directory and speaks to other members.
	seen := predictIDs(c, lg)
	if seen.known {
		if why := idMismatch(c, seen.member, seen.cluster); why != "" {
			return r.stopped(CodeForeignIDs, why)
		}
	}

	type result struct {
		e       *embed.Etcd
		err     error
		foreign string
	}
	began := make(chan result, 1)
	starting, started := context.WithCancel(ctx)
	defer started()
	if most, err := memlimit.StartMemory(c.Dir); seen.haveLog && err == nil {
		memlimit.WatchRunaway(starting, most, func(why string) { exit(r.stopped(CodeStartError, why)) })
	}
	go func() {
		if why := joinIDMismatch(ctx, c, seen); why != "" {
			began <- result{foreign: why}
			return
		}
		if err := dropPartialCopies(c.Dir); err != nil {
			lg.Warn("could not delete an incomplete copy of the database, which still takes up disk space. Will "+
				"retry when etcd next starts", zap.Error(err))
		}
		if c.Defragment && hasOtherPageSize(c.Dir) {
			cfg.BootstrapDefragThresholdMegabytes = 0
			if err := offline.Defragment(DatabasePath(c.Dir)); err != nil {
				began <- result{err: fmt.Errorf("cannot defragment the database: %w", err)}
				return
			}
		}
		if seen.haveLog {
			if err := offline.ShortenReplay(c.Dir, bound.Budget.Replay, lg); err != nil {
				lg.Warn("could not shorten the raft log replay, so etcd may use more memory while it starts. No "+
					"action is needed if it starts", zap.Error(err))
			}
		}
		if eras.Skip > 0 {
			if err := forkguard.SkipEras(c.Dir, eras.Skip, lg); err != nil {
				began <- result{err: err}
				return
			}
		}
		if c.HoldAddresses {
			if err := offline.HoldAddresses(c.Dir, lg); err != nil {
				// The list that is told shows what comes of it.
				lg.Warn("old member addresses in the raft log may override the current ones in the database. "+
					"Starting etcd anyway. If it finds no leader, run `agent doctor`", zap.Error(err))
			}
		}
		if awaitFirstMember(ctx, c); ctx.Err() != nil {
			return // run has seen it
		}
		awaitKeyPair(ctx, c.files())
		e, err := start(cfg)
		began <- result{e: e, err: err}
	}()
	var e *embed.Etcd
	select {
	case <-ctx.Done():
		// A start cannot be called off, and can hang for ever on a damaged
		// database. Leaving now is a power cut to etcd, and those are survived.
		return r.stopped(CodeRequested, "etcd was stopped while starting")
	case b := <-began:
		if b.foreign != "" {
			return r.stopped(CodeForeignIDs, b.foreign)
		}
		if b.err != nil {
			return r.stopped(CodeStartError, b.err.Error())
		}
		e = b.e
		started()
	}
	database.attach(e.Server)
	pages.server.Store(e.Server)
	denials.server.Store(e.Server)
	gate.Start(e.Server, load.shedder.CloseStalled)
	go access.settle(ctx, c, e.Server, lg)
	go users.Run(ctx, e.Server)
	go calls.Run(ctx, failover.MemberOf(e.Server))
	private, err := embedded.PrivateFieldsOf(e.Server)
	if err != nil {
		return r.stopped(CodeStartError, unsupportedEtcd(err))
	}
	go bound.Run(e.Server, private.Log)
	h := hooks{PrivateFields: private, pages: pages, calls: database,
		history: &historyWatch{guard: guard, dir: c.Dir, reported: eras.Own},
		verify: func() {
			if err := cmp.Or(guard.Verify(), bound.Verify(e.Server)); err != nil {
				exit(r.stopped(CodeFatal, unsupportedEtcd(err)))
			}
		}}
	return superviseServer(ctx, c, e, clients, load, h, access.open, seen.haveLog, r, lg)
}

// hooks are a running server's private fields, the readers of its log lines, and its guards.
type hooks struct {
	embedded.PrivateFields
	pages   *pageSizeGuard
	calls   *stopGuard
	history *historyWatch
	verify  func() // ends the process if a reader has missed a line
}

// unsupportedEtcd returns the last words for a hook that does not work.
func unsupportedEtcd(err error) string {
	return fmt.Sprintf("%v: this build contains an etcd version that Muster does not support. Install a released package", err)
}

// superviseServer reports that the server has started, launches its background tasks, and returns the exit code.
func superviseServer(ctx context.Context, c Config, e *embed.Etcd, clients *clientConns, load *loadWatch, h hooks,
	serving <-chan struct{}, haveLog bool, r *reporter, lg *zap.Logger) int {
	member, cluster := e.Server.MemberID().String(), e.Server.Cluster().ID().String()
	if why := idMismatch(c, member, cluster); why != "" {
		return r.stopped(CodeForeignIDs, why)
	}
	if err := setTCPTimeout(cmp.Or(c.ListenPeerURL, c.PeerURL),
		time.Duration(e.Config().ElectionMs)*time.Millisecond); err != nil {
		lg.Warn("could not set the TCP timeout on etcd's peer port, so unreachable peers will take longer to detect. "+
			"etcd keeps running", zap.Error(err))
	}
	// The agent never repeats a first start that was reported, so the log must have the founders by then.
	for !haveLog && c.State == embed.ClusterStateFlagNew && syncedIndex() == 0 {
		if h.verify(); !waited(ctx, e, time.After(2*time.Millisecond)) {
			return awaitExit(ctx, e, h.calls, r, lg, nil, serving, func() {})
		}
	}
	list := serverMembers(e.Server)
	if haveLog {
		// It has begun to replay the log.
		commit(e.Server)
	}
	r.send(message{Event: EventStarted, Member: member, Cluster: cluster, Members: list})
	h.history.poll(e.Server, r)
	go campaignEarly(ctx, c, e, h.Log) // nobody waits for it, as for the polls below
	go repeatAnnouncement(ctx, e.Server)
	go defragmentOnRequest(ctx, e.Server, h.pages, lg)
	go stepDownOnRequest(ctx, h.Transport)
	readyReported := make(chan struct{})
	// It ends with the request to stop or with the server. Nobody waits for it: the
	// process ends at once, and must not hang because it does.
	go pollServer(ctx, c, e, clients, load, h, list, readyReported, r)
	var intact <-chan error
	if haveLog {
		intact = startCorruptionCheck(ctx, c, e)
	}
	reportReady := func() {
		if !haveLog {
			// etcd commits every 100 ms, and a first start can take less. After a power cut the database would list
			// nobody, and [Readdress] would find nothing to correct.
			commit(e.Server)
		}
		r.send(message{Event: EventReady, Member: member, Cluster: cluster})
		close(readyReported)
	}
	return awaitExit(ctx, e, h.calls, r, lg, intact, serving, reportReady)
}

// awaitExit waits until serving is closed, reports that the server is ready, and waits for its end, or for
// the news on intact that its data differs from its peers'.
func awaitExit(ctx context.Context, e *embed.Etcd, calls *stopGuard, r *reporter, lg *zap.Logger, intact <-chan error,
	serving <-chan struct{}, reportReady func()) int {
	// Before it is ready, a server has no clients, and no leadership to hand over.
	drain, stop := func() {}, e.Server.HardStop
	for {
		select {
		case <-serving:
			serving = nil
			drain, stop = func() { drainClients(e, calls) }, e.Server.Stop
			reportReady()
		case <-ctx.Done():
			drain()
			if !within(stopLimit, stop) {
				lg.Warn("etcd took too long to stop, and is exiting without a clean shutdown. No committed writes "+
					"are lost, and no action is needed", zap.Duration("limit", stopLimit))
			}
			return r.stopped(CodeRequested, "")
		case err := <-intact:
			if err != nil && ctx.Err() == nil {
				return r.stopped(CodeDiverged, err.Error())
			}
			intact = nil
		case <-e.Server.StopNotify():
			return r.stopped(CodeStopped, stoppedWords)
		case err := <-e.Err():
			// A server that was removed closes its listeners' errors and
			// StopNotify in no particular order.
			select {
			case <-e.Server.StopNotify():
				return r.stopped(CodeStopped, stoppedWords)
			case <-time.After(stopLimit):
				return r.stopped(CodeFatal,
					fmt.Sprintf("etcd stopped because of an error in a peer or client listener: %v", err))
			}
		}
	}
}

const stoppedWords = "etcd stopped because its member was removed from the cluster"

// within runs f and says whether it returned in time. If not, f goes on in the background.
func within(limit time.Duration, f func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	select {
	case <-done:
		return true
	case <-time.After(limit):
		return false
	}
}
