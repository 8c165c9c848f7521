package restarts

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// proxyOn listens on a board's loopback, refuses to be a proxy, and counts who asks.
func proxyOn(t *testing.T, b *boards.Board, asked *atomic.Int32) {
	t.Helper()
	var l net.Listener
	if err := b.InNetwork(func() (err error) {
		l, err = net.Listen("tcp", "127.0.0.1:3128")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			asked.Add(1)
			c.Close()
		}
	}()
}

func TestHost_Environment(t *testing.T) {
	testtier.Extended(t)
	const proxy, private = "http://127.0.0.1:3128", "not-to-be-shown"
	proxies := []string{"HTTP_PROXY=" + proxy, "https_proxy=" + proxy, "ALL_PROXY=" + proxy}
	variables := append(slices.Clip(proxies), "ETCD_QUOTA_BACKEND_BYTES=1", "ETCD_ROOT_PASSWORD="+private,
		"ETCD_CLIENT_DEBUG=debug", "ETCD_VERIFY=all", "BBOLT_VERIFY=all", "ETCDCTL_ENDPOINTS=127.0.0.1:3128",
		"GRPC_GO_LOG_SEVERITY_LEVEL=info", "GRPC_GO_LOG_VERBOSITY_LEVEL=99", "OTEL_EXPORTER_OTLP_ENDPOINT="+proxy,
		"GODEBUG=http2debug=2,http2server=0,fips140=only", "TMPDIR=/nowhere")
	f := fleet.New(t, 4)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3}
	var asked atomic.Int32
	for _, b := range f.Boards() {
		proxyOn(t, b, &asked)
		b.WriteFile("/etc/muster/profile.yaml", p.YAML(), 0o600)
		b.StartCommand("env", append(slices.Clip(variables), "agent", "run")...)
	}
	c := f.AwaitRoles("founded", f.Boards(), outside.Settled(3, 1))
	f.Must(c.Standbys[0], "env", append(slices.Clip(proxies), "agent", "etcdctl", "endpoint", "health", "--cluster")...)
	if got := f.Must(c.Leader, "env", append(slices.Clip(proxies), "agent", "etcdctl", "lock", "l", "--", "sh", "-c",
		`echo "$https_proxy,$NO_PROXY"`)...); got != proxy+",\n" {
		t.Errorf("a program that etcdctl starts has the proxy and exceptions %q", got)
	}
	f.Must(c.Standbys[0], "agent", "snapshot", "save")
	f.Within(fleet.UntilTold).Await("what to set instead", f.Boards(),
		diagnosis.Warns("environment", "ETCD_QUOTA_BACKEND_BYTES", "etcd.quota", "ETCD_ROOT_PASSWORD"))
	diagnosis.Await(f.Within(fleet.UntilTold), "it does no harm", f.Pick(1),
		diagnosis.Finds("environment", "ETCD_QUOTA_BACKEND_BYTES"), diagnosis.Count("broken", 0))
	f.Await("no value", f.Boards(), outside.SaysNothingOf(private))
	for _, b := range f.Boards() {
		for _, noise := range []string{private, "http2:", "[core]"} {
			if strings.Contains(b.Log(), noise) {
				t.Errorf("the log of board %d has %q", b.Index, noise)
			}
		}
	}
	if n := asked.Load(); n > 0 {
		t.Errorf("the proxies were asked %d times", n)
	}
}

