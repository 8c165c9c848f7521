package page

import (
	"context"
	"crypto/tls"
	"embed"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/rs/zerolog"
	"golang.org/x/net/netutil"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/internal/problem"
)

const (
	listenAgain = 5 * time.Second // between attempts to listen
	headerTime  = 5 * time.Second // for a request to begin
	// readers is how many connections there are at a time. A browser takes one, or two while the page loads.
	readers = 64
)

// Board is what the page shows. An error means that the agent cannot answer now, and why.
type Board interface {
	Status(context.Context) (control.Status, error)
	Events(ctx context.Context, after uint64) ([]control.Event, error)
	// Alive returns an error if the agent decides nothing any more.
	Alive() error
	// EtcdMetrics copies what the etcd of this board says to Prometheus. The error wraps ErrNoEtcd if none runs here.
	EtcdMetrics(context.Context, io.Writer) error
}

// ErrNoEtcd says that no etcd runs on this board.
var ErrNoEtcd = errors.New("etcd is not running on this board")

// Config is what New needs.
type Config struct {
	Listen netip.AddrPort
	// Local is a loopback address at which the page stays plain HTTP while Listen is for other computers; zero: none.
	Local netip.AddrPort
	// Token and Files are for a page that other computers can reach; both are zero on a loopback address. A reader
	// needs the token, or a certificate of the authority in Files.CA that is not revoked.
	Token string
	Files func() (Files, error) // read at each use: the files change with addresses, revocations and the secret
	Log   zerolog.Logger
}

// Files names PEM files, and the list of revoked certificates in DER.
type Files struct{ CA, Cert, Key, Revoked string }

// Server is the page of one board.
type Server struct {
	config  Config
	board   Board
	latest  latest[control.Status]
	process *prometheus.Registry // figures of the agent's own process

	mu    sync.Mutex
	token string
	fault error // why it cannot listen; nil if it does
}

//go:embed static
var static embed.FS

// New makes a page that listens once it runs.
func New(c Config, b Board) *Server {
	s := &Server{config: c, token: c.Token, board: b, latest: latest[control.Status]{ask: b.Status},
		process: prometheus.NewRegistry()}
	s.process.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return s
}

// Run listens until ctx ends, and again if the address is taken.
func (s *Server) Run(ctx context.Context) {
	var serving sync.WaitGroup
	defer serving.Wait()
	at, local := s.config.Listen, s.config.Local
	if local.IsValid() && (!at.Addr().IsUnspecified() || at.Port() != local.Port()) {
		serving.Go(func() {
			// No warning if it is taken: that may be why the owner chose another port.
			if l := listen(ctx, local, func(error) {}); l != nil {
				s.serve(ctx, l, true)
			}
		})
	}
	l := listen(ctx, at, s.listens)
	if l == nil {
		return
	}
	if s.config.Files == nil {
		s.serve(ctx, l, true)
		return
	}
	plain, secure := plainOrTLS(l)
	serving.Go(func() { s.serve(ctx, plain, true) })
	s.serve(ctx, tls.NewListener(secure, &tls.Config{MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.tls() }}), false)
}

// listen tries until it listens, and reports each outcome. It returns nil if ctx ends first.
func listen(ctx context.Context, at netip.AddrPort, report func(error)) net.Listener {
	for ctx.Err() == nil {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", at.String())
		report(err)
		if err == nil {
			return netutil.LimitListener(l, readers)
		}
		wake.Sleep(ctx, listenAgain)
	}
	return nil
}

func (s *Server) listens(fault error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fault = fault
}

// Warning tells why the page cannot be read, or "".
func (s *Server) Warning() string { return s.Problem().Text() }

// Problem is the warning with its fields.
func (s *Server) Problem() problem.Problem {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fault == nil {
		return problem.Problem{}
	}
	return problem.Page.Found("this board cannot serve its dashboard: " + s.fault.Error()).
		Because(problem.AddressInUse.Remedy("page.listen"))
}

