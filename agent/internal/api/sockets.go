package api

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/statedir"
)

// StatusConnections limits each Unix user's concurrent connections to the status socket.
const StatusConnections = 16

// Sockets holds the agent's listeners. The control socket is for root and the service's group, which can also read the
// profile and its secret. The status socket is for all users, because monitoring needs neither privilege.
type Sockets struct{ control, status net.Listener }

// Listen creates the control and status sockets in runDir. The caller has locked the state directory, so a socket that
// already answers belongs to an agent with another state directory.
func Listen(runDir string) (Sockets, error) {
	path := control.SocketPath(runDir)
	if err := os.MkdirAll(runDir, 0o755); err != nil {
		return Sockets{}, fmt.Errorf("cannot create the agent's control socket: %w", err)
	}
	if c, err := net.Dial("unix", path); err == nil {
		c.Close()
		return Sockets{}, fmt.Errorf("control socket %s: %w", path, statedir.ErrInUse)
	}
	all, err := listenAt(path, 0o660)
	if err != nil {
		return Sockets{}, fmt.Errorf("cannot create the agent's control socket: %w", err)
	}
	status, err := listenAt(control.StatusSocketPath(path), 0o666)
	if err != nil {
		return Sockets{}, errors.Join(fmt.Errorf("cannot create the agent's status socket: %w", err), all.Close(), os.Remove(path))
	}
	return Sockets{all, newConnLimiter(status, StatusConnections, userOf)}, nil
}

// Serve serves both sockets until ctx ends.
func (s Sockets) Serve(ctx context.Context, daemon *Server, runDir string, log zerolog.Logger) {
	var serving sync.WaitGroup
	defer serving.Wait()
	path := control.SocketPath(runDir)
	serving.Go(func() { serveOn(ctx, s.status, daemon.statusHandler(), control.StatusSocketPath(path), log) })
	serveOn(ctx, s.control, daemon.routes().Handler(), path, log)
}

// listenAt creates a socket under a temporary name, and renames it to path once its mode is set.
func listenAt(path string, mode fs.FileMode) (net.Listener, error) {
	tmp := filepath.Join(filepath.Dir(path), fmt.Sprintf(".agent.%d", os.Getpid()))
	// A killed agent may have left either name. In a container, the next one has the same process ID.
	for _, name := range []string{path, tmp} {
		if err := os.Remove(name); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	l, err := net.Listen("unix", tmp)
	if err != nil {
		return nil, err
	}
	l.(*net.UnixListener).SetUnlinkOnClose(false)
	if err := errors.Join(os.Chmod(tmp, mode), os.Rename(tmp, path)); err != nil {
		return nil, errors.Join(err, l.Close(), os.Remove(tmp))
	}
	return l, nil
}

func serveOn(ctx context.Context, l net.Listener, handler http.Handler, path string, log zerolog.Logger) {
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: 5 * time.Second,
		MaxHeaderBytes: 4096, BaseContext: func(net.Listener) context.Context { return ctx }}
	closed := context.AfterFunc(ctx, func() {
		// Remove first: after Close this agent may exit, and the path may belong to its successor.
		os.Remove(path)
		server.Close()
	})
	defer closed()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		log.Error().Err(err).Str("socket", path).Msg("the agent stopped serving requests on a socket. etcd is not " +
			"affected, but commands that use this socket fail until the agent restarts")
	}
}
