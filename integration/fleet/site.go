package fleet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"muster/integration/boards"
)

// SSHHost is the name of the ssh host in the laptop's ssh configuration.
const SSHHost = "shop"

// entrance is where the laptop finds the host's sshd.
const entrance = "127.0.0.1:2222"

// Site puts the boards at another site, which a laptop reaches only by ssh to one host there. The host runs a real sshd.
// The laptop's own network has decoys at the boards' addresses, and a test fails if anything reaches them.
type Site struct {
	f            *Fleet
	laptop, host *boards.Board
	roundTrip    atomic.Int64 // a time.Duration
}

// OpenSite takes the laptop off the lab's network, and starts sshd on the host, which may be a board of the fleet. The
// user who logs in there has no privileges.
func (f *Fleet) OpenSite(laptop, host *boards.Board) *Site {
	f.T.Helper()
	boards.Require(f.T, map[string]string{"ss": "iproute2"})
	s := &Site{f: f, laptop: laptop, host: host}
	s.startSSH(entrance)
	laptop.RemoveAddresses()
	laptop.Unplug()
	for _, b := range Without(f.Boards(), laptop) {
		s.addDecoy(b.Address())
	}
	s.listen(entrance, s.forward)
	return s
}

// Tunnel forwards a port on the laptop's loopback to the same port on the host's, with `ssh -L` over the lab's network.
func (f *Fleet) Tunnel(laptop, host *boards.Board, port string) {
	f.T.Helper()
	(&Site{f: f, laptop: laptop, host: host}).startSSH(net.JoinHostPort(host.Address(), "22"))
	local := net.JoinHostPort("127.0.0.1", port)
	laptop.StartCommand("ssh", "-N", "-L", port+":"+local, SSHHost)
	f.Eventually("the tunnel is open", func(context.Context) error {
		c, err := laptop.Dial(net.Dialer{}, "tcp", local)
		if err != nil {
			return fmt.Errorf("%w: %s", err, laptop.Log())
		}
		return c.Close()
	})
}

// startSSH starts sshd on the host, and lets the laptop log in to it at that address.
func (s *Site) startSSH(at string) {
	boards.Require(s.f.T, map[string]string{"sshd": "openssh-server", "ssh": "openssh-client"})
	const keygen = `ssh-keygen -q -t ed25519 -N "" -f "$1" && cat "$1.pub"`
	// ssh takes the home directory from this file, and must not find that of the real root.
	s.laptop.WriteFile("/etc/passwd", []byte("root:*:0:0::/tmp:/bin/sh\n"), 0o644)
	s.laptop.WriteFile("/etc/ssh/ssh_config", nil, 0o644)
	address, port, _ := net.SplitHostPort(at)
	s.laptop.WriteFile("/tmp/.ssh/config", fmt.Appendf(nil, "Host %s\nHostName %s\nPort %s\nUser pi\nHostKeyAlias %[1]s\n",
		SSHHost, address, port), 0o600)
	userKey := s.f.Must(s.laptop, "sh", "-c", keygen, "sh", "/tmp/.ssh/id_ed25519")
	hostKey := s.f.Must(s.host, "sh", "-c", keygen, "sh", "/run/host_key")
	s.laptop.WriteFile("/tmp/.ssh/known_hosts", []byte(SSHHost+" "+hostKey+"\n"), 0o600)

	s.host.WriteFile("/run/authorized_keys", []byte(userKey+"\n"), 0o644)
	s.host.WriteFile("/run/sshd_config", []byte("HostKey /run/host_key\nAuthorizedKeysFile /run/authorized_keys\n"+
		"PasswordAuthentication no\nKbdInteractiveAuthentication no\n"), 0o644)
	s.f.Must(s.host, "sh", "-c", `mkdir /run/sshd && sed -i '/^pi:/d' /etc/passwd &&
		echo 'pi:*:1500:1500::/tmp:/bin/sh' >>/etc/passwd`)
	s.host.StartCommand("/usr/sbin/sshd", "-D", "-e", "-f", "/run/sshd_config")
	s.f.Eventually("sshd listens", func(context.Context) error {
		if !strings.Contains(s.host.Log(), "Server listening on 0.0.0.0") {
			return errors.New(s.host.Log())
		}
		return nil
	})
}

// addDecoy gives the laptop's own network a device with a board's address and ports.
func (s *Site) addDecoy(address string) {
	s.laptop.IP("addr add " + address + "/32 dev lo")
	for _, port := range []string{"22", "2379", "2380", "7946", "7980"} {
		s.listen(net.JoinHostPort(address, port), func(c net.Conn) {
			s.f.T.Errorf("the laptop connected to %s on its own network", c.LocalAddr())
			_ = c.Close()
		})
	}
	var gossip net.PacketConn
	if err := s.laptop.InNetwork(func() (err error) {
		gossip, err = net.ListenPacket("udp", net.JoinHostPort(address, "7946"))
		return err
	}); err != nil {
		s.f.T.Fatal(err)
	}
	s.serve(gossip.Close, func() {
		if _, _, err := gossip.ReadFrom(make([]byte, 1)); err == nil {
			s.f.T.Errorf("the laptop sent a datagram to %s on its own network", gossip.LocalAddr())
		}
	})
}

// listen accepts connections in the laptop's network until the test ends.
func (s *Site) listen(address string, handle func(net.Conn)) {
	var listener net.Listener
	if err := s.laptop.InNetwork(func() (err error) {
		listener, err = net.Listen("tcp", address)
		return err
	}); err != nil {
		s.f.T.Fatal(err)
	}
	s.serve(listener.Close, func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			handle(c)
		}
	})
}

// serve runs a loop, which stop ends with the test.
func (s *Site) serve(stop func() error, loop func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		loop()
	}()
	s.f.T.Cleanup(func() {
		_ = stop()
		<-done
	})
}

// SetRoundTrip delays all that passes between the laptop and the host, by half of d in each direction.
func (s *Site) SetRoundTrip(d time.Duration) { s.roundTrip.Store(int64(d)) }

// Logins counts the logins that sshd has accepted.
func (s *Site) Logins() int { return strings.Count(s.host.Log(), "Accepted publickey") }

// KillSSH ends every ssh on the laptop with SIGKILL. There has to be one.
func (s *Site) KillSSH() {
	s.f.T.Helper()
	killed := false
	for pid, line := range s.laptop.Processes() {
		program, _, _ := strings.Cut(line, " ")
		if slices.Contains([]string{"ssh", "ssh:", "/usr/bin/ssh"}, program) {
			killed = syscall.Kill(pid, syscall.SIGKILL) == nil || killed
		}
	}
	if !killed {
		s.f.T.Fatalf("no ssh runs on the laptop: %v", s.laptop.Processes())
	}
}

// Ports lists the TCP ports on which the laptop's own programs listen.
func (s *Site) Ports() (lines []string) {
	s.f.T.Helper()
	// ss names a process only if it runs on the laptop, which the decoys do not.
	for line := range strings.Lines(s.f.Must(s.laptop, "ss", "-Hltnp")) {
		if strings.Contains(line, "users:") {
			lines = append(lines, line)
		}
	}
	return lines
}
