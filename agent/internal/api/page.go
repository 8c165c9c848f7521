package api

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

// OpenPage returns this board's page; nil if the profile wants none. In a lab many boards share a machine: each is at a
// loopback address of its own then, and so is its page.
func (s *Server) OpenPage(p *profiles.Profile, own netip.Addr, log zerolog.Logger) *page.Server {
	if !p.Page.IsValid() {
		return nil
	}
	out := page.Config{Listen: p.Page, Log: log}
	if own.IsLoopback() && p.Page.Addr().IsLoopback() {
		out.Listen = netip.AddrPortFrom(own, p.Page.Port())
	}
	if !p.Page.Addr().IsLoopback() {
		out.Token, out.Files = PageToken(p), s.pageFiles
	}
	return page.New(out, s)
}

// pageFiles are this board's certificates as they are now.
func (s *Server) pageFiles() (page.Files, error) {
	v, err := s.awaitView()
	if err != nil {
		return page.Files{}, err
	}
	return page.Files(v.Node), nil
}

// maxLoopTime is how long the loop may take for one turn. Making a new cluster from a large database takes the longest.
const maxLoopTime = 5 * time.Minute

// Alive returns an error if the loop has not come round for longer than it ever takes.
func (s *Server) Alive() error {
	v, err := s.awaitView()
	if err != nil {
		return err
	}
	if silent := time.Since(v.State.Now); silent > maxLoopTime {
		return fmt.Errorf("the agent has decided nothing for %s", silent.Round(time.Second))
	}
	return nil
}

// EtcdMetrics copies what the etcd of this board tells Prometheus.
func (s *Server) EtcdMetrics(ctx context.Context, to io.Writer) error {
	v, err := s.awaitView()
	if err != nil {
		return err
	}
	if v.Target.Local == "" {
		return page.ErrNoEtcd
	}
	return etcd.Metrics(ctx, v.Target.Local, v.Target.Files, to)
}

// PageToken opens the pages of a fleet; "" where they are for the boards alone.
func PageToken(p *profiles.Profile) string {
	if p.Page.Addr().IsLoopback() {
		return ""
	}
	return p.PageToken()
}