// URL is where a browser finds the page of a board at that address, without the token.
func (s *Server) URL(board string) string {
	at := s.config.Listen
	host := at.Addr().String()
	if at.Addr().IsUnspecified() {
		host = board
	}
	scheme := "http"
	if s.config.Files != nil {
		scheme = "https"
	}
	return fmt.Sprintf("%s://%s/", scheme, net.JoinHostPort(host, fmt.Sprint(at.Port())))
}

// Token opens the page from other computers; "" where it is for this board alone.
func (s *Server) Token() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.token
}

// SetToken lets the page be opened by another token from now on.
func (s *Server) SetToken(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.token = token
}

// serve answers until ctx ends. local says that all connections of l come from this board.
func (s *Server) serve(ctx context.Context, l net.Listener, local bool) {
	if err := serveHTTP(context.WithValue(ctx, fromBoard{}, local), l, s.handler()); err != nil {
		s.config.Log.Error().Err(err).Msg("the dashboard's web server has stopped. etcd is not affected. To serve " +
			"the dashboard and metrics again, run `agent service restart`")
	}
}

// serveHTTP returns nil when ctx ends.
func serveHTTP(ctx context.Context, l net.Listener, handler http.Handler) error {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: headerTime, IdleTimeout: time.Minute,
		MaxHeaderBytes: 16 << 10, BaseContext: func(net.Listener) context.Context { return ctx },
		// Whoever connects and says nothing of use would fill the log.
		ErrorLog: log.New(io.Discard, "", 0)}
	stop := context.AfterFunc(ctx, func() { server.Close() })
	defer stop()
	if err := server.Serve(l); ctx.Err() == nil {
		return err
	}
	return nil
}

// tls asks for a certificate and does without: a browser has none.
func (s *Server) tls() (*tls.Config, error) {
	files, err := s.config.Files()
	if err != nil {
		return nil, err
	}
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		return nil, err
	}
	readers, err := files.authorities()
	if err != nil {
		return nil, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}, ClientCAs: readers,
		ClientAuth: tls.VerifyClientCertIfGiven}, nil
}

// handler answers all that the page has.
func (s *Server) handler() http.Handler {
	mux := dashboard{s.look, s.admits}.routes()
	mux.HandleFunc("GET /metrics", s.metrics)
	mux.HandleFunc("GET /metrics/etcd", s.etcdMetrics)
	mux.HandleFunc("GET /sd", s.targets)
	mux.HandleFunc("GET "+AddressPath, s.address)
	mux.HandleFunc("GET /healthz", s.healthy)
	mux.HandleFunc("GET /readyz", s.ready)
	return s.authorize(mux)
}

// AddressPath is the route of this board's address. A laptop that has logged in to the board with ssh needs it to find
// the gossip port, which is not open on loopback.
const AddressPath = "/address"

func (s *Server) address(w http.ResponseWriter, r *http.Request) {
	status, err := s.latest.status(r.Context())
	if err != nil || status.Board.Address == nil {
		http.Error(w, "this board's address is not known", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/plain")
	_, _ = io.WriteString(w, *status.Board.Address) // a reader that went away is its own problem
}

// healthy answers whether the agent itself works: a supervisor that restarts it can go by that.
func (s *Server) healthy(w http.ResponseWriter, _ *http.Request) { say(w, s.board.Alive()) }

// ready answers whether clients on this board can read and write now.
func (s *Server) ready(w http.ResponseWriter, r *http.Request) {
	status, err := s.latest.status(r.Context())
	switch {
	case err != nil:
	case status.Cluster.Quorum == nil || !*status.Cluster.Quorum:
		err = errors.New(status.Board.Why)
	case status.Margin.Stopped:
		err = errors.New(status.Margin.Text)
	}
	say(w, err)
}

func say(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

// latest shares one status among all who ask at about the same time: each costs a read through the quorum.
type latest[T any] struct {
	ask func(context.Context) (T, error)

	mu   sync.Mutex
	at   time.Time
	last T
	err  error
}

// fresh is how old a status may be for the next who asks.
const fresh = time.Second

func (l *latest[T]) status(ctx context.Context) (T, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.at) > fresh {
		// Whoever asks first may go away; the others wait for the answer too.
		l.last, l.err = l.ask(context.WithoutCancel(ctx))
		l.at = time.Now()
	}
	return l.last, l.err
}
