package laptop

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// remoteOwner reaches the fleet only through an ssh host, which the laptop remembers after the first command.
type remoteOwner struct {
	owner
	site *fleet.Site
	host string // its address at the site
}

// newRemoteOwner has n boards behind a host that runs no agent.
func newRemoteOwner(t *testing.T, n int) remoteOwner {
	f := fleet.New(t, n+2)
	o, host := ownerOfFirst(f, n), f.Board(n+2)
	return remoteOwner{o, f.OpenSite(o.Board, host), host.Address()}
}

func (o remoteOwner) namesTheHost() {
	o.Fleet.T.Helper()
	o.Says("agent status --profile lab.yaml --via "+fleet.SSHHost, 0, "All is well")
}

// once runs a command that has to succeed with a single login.
func (o remoteOwner) once(command string, want ...string) {
	o.Fleet.T.Helper()
	before := o.site.Logins()
	o.types(command, 0, want...)
	if n := o.site.Logins() - before; n != 1 {
		o.Fleet.T.Errorf("%s: %d logins", command, n)
	}
}

// usesEtcd runs the commands that connect to the members themselves.
func (o remoteOwner) usesEtcd() {
	o.Fleet.T.Helper()
	urls := fleet.ClientURLs(o.Voters)
	o.once("agent etcdctl $P put greeting hello", "OK")
	// A proxy would be on the laptop's own network too.
	o.once("HTTPS_PROXY=http://"+o.host+":7980 agent etcdctl $P --endpoints "+urls[1]+" get greeting", "hello")
	o.once("agent etcdctl $P endpoint status --cluster", urls...)
	o.once("agent etcdctl $P lock door echo inside", "inside")
	o.once("agent etcdctl $P snapshot save plain.db", "Snapshot saved")
	o.once("agent snapshot save shop.db $P", "verified")
	o.once("agent snapshot export $P --warn-after 0 -- dd of=export.db", "Exported revision")
	// The leader is the last that etcdctl asks, and it has one time limit for all of them.
	heir := o.Fleet.Members(o.Leader).IDOf(o.Followers[0])
	o.once(fmt.Sprintf("agent etcdctl $P --endpoints %s,%s move-leader %x", strings.Join(fleet.ClientURLs(o.Followers), ","),
		fleet.ClientURLs(o.Fleet.Pick(o.Leader.Index))[0], heir), "Leadership transferred")
	o.Fleet.Await("whole", o.on, outside.Settled(3, len(o.on)-3))
	if said := o.types("agent doctor $P || true", 0, "Checked "); strings.Contains(said, "cannot reach") ||
		strings.Contains(said, "BROKEN") {
		o.Fleet.T.Error("doctor blames the fleet for the laptop's route")
	}
}

// leavesNothing waits until no program runs on the laptop, and their sockets and keys are gone.
func (o remoteOwner) leavesNothing() {
	o.Fleet.T.Helper()
	o.Fleet.Eventually("all programs end", func(context.Context) error {
		if left := o.Processes(); len(left) > 0 {
			return fmt.Errorf("%v", left)
		}
		return nil
	})
	o.types(`echo "left: $(find /tmp -type s -o -name 'muster-key-*' -o -name 'muster-s*')."`, 0, "left: .")
}

func TestLaptop_Via(t *testing.T) {
	o := newRemoteOwner(t, 3)
	o.namesTheHost()
	o.once("rm -r cache; agent status $P", fleet.SSHHost)
	o.usesEtcd()

	t.Log("a watch misses nothing while ssh is down")
	o.begins("agent etcdctl $P watch --rev 1 greeting")
	o.Says("cat out", 0, "hello")
	if ports := o.site.Ports(); len(ports) > 0 {
		t.Errorf("other users of the laptop can connect to %q", ports)
	}
	o.types(`echo "open: $(find /tmp -type s | xargs dirname | xargs stat -c %a | sort -u)."`, 0, "open: 700.")
	o.site.KillSSH()
	o.Fleet.Etcdctl(o.Leader, "put", "greeting", "meanwhile")
	o.Says("cat out", 0, "meanwhile")

	o.types("kill -KILL $(cat pid)", 0)
	o.leavesNothing()
}

// TestLaptop_ViaABoardWithoutTLS has no certificate that would tell a member from a decoy, and no seed.
func TestLaptop_ViaABoardWithoutTLS(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, NoTLS: true}, b)
	p.Seeds = nil
	o := remoteOwner{Laptop: terminal.NewLaptop(f, f.Board(2), p), site: f.OpenSite(f.Board(2), b)}
	url := "http://" + b.Address() + ":2379"
	o.once("agent etcdctl $P --via "+fleet.SSHHost+" put greeting hello", "OK")
	o.once("agent etcdctl $P endpoint health --cluster", url+" is healthy")
	o.once("agent etcdctl $P --endpoints "+url+" get greeting", "hello")
	o.once("agent snapshot save shop.db $P", "verified")
	// The port is closed. etcdctl alone would report only that its time is up.
	o.types("agent etcdctl $P --via ssh://127.0.0.1:1 --endpoints "+url+" get greeting", 3, "ssh cannot connect to")
	o.leavesNothing()
}

func TestLaptop_ViaRequests(t *testing.T) {
	testtier.Extended(t)
	o := newRemoteOwner(t, 5)
	o.namesTheHost()
	o.makesRequests(o.host, "tar c web | ssh "+fleet.SSHHost+" tar x && ssh "+fleet.SSHHost)
	o.leavesNothing()
}

func TestLaptop_ViaASlowLink(t *testing.T) {
	testtier.Extended(t)
	o := newRemoteOwner(t, 4)
	o.namesTheHost()
	o.site.SetRoundTrip(600 * time.Millisecond)
	o.once("rm -r cache; agent status $P --via "+fleet.SSHHost, "All is well")
	o.usesEtcd()
	o.once("agent etcdctl $P put greeting later", "OK")
	o.once("agent restore shop.db --yes $P", "changed key reverted")
	o.once("agent report r.tgz $P", "complete for 4 of 4")
	o.servesTheDashboard()

	o.Fleet.Etcdctl(o.Leader, "put", "/bootstrap/token", "of k3s") // which expel finds by its own etcd client
	o.once("agent expel "+o.Standbys[0].Hostname+" $P --out new.yaml --yes", "The old secret no longer works",
		"out of k3s")
	o.once("agent etcdctl --profile new.yaml get greeting", "hello")
	o.leavesNothing()
}

func (o remoteOwner) servesTheDashboard() {
	o.Fleet.T.Helper()
	server := o.begins("agent page --serve $P")
	o.Says("cat out", 0, "http://127.0.0.1:")
	url := strings.TrimSpace(o.types(`grep -om1 'http://127\S*' out`, 0))
	client := http.Client{Timeout: fleet.CallLimit, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return o.Dial(net.Dialer{}, network, address)
		}}}
	o.Fleet.Eventually("the dashboard shows the fleet", func(context.Context) error {
		resp, err := client.Get(url)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if text, err := io.ReadAll(resp.Body); err != nil || !strings.Contains(string(text), "Reported by ") {
			return fmt.Errorf("%s, %v:\n%s", resp.Status, err, text)
		}
		return nil
	})
	o.types("kill -KILL $(cat pid)", 0)
	<-server.Done()
}
