package database

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

var sqlAddresses = map[string]string{"a": "127.0.36.1", "b": "127.0.36.2"}

// statusWith is a status in which the named boards are online. The primary "" is none, and "?" is unknown.
func statusWith(name string, online ...string) control.Status {
	s := control.Status{PostgreSQL: &decision.Summary{Exists: true}}
	if name != "?" {
		s.PostgreSQL.Writable = new(name != "")
	}
	if name != "?" && name != "" {
		s.PostgreSQL.Primary = &name
	}
	for board, address := range sqlAddresses {
		s.Boards = append(s.Boards, control.BoardSeen{Name: board, Address: &address,
			Alive: strings.Contains(strings.Join(online, ""), board)})
	}
	return s
}

func TestPrimaryAfterEachStatus(t *testing.T) {
	type statuses = []control.Status
	none, unknown := statusWith("", "a", "b"), statusWith("?", "a", "b")
	restarted := unknown
	restarted.PostgreSQL = nil
	for name, c := range map[string]struct {
		seen statuses // at intervals of primaryGrace
		want string
	}{
		"a switchover":                 {statuses{statusWith("b", "a", "b")}, "b"},
		"a successor without address":  {statuses{statusWith("b", "a")}, ""},
		"no primary for a moment":      {statuses{none}, "a"},
		"no primary for long":          {statuses{none, none}, ""},
		"no primary twice":             {statuses{none, statusWith("a", "a"), none}, "a"},
		"etcd has no quorum":           {statuses{unknown, unknown}, "a"},
		"the agent has not looked yet": {statuses{restarted, restarted}, "a"},
		"lost with etcd's quorum":      {statuses{statusWith("?", "b"), statusWith("?", "b")}, ""},
		"a primary after an outage":    {statuses{none, none, unknown, statusWith("b", "b")}, "b"},
	} {
		now := time.Now()
		p := primary{}.after(statusWith("a", "a", "b"), now)
		for _, s := range c.seen {
			now = now.Add(primaryGrace)
			p = p.after(s, now)
		}
		if address, _ := netip.ParseAddr(sqlAddresses[c.want]); p.name != c.want || p.at.Addr() != address {
			t.Errorf("%s: %+v, want %q", name, p, c.want)
		}
	}
}

// serveName stands in for a board's PostgreSQL. It says its name, and keeps the connection open.
func serveName(t *testing.T, name string) {
	l, err := net.Listen("tcp", fmt.Sprint(sqlAddresses[name], ":", sqlPort))
	if err != nil {
		t.Skip("a PostgreSQL on this computer has the port: ", err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				fmt.Fprintln(c, name)
				io.Copy(io.Discard, c)
			}()
		}
	}()
}

func TestProxyFollowsThePrimary(t *testing.T) {
	serveName(t, "a")
	serveName(t, "b")
	a := newTestApp(t)
	agent := agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{statusWith("", "a", "b")}})
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	wait := a.Start(ctx, t, "postgresql", "proxy", "--listen", "localhost:0")
	clitest.Eventually(t, "the proxy waits", func() bool { return strings.Contains(a.Err.String(), "no known primary") })
	port := regexp.MustCompile(`host=127.0.0.1 port=(\d+)`).FindStringSubmatch(a.Out.String())[1]
	session := func() *bufio.Reader {
		c, err := net.Dial("tcp", "127.0.0.1:"+port)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		c.SetDeadline(time.Now().Add(time.Minute))
		return bufio.NewReader(c)
	}
	reads := func(r *bufio.Reader, want string, wantErr error) {
		t.Helper()
		if got, err := r.ReadString('\n'); got != want || err != wantErr {
			t.Fatalf("read %q and %v, want %q", got, err, want)
		}
	}
	early := session()
	agent.Says(statusWith("a", "a", "b"))
	reads(early, "a\n", nil)
	agent.Says(statusWith("b", "a", "b"))
	reads(early, "", io.EOF)
	late := session()
	reads(late, "b\n", nil)
	interrupt()
	reads(late, "", io.EOF)
	if code := wait(); code != exit.Done || !strings.Contains(a.Err.String(), "closed 1 session") {
		t.Errorf("exit %d: %s", code, a.Err)
	}
}

func TestProxyRefuses(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for _, c := range []struct {
		listen string
		code   int
		says   string
	}{
		{"0.0.0.0:5433", exit.BadUsage, "other computers"},
		{"[::]:5433", exit.BadUsage, "other computers"},
		{":5433", exit.BadUsage, "not an address with a port"},
		{"127.0.0.1", exit.BadUsage, "not an address with a port"},
		{"localhost:99999", exit.BadUsage, "not an address with a port"},
		{taken.Addr().String(), exit.Failed, "choose another port"},
		{"127.0.0.1:0", exit.Failed, "does not report a PostgreSQL"},
	} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()}})
		if code, out, errs := a.Do(t, "postgresql", "proxy", "--listen", c.listen); code != c.code || out != "" ||
			!strings.Contains(errs, c.says) {
			t.Errorf("%s: exit %d: %s%s", c.listen, code, out, errs)
		}
	}
}
