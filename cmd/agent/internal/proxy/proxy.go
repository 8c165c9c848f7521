// Package proxy gives applications a fixed local address for the cluster, on a computer that has only an application's
// certificate.
//
// Such a computer cannot join gossip, so the proxy asks each voter for the member list every second. While no voter
// answers, it tries every known address, the seeds and the discovery beacons. Anyone could forge those, so only a
// member's answer over TLS is trusted.
//
// An old SD card may serve another cluster under the same CA, so the proxy pins the cluster's ID. The pin moves only to
// a later cluster that has replaced the pinned one (pin.go). Each connection is checked against the pin before it
// carries any data. All this needs only etcd's client port, so it works with boards of every release.
//
// Behind an ssh host, a [Forwarder] takes the place of package endpoint. "agent postgresql proxy" uses one too.
package proxy

import (
	"context"
	"net"
	"net/netip"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/endpoint"
	"muster/cmd/agent/internal/via"
	"muster/systemd"
)

// Config says what to serve.
type Config struct {
	Listen   netip.AddrPort
	StateDir string      // where the pin and the voters' addresses are remembered
	Seeds    []string    // further hosts to try
	Tunnel   *via.Tunnel // nil: the boards are reached directly
	Log      zerolog.Logger
}

// Run serves until ctx ends. It fails only if it cannot listen, or if the first login to the ssh host fails.
func Run(ctx context.Context, c Config, cert *Certificate) error {
	var current atomic.Pointer[tracker] // set before the endpoint is given a member
	verify := func(ctx context.Context, member string) bool { return current.Load().verify(ctx, member) }
	var running sync.WaitGroup
	defer running.Wait()
	begin := func(aim func(endpoint.Members)) {
		c.Log.Info().Msgf("listening at https://%s. To print the settings for an application, run the same command "+
			"with --env sh", c.Listen)
		if err := new(systemd.Notifier).Ready(); err != nil {
			c.Log.Warn().Err(err).Msg("cannot notify systemd that the proxy is ready. The proxy is running, and no " +
				"action is needed unless systemd times out and stops it")
		}
		running.Go(func() { track(ctx, c, cert, aim, &current) })
	}
	if c.Tunnel == nil {
		local := endpoint.New(c.Listen, systemd.OpenSlot("proxy"), c.Log)
		local.Verify = verify
		return local.Serve(ctx, func() { begin(func(to endpoint.Members) { local.Aim(to, patience) }) })
	}
	// A proxy that ran without an ssh host may have left its socket with systemd.
	if err := systemd.OpenSlot("proxy").Empty(); err != nil {
		return err
	}
	l, err := net.Listen("tcp", c.Listen.String())
	if err != nil {
		return err
	}
	defer l.Close()
	if err := c.Tunnel.LogIn(ctx); ctx.Err() != nil {
		return nil
	} else if err != nil {
		return err
	}
	local := newSiteEndpoint(c.Tunnel, verify)
	begin(local.aim)
	local.Serve(ctx, l)
	return nil
}

// track runs a tracker for each certificate that the directory gets.
func track(ctx context.Context, c Config, cert *Certificate, aim func(endpoint.Members), current *atomic.Pointer[tracker]) {
	for ctx.Err() == nil {
		t := newTracker(c, cert, aim)
		current.Store(t)
		tracking, stop := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { t.run(tracking) })
		cert = awaitReissue(ctx, cert, c.Log)
		stop()
		running.Wait()
	}
}

// awaitReissue returns the next certificate in the directory, or nil when ctx ends. The files must be the same twice,
// because a half-copied directory may look like one without a pin.
func awaitReissue(ctx context.Context, cert *Certificate, log zerolog.Logger) *Certificate {
	for last, failures := cert, 0; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pollEvery):
		}
		next, err := Load(cert.dir)
		if err != nil {
			if failures++; failures == 2 {
				log.Warn().Err(err).Msg("cannot reload the certificate directory, so the proxy keeps using the " +
					"previous certificate. Fix or replace the files, and the proxy will load them automatically")
			}
			continue
		}
		if reflect.DeepEqual(next.Exported, last.Exported) && !reflect.DeepEqual(next.Exported, cert.Exported) {
			log.Info().Msg("the certificate directory has changed, and the proxy has loaded the new files")
			return next
		}
		last, failures = next, 0
	}
}
