package secrets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// etcdctlAs runs etcdctl at the local endpoint, with the certificate that was issued to /tmp/NAME.
func etcdctlAs(name, args string) string {
	return "set -a; . /tmp/" + name + "/env; ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 " +
		"agent etcdctl --command-timeout=30s " + args
}

func mustBeDenied(t *testing.T, b *boards.Board, name string, commands ...string) {
	t.Helper()
	for _, args := range commands {
		out, why, code := b.Exec(t.Context(), "sh", "-c", etcdctlAs(name, args))
		if code == 0 || !strings.Contains(why, "permission denied") {
			t.Errorf("%s runs %q: exit %d: %s%s", name, args, code, out, why)
		}
	}
}

func mustSay(t *testing.T, said string, words ...string) {
	t.Helper()
	for _, want := range words {
		if !strings.Contains(said, want) {
			t.Errorf("%q is missing in: %s", want, said)
		}
	}
}

func TestAccessControl_RolesHoldByDefault(t *testing.T) {
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	b := c.Standbys[0]
	f.Must(b, "agent", "cert", "issue", "web", "--role", "app/:rw", "--role", "config/:r", "--out", "/tmp/web")
	f.Must(b, "sh", "-c", etcdctlAs("web", "put app/k v"))
	mustBeDenied(t, b, "web", `get --prefix ""`, `del --prefix ""`, "user grant-role web root",
		fmt.Sprintf("member remove %x", f.Members(b).IDOf(c.Followers[0])),
		"auth disable", "snapshot save /tmp/stolen.db")
	// The owner learns whose role is too small, and the reader of a bug report does not.
	f.Eventually("a member logs the application", func(ctx context.Context) error {
		for _, voter := range c.Voters {
			if out, _, _ := voter.Run(ctx, "logs", "-o", "json"); strings.Contains(out, `"application":"web"`) {
				return nil
			}
		}
		return errors.New("none has")
	})
	report := f.Must(b, "sh", "-c", "agent report - | tar -xzO")
	if !strings.Contains(report, "denied-call") || strings.Contains(report, `"application":"web"`) {
		t.Error("the bug report lacks the denied requests, or names their application")
	}

	mustSay(t, f.Must(b, "agent", "cert", "issue", "tool", "--out", "/tmp/tool"), "no keys", "--role '*:rw'")
	mustBeDenied(t, b, "tool", "get app/k")
	f.Must(b, "sh", "-c", "agent cert issue tool --role '*:rw' --out /tmp/tool && "+etcdctlAs("tool", "put any v"))
	mustSay(t, f.Must(b, "agent", "cert", "issue", "web", "--role", "app/:r", "--out", "/tmp/web"),
		"lost the permission to read: config/*\n", "lost the permission to write: app/*\n")

	f.Etcdctl(b, "user", "grant-role", "web", "root")
	const takeAway = "agent etcdctl user revoke-role web root"
	f.AwaitAnswer(b, "doctor", 0, `"web" has the etcd role root`, takeAway)
	f.Must(b, "sh", "-c", takeAway)
	mustBeDenied(t, b, "web", "get any")

	// Only `agent access off` keeps it off, and a role that was taken away does not come back.
	f.Etcdctl(b, "user", "revoke-role", "web", "web")
	f.Etcdctl(b, "auth", "disable")
	awaitAccessOn(f, b)
	mustBeDenied(t, b, "web", "get any", "get app/k")
}

// awaitAccessOn waits until access control is on, and the board does not remember a choice against it.
func awaitAccessOn(f *fleet.Fleet, b *boards.Board) {
	f.Eventually("access control is on", func(ctx context.Context) error {
		out, why, _ := b.Run(ctx, "access", "list", "-o", "json")
		var state struct {
			On     bool
			Choice struct{ Off bool }
		}
		if err := json.Unmarshal([]byte(out), &state); err != nil || !state.On || state.Choice.Off {
			return fmt.Errorf("%+v, %v: %s", state, err, why)
		}
		return nil
	})
}

// After their restart, the other two agents know nothing about the dead voter's version.
func TestAccessControl_ReturnsWhileAVoterIsDead(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b, living := c.Leader, fleet.Without(f.Boards(), c.Followers[0])
	c.Followers[0].PowerCut()
	for _, each := range living {
		f.StopAgent(each)
	}
	for _, each := range living {
		f.Start(each)
	}
	awaitAccessOn(f, b)
	f.Etcdctl(b, "auth", "disable")
	awaitAccessOn(f, b)
}

