// Package viatest runs a real sshd on loopback for the tests of --via.
package viatest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"muster/internal/quote"
)

const sshd = "/usr/sbin/sshd"

// Site is an ssh server. The ssh on PATH knows it as "site", as "stranger" without a valid key, and as "inner" under
// another name. The host "offline" refuses connections.
type Site struct {
	Dir  string
	Port int

	mu    sync.Mutex
	conns []net.Conn
}

// Start starts a site with further lines for its sshd_config, or skips the test if OpenSSH is missing.
func Start(t *testing.T, config ...string) *Site {
	t.Helper()
	ssh, err := exec.LookPath("ssh")
	if _, errServer := os.Stat(sshd); err != nil || errServer != nil {
		t.Skip("needs the packages openssh-client and openssh-server")
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	if os.Geteuid() == 0 {
		check(os.MkdirAll("/run/sshd", 0o755)) // as its unit would
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	s := &Site{Dir: t.TempDir(), Port: listener.Addr().(*net.TCPAddr).Port}
	in := func(name string) string { return filepath.Join(s.Dir, name) }
	for _, key := range []string{"host", "id"} {
		check(exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", in(key)).Run())
	}
	check(os.WriteFile(in("sshd_config"), fmt.Appendf(nil, `%s
HostKey %s
AuthorizedKeysFile %s
StrictModes no
PasswordAuthentication no
KbdInteractiveAuthentication no
`, strings.Join(config, "\n"), in("host"), in("id.pub")), 0o600))
	check(os.WriteFile(in("ssh_config"), fmt.Appendf(nil, `Host site
  LocalForward %[1]s/forwarded 127.0.0.1:%[2]d
  RemoteCommand false
  ControlPersist 1h
Host site inner
  IdentityFile %[1]s/id
Host inner
  HostName localhost
Host stranger
  PubkeyAuthentication no
Host offline
  ProxyCommand sh -c 'echo Connection refused >&2'
Host *
  HostName 127.0.0.1
  Port %[2]d
  IdentityAgent none
  IdentitiesOnly yes
  StrictHostKeyChecking no
  UserKnownHostsFile /dev/null
  LogLevel QUIET
`, s.Dir, s.Port), 0o600))
	check(os.WriteFile(in("ssh"), fmt.Appendf(nil, "#!/bin/sh\nexec %s -F %s \"$@\"\n", quote.Shell(ssh),
		quote.Shell(in("ssh_config"))), 0o700))
	t.Setenv("PATH", s.Dir+":"+os.Getenv("PATH"))

	var accepting, serving sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		accepting.Wait()
		s.Drop()
		serving.Wait()
	})
	accepting.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			s.mu.Lock()
			s.conns = append(s.conns, conn)
			s.mu.Unlock()
			server := exec.Command(sshd, "-i", "-f", in("sshd_config"), "-E", in("log"))
			server.Stdin, server.Stdout = conn, conn
			serving.Go(func() { _ = server.Run() }) // it fails when a connection is dropped
		}
	})
	return s
}

// Logins counts the connections to the server.
func (s *Site) Logins() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.conns)
}

// Drop ends all connections to the server.
func (s *Site) Drop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, conn := range s.conns {
		conn.Close()
	}
}
