package etcd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"
)

// Rehearsal is what Rehearse and Reopen work with.
type Rehearsal struct {
	Snapshot string // the file; or
	Data     string // Reopen: the data directory of a stopped member, which is only read
	Scratch  string // a directory that does not exist yet, in one that does
	Server   Config // certificates and memory of the server; the rest is filled in
}

// server is the configuration of one that nobody but this process reaches.
func (r Rehearsal) server() Config {
	c := r.Server
	c.Name, c.Dir, c.Token, c.PeerURL = "rehearsal", r.Scratch, "rehearsal", "http://127.0.0.1:1"
	return c
}

// ErrRehearsal reports that restored data differs from what it was made from.
var ErrRehearsal = errors.New("the restored data differs from the snapshot")

// Rehearse restores a snapshot, starts a server from it on a loopback address, and compares its hash of all keys with
// the snapshot's. It returns how long it took until the server was ready. The scratch directory stays behind.
func (a Subprocess) Rehearse(ctx context.Context, r Rehearsal) (time.Duration, error) {
	s, err := a.ReadSnapshot(ctx, r.Snapshot)
	if err != nil {
		return 0, err
	}
	c, begun := r.server(), time.Now()
	if _, err := a.runJob(ctx, c, job{Restore: r.Snapshot}); err != nil {
		return 0, fmt.Errorf("the test restore failed (the running cluster is not affected): %w", err)
	}
	c.Token = ""
	var ready time.Time
	err = a.serveOnce(ctx, c, func(string) error {
		ready = time.Now()
		return nil
	})
	if err == nil {
		err = a.sameKeys(ctx, c, s)
	}
	if err != nil {
		return 0, fmt.Errorf("the test restore failed (the running cluster is not affected): %w", err)
	}
	return ready.Sub(begun), nil
}

// sameKeys compares the database of a stopped server with what it was made from. The server itself cannot be asked:
// where access control is on without certificates, nobody here has a password.
func (a Subprocess) sameKeys(ctx context.Context, c Config, want Snapshot) error {
	f, err := a.runJob(ctx, c, job{HashAt: want.Revision})
	if err != nil {
		return err
	}
	// A compaction that was under way is finished by the new server.
	if is := f.Snapshot; is.Compacted == want.Compacted && is.Hash != want.Hash {
		return fmt.Errorf("%w: hash %d at revision %d, expected %d", ErrRehearsal, is.Hash, want.Revision, want.Hash)
	}
	return nil
}

// listenOnLoopback gives a server two ports that nobody uses now. Its member keeps the peer URL that it has.
func (c *Config) listenOnLoopback() error {
	scheme := "http://"
	if c.CA != "" {
		scheme = "https://"
	}
	for _, url := range []*string{&c.ListenPeerURL, &c.ClientURL} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		// Both are held until the end, so that they differ.
		defer l.Close()
		*url = scheme + l.Addr().String()
	}
	return nil
}

// serveOnce starts a server that only a loopback address reaches, waits until it has applied its whole log, calls use
// with its client URL, and stops it cleanly.
func (a Subprocess) serveOnce(ctx context.Context, c Config, use func(clientURL string) error) error {
	if err := c.listenOnLoopback(); err != nil {
		return err
	}
	child, err := Spawn(a.Argv, c, a.Log)
	if err != nil {
		return err
	}
	defer child.Kill()
	defer context.AfterFunc(ctx, child.Kill)()
	ready := false
	for e := range child.Events() {
		if ready = e.Kind == EventReady; ready {
			break
		}
	}
	if !ready {
		if <-child.Done(); ctx.Err() == nil && strings.Contains(child.Exit().LastWords, syscall.EADDRINUSE.Error()) {
			return a.serveOnce(ctx, c, use) // another program took a port since it was chosen
		}
		return errors.Join(context.Cause(ctx), fmt.Errorf("the temporary etcd exited: %s", child.Exit()))
	}
	return errors.Join(use(c.ClientURL), child.Stop(ctx))
}