// TestHost_RootLeavesNothing runs verbs as root, with a strict umask, on a board whose service has an account.
func TestHost_RootLeavesNothing(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.WriteFile("/etc/passwd", []byte("root:x:0:0::/root:/bin/sh\n_muster:x:970:970::/:/bin/false\n"+
		"app:x:971:971::/:/bin/false\n"), 0o644)
	b.WriteFile("/etc/group", []byte("root:x:0:\n_muster:x:970:\napp:x:971:\n"), 0o644)
	b.WriteFile(fleet.ProfilePath, fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 1, Voters: 1}.YAML(),
		0o600)
	f.Must(b, "install", "-d", "-m", "700", "-o", "_muster", "-g", "_muster", fleet.StateDir)
	asRoot := func(command string, wantCode int) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), fleet.Patience)
		defer cancel()
		if _, stderr, code := b.Exec(ctx, "sh", "-c", "umask 077; "+command); code != wantCode {
			t.Fatalf("%s: exit %d, want %d: %s", command, code, wantCode, stderr)
		}
		if left := f.Must(b, "find", fleet.StateDir, "/run/muster", "!", "-user", "_muster"); left != "" {
			t.Fatalf("%s leaves to root:\n%s", command, left)
		}
	}
	service := func() {
		t.Helper()
		b.StartCommand("setpriv", "--reuid=970", "--regid=970", "--clear-groups", "agent", "run")
		f.Await("the service runs", f.Boards(), outside.Settled(1, 0))
	}

	b.StartCommand("sh", "-c", "umask 077; exec agent join --profile "+fleet.ProfilePath+" --foreground")
	f.Await("founded by hand", f.Boards(), outside.Settled(1, 0))
	asRoot("agent etcdctl put greeting hello", 0)
	asRoot("agent service restart", 0) // the agent starts itself anew, and cannot read root's profile by then
	f.Await("restarted", f.Boards(), outside.Settled(1, 0))
	f.StopAgent(b)
	// Stored files that already belong to root are mended too, and a killed agent leaves nothing.
	f.Must(b, "chown", "-R", "root:", fleet.StateDir+"etcd", fleet.StateDir+"lock")
	b.Start("run")
	f.Await("run by hand", f.Boards(), outside.Settled(1, 0))
	f.KillAgent(b)
	f.StopAgent(b)
	asRoot("agent etcdutl defrag --data-dir "+fleet.StateDir+"etcd", 0)

	service()
	f.MustHold(b, "greeting", "hello")
	asRoot("agent snapshot save "+fleet.StateDir+"by-hand.db", 0)
	asRoot("cd "+fleet.StateDir+" && agent etcdctl snapshot save plain.db", 0)
	asRoot("cd "+fleet.StateDir+" && head -c -32 plain.db > /tmp/cut.db && "+
		"agent etcdutl snapshot restore /tmp/cut.db", 1)
	asRoot("agent cert issue web --role app/:rw --for app", 0)
	f.Must(b, "setpriv", "--reuid=971", "--regid=971", "--clear-groups", "cat", "/var/lib/muster-certs/web/cert.pem")
	f.StopAgent(b)
	asRoot("rm "+fleet.StateDir+"lock; mkdir -p /tmp/out/etcd.env.tmp/in-the-way; agent eject --yes --out /tmp/out", 1)
	service()
	f.MustHold(b, "greeting", "hello")
}

