package integration

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// laptop is a machine of the lab that runs no agent.
type laptop struct {
	*boards.Board
	f *fleet.Fleet
}

const laptopEnv = "mkdir -p /tmp/own; cd /tmp; export XDG_CACHE_HOME=/tmp/cache TMPDIR=/tmp/own; "

func newLaptop(f *fleet.Fleet, b *boards.Board, p fleet.Profile) laptop {
	b.WriteFile("/tmp/lab.yaml", p.YAML(), 0o600)
	return laptop{b, f}
}

// says waits until a shell command exits with code and prints all that is wanted.
func (l laptop) says(script string, code int, want ...string) {
	l.f.T.Helper()
	l.f.Eventually(script, func(ctx context.Context) error {
		out, errs, got := l.Exec(ctx, "sh", "-c", laptopEnv+script)
		for _, text := range want {
			if got != code || !strings.Contains(out+errs, text) {
				return fmt.Errorf("exit %d, want %d and %q:\n%s%s", got, code, text, out, errs)
			}
		}
		l.f.T.Logf("$ %s\n%.400s%s", script, out, errs)
		return nil
	})
}

// answered is a command that prints the name of the board whose status it gets.
func answered(flags string) string {
	return `agent status -o json ` + flags + ` | grep -m1 '"name"'`
}

func TestLaptop(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 5)
	on := f.Pick(1, 2, 3, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3}, on...)
	standby := c.Standbys[0]
	f.Must(c.Leader, "agent", "access", "on")
	p.Seeds = nil
	l := newLaptop(f, f.Board(5), p)
	at := "--profile lab.yaml --board " + standby.Address()

	l.says("agent status --profile lab.yaml", 0, "lab") // by mDNS alone
	l.says(answered(at), 0, standby.Hostname)
	l.says("agent members "+at, 0, c.Leader.Hostname)
	l.says("agent doctor -o json "+at+"; true", 0, `"boards": 4`)
	l.says("agent events "+at, 0, "started")
	l.says("agent etcdctl "+at+" put greeting hello", 0, "OK")
	l.says("ETCDCTL_ENDPOINTS=127.0.0.1:1 agent etcdctl get greeting "+at, 0, "hello")
	l.says("agent etcdctl "+at+" user list", 0, "root")
	l.says("agent etcdctl "+at+" get", 128, "needs one argument")
	l.says("agent snapshot save - "+at+" >s.db && agent snapshot verify ./s.db", 0, "verified", "sound")
	l.says("agent etcdctl "+at+" watch k & until ls own | grep key; do sleep 0.1; done; kill -KILL $!", 0,
		"muster-key-")
	l.says("echo left: $(ls /tmp/own).", 0, "left: .")

	// Without mDNS only the remembered addresses lead to the board.
	p.NoMDNS = true
	newLaptop(f, l.Board, p)
	l.StartCommand("sh", "-c", laptopEnv+"exec agent status --watch "+at+" >watch 2>&1")
	l.StartCommand("sh", "-c", laptopEnv+"exec agent events -f "+at+" >events 2>&1")
	l.says("cat watch events", 0, standby.Address(), "started")
	moved := netip.MustParseAddr(standby.Address()).As4()
	moved[3] = 99
	standby.SetAddress(netip.PrefixFrom(netip.AddrFrom4(moved), 16))
	asking := fmt.Sprintf("asking %s at %s", standby.Hostname, standby.Address())
	l.says("cat watch", 0, asking)
	l.says("cat events", 0, asking)
	l.says(answered(at), 0, asking, `"`+standby.Hostname+`"`)
	at = "--profile lab.yaml --board " + standby.Address()

	f.Await("the laptop is no board", on, outside.Settled(3, 1))
	if out := f.Must(c.Leader, "agent", "status", "-o", "json"); strings.Contains(out, l.Address()) {
		t.Errorf("the fleet knows the laptop:\n%s", out)
	}

	orderSecret(f, c.Leader, "rotate", "--yes")
	f.Await("all use the next secret", on, outside.SecretIs("next"))
	l.says("agent etcdctl "+at+" get greeting", 0, "hello")
	orderSecret(f, c.Leader, "rotate", "--finish", "--yes")
	f.Await("the former one is given up", on, outside.Settled(3, 1), outside.SecretIs("settled"))
	l.says("agent status "+at, 1, "another secret", "profile show --full")
	l.says("cat events", 0, "agent: events: ", "another secret")
	f.Must(c.Leader, "agent", "profile", "show", "--join-only", "--out", "/tmp/next.yaml")
	l.WriteFile("/tmp/lab.yaml", []byte(f.Must(c.Leader, "cat", "/tmp/next.yaml")), 0o600)
	l.says("agent etcdctl "+at+" get greeting", 0, "hello")

	l.StartCommand("sh", "-c", laptopEnv+"agent events -f --profile lab.yaml --board "+c.Followers[0].Address()+
		" >outage 2>&1 & echo $! >pid; wait")
	l.says("cat outage", 0, "started")
	l.says("kill -STOP $(cat pid) && echo asleep", 0, "asleep") // the outage precedes the change of boards
	boards.Vanish(c.Followers...)
	l.says("agent status -o json "+at, 0, `"quorum": false`)
	l.says("agent doctor "+at, 1, "BROKEN", "answered")
	l.says("agent etcdctl "+at+" get greeting --consistency=s", 0, "hello")
	l.says("agent etcdctl "+at+" snapshot save last.db", 0, "saved")
	l.says("agent snapshot save - "+at+" >s.db", 1, "no quorum answers",
		"agent etcdctl --profile lab.yaml snapshot save FILE")
	for _, b := range []*boards.Board{c.Leader, standby} {
		laptop{b, f}.says("agent events -o json", 0, `"name": "no"`)
	}
	// Another board takes over, and shows what has happened since the last answer, but not its whole past.
	l.says(`kill -CONT $(cat pid); sed '1,/asking/d' outage | tee news; ! grep 'agent .* started' news`, 0, "quorum")
}