func TestAccessControl_EnablingItWithEtcdctlIsAChoice(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	f.Must(b, "agent", "cert", "issue", "web", "--role", "app/:rw", "--out", "/tmp/web")
	f.Must(b, "agent", "access", "off")
	f.Must(b, "agent", "snapshot", "save", "/tmp/off.db")
	f.Etcdctl(b, "auth", "enable")
	awaitAccessOn(f, b)
	f.Must(b, "agent", "recover", "--yes", "--replace", "--from", "/tmp/off.db")
	mustBeDenied(t, b, "web", "get other")

	// This time the agent stops before it has noticed.
	f.Must(b, "agent", "access", "off")
	f.Etcdctl(b, "auth", "enable")
	f.StopAgent(b)
	p.NoTLS = true
	f.Join(p.YAML(), b)
	f.Await("it runs without TLS", f.Boards(), outside.Settled(1, 0))
	f.Etcdctl(b, "put", "open", "yes")

	f.StopAgent(b)
	p.NoTLS = false
	f.Join(p.YAML(), b)
	awaitAccessOn(f, b)
	mustBeDenied(t, b, "web", "get other")
}

func TestCertificate_ChangingTheRoleKeepsTheGateway(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	const dir = "/var/lib/muster-certs/db/"
	files := func() string { return f.Must(b, "cat", dir+"cert.pem", dir+"env") }
	f.Must(b, "agent", "cert", "issue", "db", "--gateway", "--role", "db/:r", "--for", "nobody")
	before := files()
	f.Must(b, "agent", "cert", "issue", "db", "--role", "db/:rw", "--for", "nobody")
	if files() != before {
		t.Fatal("the new role has replaced the certificate or its login")
	}
	f.Must(b, "sh", "-ac", ". "+dir+"env && agent etcdctl --command-timeout=30s "+fleet.SlowLogin+" put db/a 1")

	f.Must(b, "rm", dir+"key.pem")
	f.Must(b, "agent", "cert", "issue", "db", "--for", "nobody")
	if !strings.Contains(files(), "ETCDCTL_USER") {
		t.Error("the repair of a missing file has dropped the login")
	}

	f.Must(b, "agent", "cert", "issue", "db", "--gateway=false", "--for", "nobody")
	if strings.Contains(files(), "ETCDCTL_USER") {
		t.Error("--gateway=false has kept the login")
	}
	f.Must(b, "sh", "-ac", ". "+dir+"env && agent etcdctl --command-timeout=30s put db/a 2")
}

func TestAccessControl_OffOutlastsLeadersAndRecoveries(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b, late := c.Leader, c.Followers[0]
	recoverFrom := func(file string) {
		t.Helper()
		f.Must(b, "agent", "recover", "--yes", "--replace", "--from", file)
	}
	f.Must(b, "agent", "cert", "issue", "web", "--role", "app/:rw", "--out", "/tmp/web")
	f.Must(b, "agent", "snapshot", "save", "/tmp/on.db")

	// The next leader has not heard the command.
	late.PowerCut()
	f.Must(c.Followers[1], "agent", "access", "off")
	f.Start(late)
	f.Await("it is back", f.Boards(), outside.Settled(3, 0))
	f.MoveLeader(late, f.Boards()...)
	f.Must(b, "agent", "snapshot", "save", "/tmp/off.db")
	f.Must(b, "sh", "-c", etcdctlAs("web", "get other"))

	recoverFrom("/tmp/on.db")
	f.Await("all have joined", f.Boards(), outside.Settled(3, 0))
	mustSay(t, f.Must(b, "agent", "access", "list"), "Access control is off. Every")
	f.Must(b, "sh", "-c", etcdctlAs("web", "get other"))

	f.Must(late, "agent", "access", "on")
	f.Must(b, "agent", "cert", "issue", "later", "--role", "later/:rw", "--out", "/tmp/later")
	recoverFrom("/tmp/off.db")
	mustBeDenied(t, b, "web", "get other")
	f.Must(b, "sh", "-c", etcdctlAs("web", "get app/k"))

	// The snapshot lacks this user, which must not get all keys for that.
	f.Await("all have joined", f.Boards(), outside.Settled(3, 0))
	mustBeDenied(t, b, "later", "put later/k v")
	f.AwaitAnswer(b, "doctor", 0, `"later" has a certificate but no etcd user`)
	f.Must(b, "agent", "cert", "issue", "later", "--role", "later/:rw", "--out", "/tmp/again")
	f.Must(b, "sh", "-c", etcdctlAs("later", "put later/k v"))
}