// TestHost_Names connects with a stock etcdctl, which checks the name that it dials.
func TestHost_Names(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	server, client := f.Board(1), f.Board(2)
	client.WriteFile("/etc/hosts", []byte(server.Address()+" board1.local board1.lab.example board1.lan "+
		"renamed.local etcd.example unlisted.example\n"), 0o644)
	server.WriteFile("/etc/hosts", []byte("127.0.1.1 board1.lab.example board1\n"), 0o644)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, server)
	f.Must(server, "agent", "cert", "issue", "laptop", "--role", "app/:rw", "--out", "/etc/laptop")
	for _, name := range []string{"ca.pem", "cert.pem", "key.pem"} {
		client.WriteFile("/etc/laptop/"+name, []byte(f.Must(server, "cat", "/etc/laptop/"+name)), 0o600)
	}
	connects := func(name string) func(context.Context) error {
		return func(ctx context.Context) error {
			if _, stderr, code := client.Exec(ctx, "etcdctl", "--endpoints", "https://"+name+":2379", "--cacert",
				"/etc/laptop/ca.pem", "--cert", "/etc/laptop/cert.pem", "--key", "/etc/laptop/key.pem",
				"--command-timeout", "2s", "put", "app/name", name); code != 0 {
				return fmt.Errorf("exit %d: %s", code, stderr)
			}
			return nil
		}
	}
	f.Eventually("by multicast DNS", connects("board1.local"))
	f.Eventually("by the full name", connects("board1.lab.example"))

	f.Must(server, "sh", "-c", "echo search lan >> /etc/resolv.conf")
	f.Eventually("by a domain that DHCP brings later", connects("board1.lan"))
	p.Etcd = []string{"names: [etcd.example, 10.77.0.200]"}
	f.Rejoin(p, server)
	f.Eventually("by a name of the profile", connects("etcd.example"))
	f.Must(server, "hostname", "renamed")
	f.Eventually("by a new host name", connects("renamed.local"))
	for _, name := range []string{"unlisted.example", "board1.local"} {
		if connects(name)(t.Context()) == nil {
			t.Errorf("the board passes for %s", name)
		}
	}

	// No name makes a peer of an application, nor of the agent's own client certificate.
	f.Must(server, "agent", "cert", "issue", "localhost", "--out", "/etc/named")
	const pki = fleet.StateDir + "pki/"
	for pair, peer := range map[[2]string]bool{{pki + "node.pem", pki + "node-key.pem"}: true,
		{pki + "agent.pem", pki + "agent-key.pem"}: false, {"/etc/named/cert.pem", "/etc/named/key.pem"}: false} {
		config, err := fleet.TLSFrom(server, pki+"ca.pem", pair[0], pair[1])
		if err != nil {
			t.Fatal(err)
		}
		config.ServerName = "10.77.0.200"
		web := http.Client{Timeout: fleet.CallLimit, Transport: &http.Transport{TLSClientConfig: config,
			DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
				return client.Dial(net.Dialer{Timeout: fleet.CallLimit}, network, address)
			}}}
		answer, err := web.Get(fleet.PeerURL(server) + "/members")
		if err == nil {
			answer.Body.Close()
		}
		if (err == nil) != peer {
			t.Errorf("%s at the peer port: %v", pair[0], err)
		}
	}
}

// TestHost_RequestLimits raises etcd's limits, and then sets the least size that a profile allows.
func TestHost_RequestLimits(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 2)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1,
		Etcd: []string{"max_request_size: 8MiB", "max_txn_ops: 300"}})
	b := c.Standbys[0] // its local endpoint is a proxy
	send := func(input, refusal string, args ...string) {
		t.Helper()
		_, stderr, code := b.ExecInput(t.Context(), input, "agent", append([]string{"etcdctl", "--command-timeout",
			"60s"}, args...)...)
		if (code == 0) != (refusal == "") || !strings.Contains(stderr, refusal) {
			t.Fatalf("%s with %d bytes: exit %d, want %q: %s", args[0], len(input), code, refusal, stderr)
		}
	}
	puts := func(n int, value string) string {
		text := "\n"
		for i := range n {
			text += fmt.Sprintf("put small/%03d %s\n", i, value)
		}
		return text + "\n\n"
	}
	large := strings.Repeat("x", 6<<20)
	send(large, "", "put", "large")
	send(strings.Repeat("x", 8<<20), "request is too large", "put", "larger")
	// 128 of these and their keys fill 1 MiB exactly.
	small := strings.Repeat("y", 1<<20/128-2*len("small/000"))
	send(puts(300, small), "", "txn")
	send(puts(301, "z"), "too many operations", "txn")

	const snapshot = "/var/lib/limits.db"
	f.Must(b, "agent", "snapshot", "save", snapshot)
	f.Etcdctl(b, "del", "--prefix", "")
	f.Must(b, "agent", "restore", snapshot, "--prefix", "large", "--yes")
	if got := f.Etcdctl(b, "get", "--print-value-only", "large"); got != large+"\n" {
		t.Errorf("%d bytes were restored, want %d", len(got)-1, len(large))
	}

	p.Etcd = []string{"max_request_size: 1MiB"}
	f.Rejoin(p, f.Boards()...)
	f.Await("with the least limit", f.Boards(), outside.Settled(1, 1))
	f.Must(b, "agent", "restore", snapshot, "--prefix", "small/", "--yes")
	f.MustHold(b, "small/299", small)
}