func TestLaptop_WithoutTLS(t *testing.T) {
	f := fleet.New(t, 2)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, NoTLS: true}, b)
	l := newLaptop(f, f.Board(2), p)
	l.says(answered("--profile lab.yaml"), 0, b.Hostname)
	l.says("agent etcdctl --profile lab.yaml put greeting hello", 0, "OK")
	l.says("agent snapshot save - --profile lab.yaml >s.db", 0, "verified")
	for _, verb := range []string{"etcdctl get a", "env", "snapshot save s.db", "leave --yes"} {
		laptop{b, f}.says("setpriv --reuid 65534 --regid 65534 --clear-groups agent "+verb, 3,
			"you may not ask", "sudo")
	}
	p.Secret = f.NewSecret()
	newLaptop(f, l.Board, p).says("agent status --profile lab.yaml", 1, "another secret")
}

func TestLaptop_PageStaysOnTheLoopback(t *testing.T) {
	f := fleet.New(t, 2)
	b, other := f.Board(1), f.Board(2)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, Page: "0.0.0.0:7980"}, b)
	for _, c := range []struct {
		from *boards.Board
		url  string
		want int
	}{
		{b, "http://127.0.0.1:7980/", 200},
		{b, "https://127.0.0.1:7980/", 200},
		{other, "http://" + b.Address() + ":7980/", 400},
		{other, "https://" + b.Address() + ":7980/", 200},
	} {
		client := http.Client{Timeout: fleet.CallLimit, Transport: &http.Transport{TLSClientConfig: f.TLSOf(b),
			DisableKeepAlives: true, DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
				return c.from.Dial(net.Dialer{}, network, address)
			}}}
		resp, err := client.Get(c.url)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(resp.Body)
		if resp.Body.Close(); resp.StatusCode != c.want {
			t.Errorf("%s from board %d: %s, want %d: %.200s", c.url, c.from.Index, resp.Status, c.want, text)
		}
	}
}
