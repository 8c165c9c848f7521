package adoption

import (
	"context"
	"errors"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// private is a single member of Debian 12's etcd on the first board. The second board is a machine on the LAN.
type private struct {
	*handMade
	b, neighbour *boards.Board
}

func newPrivate(t *testing.T) private {
	h := newHandMade(t, "3.4")
	p := private{h, h.all[0], h.all[1]}
	h.all, h.profile.Boards, h.profile.Voters = h.all[:1], 1, 1
	p.b.WriteFile(fleet.ProfilePath, h.profile.YAML(), 0o600)
	p.neighbour.PowerOn()
	return p
}

// start runs the server by a command line, and writes a key at localhost.
func (p private) start(line string) private { return p.startAt("http://localhost:2379", line) }

func (p private) startAt(url, line string) private {
	p.T.Helper()
	p.b.StartCommand("sh", "-c", "cd "+home+" && "+line)
	p.Eventually("the server takes a write", func(ctx context.Context) error {
		if _, stderr, code := p.b.Exec(ctx, "etcdctl", "--endpoints", url, "put", "answer", "42"); code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	return p
}

func (p private) mustBeShut() {
	p.T.Helper()
	out, _, code := p.neighbour.Exec(p.T.Context(), "etcdctl", "--endpoints", plainURL(p.b, 2379), "--command-timeout",
		"2s", "get", "answer")
	if code == 0 {
		p.T.Errorf("a machine on the LAN reads %q", out)
	}
}

// follow puts a line of the hint into the profile, and adopts the member.
func (p private) follow(refusal, key, flags string) (said string) {
	p.T.Helper()
	switch value := strings.TrimPrefix(p.printed(refusal, key+": "), key+": "); key {
	case "tls":
		p.profile.NoTLS = value != "true"
	case "cidr":
		p.profile.CIDR = value
	}
	p.b.WriteFile(fleet.ProfilePath, p.profile.YAML(), 0o600)
	said = p.begin(p.b, adoptCommand+flags).ends(0)
	p.Start(p.b)
	p.works()
	return said
}

func (p private) works() {
	p.T.Helper()
	p.Await("the member is adopted", p.all, outside.Whole(1, 0))
	p.Eventually("it takes writes", p.Accepts(p.b, "adopted", "yes"))
	p.MustHold(p.b, "answer", "42")
	p.mustBeShut()
}

// TestAdopt_PrivateTakesTLS: a server with etcd's defaults listens on localhost alone. With the hint's `tls: true` it
// comes onto the network for those who have a certificate, and a second board can join.
func TestAdopt_PrivateTakesTLS(t *testing.T) {
	testtier.Extended(t)
	p := newPrivate(t).start("exec ./etcd --name pi")
	p.profile.Boards = 2
	p.b.WriteFile(fleet.ProfilePath, p.profile.YAML(), 0o600)
	refusal := p.begin(p.b, checkCommand).ends(5, "http://localhost:2379", plainURL(p.b, 2379), "etcd.tls")
	p.begin(p.b, adoptCommand).ends(5)
	if oldServers(p.b) != 1 {
		t.Fatal("the refusal has ended the server")
	}
	said := p.follow(refusal, "tls", "")
	for _, want := range []string{fleet.ClientURLs(p.all)[0], fleet.PeerURL(p.b),
		"clients will no longer be able to connect to http://localhost:2379"} {
		if !strings.Contains(said, want) {
			t.Errorf("the command does not say %q", want)
		}
	}
	p.AwaitMembers("the member is listed at its new address", p.b, fleet.ListsOnly(p.b))
	p.Join(p.profile.YAML(), p.neighbour)
	p.Await("a second board stands by", p.Pick(1, 2), outside.Whole(1, 1))
	p.MustHold(p.neighbour, "answer", "42")
}

// TestAdopt_PrivateStaysOnLoopback: with the hint's `cidr` the clients go on as they are, also after a boot. Later the
// owner opens the member with TLS.
func TestAdopt_PrivateStaysOnLoopback(t *testing.T) {
	testtier.Extended(t)
	p := newPrivate(t).start("ETCD_LISTEN_METRICS_URLS=http://0.0.0.0:2381 exec ./etcd")
	said := p.follow(p.begin(p.b, checkCommand).ends(5), "cidr", "")
	if !strings.Contains(said, "monitoring tools will no longer be able to connect to http://0.0.0.0:2381. ") ||
		strings.Contains(said, "clients will no longer") {
		t.Errorf("the metrics port ends, and no other:\n%s", said)
	}
	p.b.PowerCut()
	p.Start(p.b)
	p.works()
	p.Must(p.b, "etcdctl", "--endpoints", "http://localhost:2379", "put", "as", "before")

	p.profile.CIDR, p.profile.NoTLS = "", false
	p.Rejoin(p.profile, p.b)
	p.Await("the member is on the network", p.all, fleet.AtTheirAddresses(p.all))
	p.works()
}

// TestAdopt_PrivateDespiteItsFile: the configuration file was opened after the server had read it. Once the server is
// stopped, its data tells that it was private.
func TestAdopt_PrivateDespiteItsFile(t *testing.T) {
	testtier.Extended(t)
	p := newPrivate(t)
	const file = "data-dir: data.etcd\nadvertise-client-urls: http://localhost:2379\n"
	p.b.WriteFile(home+"/etcd.yaml", []byte(file), 0o644)
	p.start("exec ./etcd --config-file etcd.yaml")
	p.b.WriteFile(home+"/etcd.yaml", []byte(file+"listen-client-urls: http://0.0.0.0:2379\n"), 0o644)
	p.begin(p.b, checkCommand).ends(5, "does not respond at "+p.b.Address())
	p.b.PowerCut()
	p.b.PowerOn()
	const data = " --data-dir " + home + "/data.etcd"
	p.follow(p.begin(p.b, checkCommand+data).ends(5, "etcd.tls", plainURL(p.b, 2379)), "tls", data)
}
