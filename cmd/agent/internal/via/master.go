package via

import (
	"context"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	readyPoll = 5 * time.Millisecond
	// quietTime is how long a login may take before ssh's messages are shown. They may ask to touch a security key, or
	// to open a URL.
	quietTime = 2 * time.Second
)

// master is one login, which carries all connections.
type master struct {
	*process
	host   string
	socket string
	stop   func()

	settled chan struct{} // is closed when the login has succeeded or failed
	failure error         // of the login
	ended   chan struct{} // is closed when no process or file is left
	record  attempt       // is set by then
}

func masterArguments(host, socket string, to target, mayAsk bool) []string {
	args := []string{"-N", "-S", socket}
	options := []string{"ControlMaster=yes", "ControlPersist=no", "ServerAliveInterval=5", "ServerAliveCountMax=4"}
	if to.forks { // older versions do not have this option
		options = append(options, "ForkAfterAuthentication=no")
	}
	if !mayAsk {
		options = append(options, "BatchMode=yes", "ConnectionAttempts=1") // ssh's own attempts would not back off
	}
	for _, option := range options {
		args = append(args, "-o", option)
	}
	return append(args, "--", host)
}

// startMaster begins a login in the background.
func startMaster(c Config, to target, mayAsk bool) *master {
	stopped, stop := context.WithCancel(context.Background())
	m := &master{host: c.Host, stop: stop, settled: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(m.ended)
		defer stop()
		began := time.Now()
		if err := m.run(stopped, c, to, mayAsk); err != nil {
			m.failure = err
			close(m.settled)
		}
		m.record = attempt{began, time.Now(), m.failure}
	}()
	return m
}

// run returns when ssh has ended. The error is that of the login.
func (m *master) run(stopped context.Context, c Config, to target, mayAsk bool) (err error) {
	if m.process, err = newProcess(stopped, c); err != nil {
		return err
	}
	m.socket = filepath.Join(m.dir, "s")
	if !mayAsk { // BatchMode does not reach the ssh of a jump host
		m.ssh.Env = append(slices.Clone(c.Environ), "SSH_ASKPASS_REQUIRE=never")
		m.ssh.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	}
	if err := m.start(masterArguments(c.Host, m.socket, to, mayAsk)...); err != nil {
		return err
	}
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		m.Wait()
	}()
	relay := c.Notify
	if !mayAsk {
		relay = func(string) {}
	}
	if !m.awaitLogin(exited, relay) {
		failure := loginFailure(c.Host, m.Printed(), mayAsk)
		if !mayAsk && failure.Kind == ErrLogin { // a command that follows an operation would keep waiting in silence
			c.Notify(strings.TrimSuffix(failure.Error(), ".") + ". To log in again, stop this command and repeat it")
		}
		return failure
	}
	close(m.settled)
	<-exited
	return nil
}

// awaitLogin reports whether ssh has opened its socket, which it does after the login.
func (m *master) awaitLogin(exited <-chan struct{}, notify func(string)) bool {
	tick := time.NewTicker(readyPoll)
	defer tick.Stop()
	var shown int64
	for began := time.Now(); ; {
		select {
		case <-exited:
			return false
		case <-tick.C:
		}
		if conn, err := net.Dial("unix", m.socket); err == nil {
			conn.Close()
			return true
		}
		if size := m.printedSize(); size > shown && time.Since(began) > quietTime {
			for line := range strings.Lines(m.printedSince(shown)) {
				if line = strings.TrimSpace(line); line != "" {
					notify("ssh: " + strings.TrimPrefix(line, "ssh: "))
				}
			}
			shown = size
		}
	}
}
