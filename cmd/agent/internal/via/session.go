package via

import (
	"context"
	"io"
	"strings"

	"muster/internal/quote"
)

// Session is a run of sh on a host, whose login shell may be fish. ssh asks for passwords and about host keys on the
// terminal by itself.
type Session struct {
	*process
	In  io.WriteCloser
	Out io.ReadCloser

	host   string
	tunnel *Tunnel
}

// StartSession begins a login to c.Host, through the tunnel unless that is nil. The session ends with ctx, and the
// caller has to wait for it.
func StartSession(ctx context.Context, c Config, tunnel *Tunnel) (s *Session, err error) {
	var args []string
	if tunnel != nil {
		if args, err = tunnel.jumpOptions(ctx, c.Host); err != nil {
			return nil, err
		}
	}
	s = &Session{host: c.Host, tunnel: tunnel}
	if s.process, err = newProcess(ctx, c); err != nil {
		return nil, err
	}
	if s.In, err = s.ssh.StdinPipe(); err == nil {
		s.Out, err = s.ssh.StdoutPipe()
	}
	if err != nil {
		s.Wait()
		return nil, cannotStart(err)
	}
	return s, s.start(append(args, "-o", "ServerAliveInterval=10", "-o", "ServerAliveCountMax=6", "--", c.Host, "sh")...)
}

// jumpOptions returns the options with which ssh reaches a host at the site over this tunnel's login. That host may be
// the tunnel's own.
func (t *Tunnel) jumpOptions(ctx context.Context, host string) ([]string, error) {
	m, err := t.ready(ctx)
	if err != nil {
		return nil, err
	}
	// If the master has gone, ssh would connect by itself. ProxyCommand=false prevents that.
	if own := t.target(); own.name != "" && own == targetOf(t.config.Environ, host) {
		return []string{"-S", m.socket, "-o", "ControlMaster=no", "-o", "ProxyCommand=false"}, nil
	}
	// A shared connection of the user may lead to the same address at another site.
	return []string{"-S", "none", "-o",
		"ProxyCommand=ssh -F /dev/null -S " + quote.Shell(m.socket) + " -o ProxyCommand=false -W '[%h]:%p' site"}, nil
}

// LoginFailure explains why ssh has ended before sh has started. The error is an [Error] for the session's host or for
// the tunnel's, or a [NotOpenedError]. Only the tunnel's own ssh is told why a connection was not opened.
func (s *Session) LoginFailure(ctx context.Context) error {
	if s.tunnel != nil {
		m, err := s.tunnel.ready(ctx)
		if err != nil {
			return err
		}
		reasons := openFailures(m.Printed())
		if len(reasons) > 0 && strings.Contains(s.Printed(), "Stdio forwarding request failed") {
			return openFailure(m.host, reasons[len(reasons)-1])
		}
	}
	return loginFailure(s.host, s.Printed(), true)
}
