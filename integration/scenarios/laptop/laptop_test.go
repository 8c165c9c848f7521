package laptop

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
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// answered is a command that prints the name of the board whose status it gets.
func answered(flags string) string {
	return `agent status -o json ` + flags + ` | grep -m1 '"name"'`
}

func TestLaptop(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	on := f.Pick(1, 2, 3, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3}, on...)
	standby := c.Standbys[0]
	p.Seeds = nil
	l := terminal.NewLaptop(f, f.Board(5), p)
	at := "--profile lab.yaml --board " + standby.Address()

	l.Says("agent status --profile lab.yaml", 0, "lab") // by mDNS alone
	l.Says(answered(at), 0, standby.Hostname)
	l.Says("agent members "+at, 0, c.Leader.Hostname)
	l.Says("agent doctor -o json "+at+"; true", 0, `"boards": 4`)
	l.Says("agent events -o json "+at, 0, `"name": "started"`)
	l.Says("agent etcdctl "+at+" put greeting hello", 0, "OK")
	l.Says("ETCDCTL_ENDPOINTS=127.0.0.1:1 agent etcdctl get greeting "+at, 0, "hello")
	l.Says("agent etcdctl "+at+" user list", 0, "root")
	l.Says("agent etcdctl "+at+" get", 128, "needs one argument")
	l.Says("agent snapshot save - "+at+" >s.db && agent snapshot verify ./s.db", 0, "verified", "intact")
	l.Says("agent etcdctl "+at+" watch k & until ls own | grep key; do sleep 0.1; done; kill -KILL $!", 0,
		"muster-key-")
	l.Says("echo left: $(ls /tmp/own).", 0, "left: .")

	// Without mDNS only the remembered addresses lead to the board.
	p.NoMDNS = true
	terminal.NewLaptop(f, l.Board, p)
	l.StartCommand("sh", "-c", terminal.Env+"exec agent status --watch "+at+" >watch 2>&1")
	l.StartCommand("sh", "-c", terminal.Env+"exec agent events -f "+at+" >events 2>&1")
	l.Says("cat watch events", 0, standby.Address(), "started")
	moved := netip.MustParseAddr(standby.Address()).As4()
	moved[3] = 99
	standby.SetAddress(netip.PrefixFrom(netip.AddrFrom4(moved), 16))
	asking := fmt.Sprintf("asking %s at %s", standby.Hostname, standby.Address())
	l.Says("cat watch", 0, asking)
	l.Says("cat events", 0, asking)
	l.Says(answered(at), 0, asking, `"`+standby.Hostname+`"`)
	at = "--profile lab.yaml --board " + standby.Address()

	f.Await("the laptop is no board", on, outside.Settled(3, 1))
	if out := f.Must(c.Leader, "agent", "status", "-o", "json"); strings.Contains(out, l.Address()) {
		t.Errorf("the fleet knows the laptop:\n%s", out)
	}

	f.ChangeSecret(c.Leader, "rotate", "--yes")
	f.Await("all use the next secret", on, outside.SecretIs("next"))
	l.Says("agent etcdctl "+at+" get greeting", 0, "hello")
	f.ChangeSecret(c.Leader, "rotate", "--finish", "--yes")
	f.Await("the former one is given up", on, outside.Settled(3, 1), outside.SecretIs("settled"))
	l.Says("agent status "+at, 1, "a different secret", "profile show --full")
	l.Says("cat events", 0, "agent: events: ", "a different secret")
	f.Must(c.Leader, "agent", "profile", "show", "--join-only", "--out", "/tmp/next.yaml")
	l.WriteFile("/tmp/lab.yaml", []byte(f.Must(c.Leader, "cat", "/tmp/next.yaml")), 0o600)
	l.Says("agent etcdctl "+at+" get greeting", 0, "hello")

	l.StartCommand("sh", "-c", terminal.Env+"agent events -f --profile lab.yaml --board "+c.Followers[0].Address()+
		" >outage 2>&1 & echo $! >pid; wait")
	l.Says("cat outage", 0, "started")
	// The outage precedes the change of boards.
	for pid, line := range l.Processes() {
		if strings.HasPrefix(line, "agent events -f ") {
			fleet.StopProcess(t, pid)
		}
	}
	l.Says("grep State: /proc/$(cat pid)/status", 0, "stopped")
	boards.Vanish(c.Followers...)
	l.Says("agent status -o json "+at, 0, `"quorum": false`)
	l.Says("agent doctor "+at, 1, "BROKEN", "Checked ")
	l.Says("agent etcdctl "+at+" get greeting --consistency=s", 0, "hello")
	l.Says("agent etcdctl "+at+" snapshot save last.db", 0, "saved")
	l.Says("agent snapshot save - "+at+" >s.db", 1, "no quorum is responding",
		"agent etcdctl --profile lab.yaml snapshot save FILE")
	for _, b := range []*boards.Board{c.Leader, standby} {
		terminal.At(f, b).Says("agent events -o json", 0, `"name": "no"`)
	}
	// Another board takes over, and shows what has happened since the last answer, but not its whole past.
	l.Says(`kill -CONT $(cat pid); sed '1,/asking/d' outage | tee news; ! grep 'agent .* started' news`, 0, "quorum")
}

func TestLaptop_WithoutTLS(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, NoTLS: true}, b)
	l := terminal.NewLaptop(f, f.Board(2), p)
	l.Says(answered("--profile lab.yaml"), 0, b.Hostname)
	l.Says("agent etcdctl --profile lab.yaml put greeting hello", 0, "OK")
	l.Says("agent snapshot save - --profile lab.yaml >s.db", 0, "verified")
	for _, verb := range []string{"etcdctl get a", "env", "snapshot save s.db", "leave --yes"} {
		terminal.At(f, b).Says("setpriv --reuid 65534 --regid 65534 --clear-groups agent "+verb, 3,
			"your user is not allowed", "sudo")
	}
	p.Secret = f.NewSecret()
	terminal.NewLaptop(f, l.Board, p).Says("agent status --profile lab.yaml", 1, "a different secret")
}

func TestLaptop_PageStaysOnTheLoopback(t *testing.T) {
	testtier.Long(t)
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
