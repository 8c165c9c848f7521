package agent

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/page"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

// openPage returns this board's page; nil if the profile wants none. In a lab many boards share a machine: each is at a
// loopback address of its own then, and so is its page.
func (s *server) openPage(p *profiles.Profile, own netip.Addr, log zerolog.Logger) *page.Server {
	if !p.Page.IsValid() {
		return nil
	}
	out := page.Config{Listen: p.Page, Log: log}
	if own.IsLoopback() && p.Page.Addr().IsLoopback() {
		out.Listen = netip.AddrPortFrom(own, p.Page.Port())
	}
	if !p.Page.Addr().IsLoopback() {
		out.Token, out.Files = pageToken(p), s.pageFiles
	}
	return page.New(out, s)
}

// pageFiles are this board's certificates as they are now.
func (s *server) pageFiles() (page.Files, error) {
	v, err := s.seen()
	if err != nil {
		return page.Files{}, err
	}
	return page.Files(v.node), nil
}

// stalls is how long the loop may take for one turn. Making a new cluster from a large database takes the longest.
const stalls = 5 * time.Minute

// Alive returns an error if the loop has not come round for longer than it ever takes.
func (s *server) Alive() error {
	v, err := s.seen()
	if err != nil {
		return err
	}
	if silent := time.Since(v.state.Now); silent > stalls {
		return fmt.Errorf("the agent has decided nothing for %s", silent.Round(time.Second))
	}
	return nil
}

// EtcdMetrics copies what the etcd of this board tells Prometheus.
func (s *server) EtcdMetrics(ctx context.Context, to io.Writer) error {
	v, err := s.seen()
	if err != nil {
		return err
	}
	if v.target.local == "" {
		return page.ErrNoEtcd
	}
	return etcd.Metrics(ctx, v.target.local, v.target.files, to)
}

// pageToken opens the pages of a fleet; "" where they are for the boards alone.
func pageToken(p *profiles.Profile) string {
	if p.Page.Addr().IsLoopback() {
		return ""
	}
	return p.PageToken()
}
