package postgresql

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/user"
	"reflect"
	"strconv"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/dumps"
	"muster/agent/internal/wake"
	"muster/agent/postgresql/decision"
	"muster/internal/linux"
)

const (
	statePath     = "/state"
	fleetPath     = "/fleet"
	departurePath = "/departure"
	gatePath      = "/gate"
	dumpPath      = "/dump"
	dailyDumpPath = "/dump/daily"
	loadPath      = "/load"
)

const (
	// fleetLifetime is how long the agent's last word counts. It speaks every few seconds.
	fleetLifetime = 15 * time.Second
	// departureLifetime lets PostgreSQL start again if a reboot does not happen after all.
	departureLifetime = 2 * time.Minute
	// stateLifetime is longer than any pass, unless the disk hangs.
	stateLifetime = time.Minute
	agentUser     = "_muster"
)

// State is the service's answer to every request that is not about a dump.
type State struct {
	Report    decision.Report    `json:"report"`
	Progress  decision.Progress  `json:"progress"`
	Departure decision.Departure `json:"departure"`
	Daily     dumps.Daily        `json:"daily"`
	// Login is Patroni's user in etcd while the service cannot read its keys, and "" otherwise.
	Login string `json:"login"`
}

// shared is what the loop and the socket's handlers exchange.
type shared struct {
	wake wake.Signal

	mu        sync.Mutex
	state     State
	published time.Time
	fleet     decision.Fleet
	heard     time.Time
	departing time.Time     // when a departure was last asked for
	gate      chan struct{} // nil unless Patroni's unit is waiting
	// local and primary are zero while they are unknown.
	local, primary target
}

func (s *shared) aim(local, primary target) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.local = local
	s.primary = primary
}

func (s *shared) targets() (local, primary target) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.local, s.primary
}

// origin does not expire like the rest of the agent's word, because an older one still identifies the fleet.
func (s *shared) origin() json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.fleet.Origin
}

func (s *shared) publish(state State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state = state
	s.published = time.Now()
}

func (s *shared) current() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.published) > stateLifetime {
		return State{}
	}
	return s.state
}

func (s *shared) news() (fleet *decision.Fleet, departing bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.heard) < fleetLifetime {
		fleet = new(s.fleet)
	}
	return fleet, time.Since(s.departing) < departureLifetime
}

func (s *shared) hear(fleet decision.Fleet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !reflect.DeepEqual(fleet, s.fleet) {
		s.wake.Send()
	}
	s.fleet = fleet
	s.heard = time.Now()
}

func (s *shared) setDeparture(asked time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if asked.IsZero() || time.Since(s.departing) >= departureLifetime {
		s.wake.Send()
	}
	s.departing = asked
}

func (s *shared) isWaiting() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.gate != nil
}

func (s *shared) openGate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gate != nil {
		close(s.gate)
		s.gate = nil
	}
}

// awaitGate reports whether the loop has opened the gate before ctx ended.
func (s *shared) awaitGate(ctx context.Context) bool {
	gate := make(chan struct{})
	s.mu.Lock()
	s.gate = gate
	s.mu.Unlock()
	s.wake.Send()
	select {
	case <-gate:
		return true
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gate == gate {
		s.gate = nil
	}
	return false
}

// listen lets every user connect, because the service and the agent share no group. trusted then checks each caller.
func listen() (net.Listener, error) {
	if err := os.Remove(socketPath); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	listener, err := net.Listen("unix", socketPath)
	if err != nil {
		return nil, fmt.Errorf("cannot create the service's socket: %w", err)
	}
	return trustedListener{listener}, os.Chmod(socketPath, 0o666)
}

// trustedListener accepts root, the agent, and the service's own user.
type trustedListener struct{ net.Listener }

func (l trustedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil || trusted(conn.(*net.UnixConn)) {
			return conn, err
		}
		conn.Close()
	}
}

func trusted(conn *net.UnixConn) bool {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false
	}
	var uid int
	if raw.Control(func(fd uintptr) { _, uid, err = linux.Peer(int(fd)) }) != nil || err != nil {
		return false
	}
	if uid == 0 || uid == os.Getuid() {
		return true
	}
	agent, err := user.Lookup(agentUser)
	return err == nil && agent.Uid == strconv.Itoa(uid)
}

func serve(ctx context.Context, listener net.Listener, s *shared, log zerolog.Logger) {
	mux := handler(s)
	handleDumps(mux, s, log)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	context.AfterFunc(ctx, func() { server.Close() })
	_ = server.Serve(listener) // it ends only when it is closed
}

func handler(s *shared) *http.ServeMux {
	mux := http.NewServeMux()
	route := func(pattern string, do func(*http.Request) error) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := do(r); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			_ = json.NewEncoder(w).Encode(s.current()) // the caller may be gone
		})
	}
	route("GET "+statePath, func(*http.Request) error { return nil })
	route("PUT "+fleetPath, func(r *http.Request) error {
		var fleet decision.Fleet
		if err := json.NewDecoder(http.MaxBytesReader(nil, r.Body, 4<<20)).Decode(&fleet); err != nil {
			return err
		}
		s.hear(fleet)
		return nil
	})
	route("PUT "+departurePath, func(*http.Request) error { s.setDeparture(time.Now()); return nil })
	route("DELETE "+departurePath, func(*http.Request) error { s.setDeparture(time.Time{}); return nil })
	route("GET "+gatePath, func(r *http.Request) error {
		if !s.awaitGate(r.Context()) {
			return r.Context().Err()
		}
		return nil
	})
	return mux
}