// After the loss of all cards the same secret gives the same CA, and nobody has the list of revoked certificates.
func TestAccessControl_NewClusterGivesOldCertificatesNoKeys(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	f.Must(b, "agent", "cert", "issue", "web", "--role", "app/:rw", "--out", "/tmp/web")
	f.Must(b, "agent", "cert", "revoke", "web")
	files := map[string][]byte{}
	for _, name := range []string{"ca.pem", "cert.pem", "key.pem", "env"} {
		files[name] = []byte(f.Must(b, "cat", "/tmp/web/"+name))
	}
	b.PowerCut()
	b.Wipe()
	f.Found(p)
	for name, content := range files {
		b.WriteFile("/tmp/web/"+name, content, 0o600)
	}
	mustBeDenied(t, b, "web", "put app/k v", "get app/k")
}

// Nobody has root's password, so access control without TLS would lock everyone out for good.
func TestAccessControl_FollowsTLS(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	b := c.Leader
	switchTLS := func(on bool) {
		t.Helper()
		p.NoTLS = !on
		for _, each := range f.Boards() {
			f.StopAgent(each)
		}
		f.Join(p.YAML(), f.Boards()...)
		f.Await("all run the new profile", f.Boards(), outside.Settled(3, 1))
	}
	f.Must(b, "agent", "cert", "issue", "web", "--role", "app/:rw", "--out", "/tmp/web")
	f.Etcdctl(b, "put", "kept", "yes")
	f.Must(b, "agent", "snapshot", "save", "/tmp/tls.db")

	switchTLS(false)
	f.Etcdctl(b, "put", "kept", "no")
	f.Must(b, "agent", "recover", "--yes", "--replace", "--from", "/tmp/tls.db")
	f.Await("all have joined", f.Boards(), outside.Settled(3, 1))
	mustSay(t, f.Etcdctl(c.Followers[0], "get", "kept"), "yes")

	switchTLS(true)
	f.AwaitAnswer(b, "access list", 0, "Access control is on", "app/*")
}

func TestRevoke_NamesAVoterThatIsCutOff(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	cutOff := c.Followers[0]
	others := fleet.Without(f.Boards(), cutOff)
	f.Must(cutOff, "agent", "cert", "issue", "web", "--role", "app/:rw", "--for", "root")
	cutOff.Unplug()
	f.Await("gossip gives it up", others, outside.SeesAlive(2))
	if out, why, code := c.Leader.Run(t.Context(), "cert", "revoke", "web"); code != 1 ||
		!strings.Contains(why, "may still accept the certificate: "+cutOff.Hostname+"\n") {
		t.Errorf("exit %d: %s%s", code, out, why)
	}
	cutOff.Plug()
	f.Eventually("the repeated command succeeds", func(ctx context.Context) error {
		if _, why, code := c.Leader.Run(ctx, "cert", "revoke", "web"); code != 0 {
			return fmt.Errorf("exit %d: %s", code, why)
		}
		return nil
	})
}

// The voter's etcd serves clients, and its agent cannot be told.
func TestRevoke_FailsWhileAMemberRunsBeyondGossip(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Must(c.Leader, "agent", "cert", "issue", "web", "--out", "/tmp/web")
	cut := c.Followers[0]
	cut.BlockPorts("tcp", 7946)
	cut.BlockPorts("udp", 7946)
	// Gossip gives the board up while the command is still waiting for its answer.
	_, why, code := c.Leader.Run(t.Context(), "cert", "revoke", "web")
	if code != 1 || !strings.Contains(why, cut.Hostname) {
		t.Errorf("right after the cut: exit %d: %s", code, why)
	}
	f.Await("gossip takes it for gone", f.Pick(c.Leader.Index), outside.SeesAlive(2))
	f.AwaitAnswer(c.Leader, "cert revoke web", 1, "have not confirmed", cut.Hostname)
	cut.UnblockPorts()
	f.Await("it is back", f.Boards(), outside.Settled(3, 0))
	f.AwaitAnswer(c.Leader, "cert revoke web", 0, "revoked")
}
