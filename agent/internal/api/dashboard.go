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

// maxLoopTime is the longest that one pass of the loop may take. The slowest step is creating a cluster from a large
// database.
const maxLoopTime = 5 * time.Minute

// OpenPage returns the server of this board's web page, or nil if the profile turns it off. Boards that share a machine
// each have their own loopback address, and the page then listens there.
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
		if out.Local = page.DefaultListen; own.IsLoopback() {
			out.Local = netip.AddrPortFrom(own, out.Local.Port())
		}
	}
	return page.New(out, s)
}

// Alive returns an error if the loop has published no view for maxLoopTime.
func (s *Server) Alive() error {
	v, err := s.awaitView()
	if err != nil {
		return err
	}
	if silent := time.Since(v.State.Now); silent > maxLoopTime {
		return fmt.Errorf("the agent has been stuck for %s. Check its log with `agent logs`", silent.Round(time.Second))
	}
	return nil
}

// EtcdMetrics copies the Prometheus metrics of this board's etcd to a writer.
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

// PageToken returns the token for the fleet's pages, or "" if they listen only on loopback.
func PageToken(p *profiles.Profile) string {
	if p.Page.Addr().IsLoopback() {
		return ""
	}
	return p.PageToken()
}

// pageFiles returns this board's current certificates.
func (s *Server) pageFiles() (page.Files, error) {
	v, err := s.awaitView()
	if err != nil {
		return page.Files{}, err
	}
	return page.Files{CA: v.Node.CA, Cert: v.Node.Cert, Key: v.Node.Key, Revoked: v.Files.Revoked}, nil
}
