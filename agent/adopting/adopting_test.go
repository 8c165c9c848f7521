package adopting

import (
	"cmp"
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/etcd"
	"muster/profiles"
)

// process writes what the kernel tells about a process into a directory like /proc.
func process(t *testing.T, proc, pid, args, environ, group string) {
	t.Helper()
	dir := filepath.Join(proc, pid)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	line := strings.ReplaceAll(strings.TrimLeft(args+" ", " "), " ", "\x00") // a kernel thread has none
	for name, text := range map[string]string{"cmdline": line,
		"environ": strings.ReplaceAll(environ, " ", "\x00"), "cgroup": group, "exe": string(serverProgram)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, target := range map[string]string{"cwd": "/home/pi", "root": "/"} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestRunning finds servers however they were started, and nothing else.
func TestRunning(t *testing.T) {
	file := filepath.Join(t.TempDir(), "etcd.yml")
	if err := os.WriteFile(file, []byte("name: m1\ndata-dir: by-file\nlisten-client-urls: http://10.0.0.1:2379\n"+
		"advertise-client-urls: http://10.0.0.1:2379\nlogger: capnslog\nquota-backend-bytes: 8589934592\n"+
		"auto-compaction-retention: 2\nclient-transport-security:\n  auto-tls: false\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const none = "0::/user.slice/user-1000.slice/user@1000.service/app.slice\n"
	for name, c := range map[string]struct {
		args, environ, group string
		want                 Server
	}{
		"by flags": {"/usr/local/bin/etcd --data-dir=data.etcd --name machine-1 --listen-client-urls " +
			"http://10.0.0.1:2379,http://127.0.0.1:2379",
			"ETCD_DATA_DIR=/other", none, Server{Data: "/home/pi/data.etcd", ClientURL: "http://10.0.0.1:2379",
				Listens: Listens{Clients: "http://10.0.0.1:2379,http://127.0.0.1:2379"}}},
		"with a socket first, and more ports": {"etcd --listen-client-urls unix:///run/etcd,http://[::]:2379 " +
			"--listen-peer-urls=http://[::1]:2380 --listen-client-http-urls http://localhost:80",
			"ETCD_LISTEN_METRICS_URLS=http://0.0.0.0:2381", none,
			Server{Data: "/home/pi/default.etcd", ClientURL: "http://[::1]:2379", Listens: Listens{
				Clients: "unix:///run/etcd,http://[::]:2379", Peers: "http://[::1]:2380", HTTP: "http://localhost:80",
				Metrics: "http://0.0.0.0:2381"}}},
		"by variables": {"etcd", "PATH=/bin ETCD_DATA_DIR=/var/lib/etcd ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379",
			"0::/system.slice/etcd.service\n", Server{Data: "/var/lib/etcd", ClientURL: "http://127.0.0.1:2379",
				Unit: "etcd.service", Listens: Listens{Clients: "http://0.0.0.0:2379"}}},
		"by a file": {"etcd --config-file " + file, "ETCD_NAME=other ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380", none,
			Server{Data: "/home/pi/by-file", ClientURL: "http://10.0.0.1:2379",
				Settings: Settings{Quota: 8 << 30, History: 2 * time.Hour}}},
		"with limits": {"etcd --max-request-bytes=10485760 --auto-compaction-retention 30m", "ETCD_MAX_TXN_OPS=1000", none,
			Server{Data: "/home/pi/default.etcd", ClientURL: "http://localhost:2379",
				Settings: Settings{MaxRequestBytes: 10 << 20, MaxTxnOps: 1000, History: 30 * time.Minute}}},
		"with control groups of version 1": {"etcd", "", "1:name=systemd:/system.slice/etcd.service\n0::/\n",
			Server{Data: "/home/pi/default.etcd", ClientURL: "http://localhost:2379", Unit: "etcd.service"}},
		"with both versions, and the second in use": {"etcd", "", "1:name=systemd:/\n0::/system.slice/etcd.service\n",
			Server{Data: "/home/pi/default.etcd", ClientURL: "http://localhost:2379", Unit: "etcd.service"}},
		"a proxy": {"etcd grpc-proxy start", "", none, Server{}},
		"by a name alone": {"etcd -name m1 --wal-dir /log", "", none,
			Server{Data: "/home/pi/m1.etcd", Log: "/log", ClientURL: "http://localhost:2379"}},
		"another program": {"/usr/bin/agent etcd", "", none, Server{}},
		"a kernel thread": {"", "", none, Server{}},
	} {
		t.Run(name, func(t *testing.T) {
			proc := t.TempDir()
			process(t, proc, "7", c.args, c.environ, c.group)
			found, err := Running(proc)
			if err != nil {
				t.Fatal(err)
			}
			if c.want == (Server{}) {
				if len(found) > 0 {
					t.Errorf("found %+v", found)
				}
				return
			}
			c.want.PID, c.want.Command = 7, c.args
			c.want.Listens.Clients = cmp.Or(c.want.Listens.Clients, c.want.ClientURL)
			c.want.Listens.Peers = cmp.Or(c.want.Listens.Peers, "http://localhost:2380")
			if len(found) != 1 || found[0] != c.want {
				t.Errorf("found %+v, want %+v", found, c.want)
			}
		})
	}
}

// TestOwnUnit: only a system service that runs etcd and nothing else is ever stopped. The server is process 7.
func TestOwnUnit(t *testing.T) {
	const system = "/system.slice/"
	for name, c := range map[string]struct {
		group, program string
		beside         string // "parent", "sibling" or ""
		want           string
	}{
		"Debian's unit":                   {system + "etcd.service", "/usr/bin/etcd", "", "etcd.service"},
		"a unit of another name":          {system + "store.service", "/opt/etcd", "", "store.service"},
		"a program of another name":       {system + "store.service", "/opt/etcd-3.5.21", "", "store.service"},
		"a unit with a script":            {system + "my-etcd.service", "/home/pi/run.sh", "parent", "my-etcd.service"},
		"a unit that runs more":           {system + "etcd-and-app.service", "/home/pi/run.sh", "sibling", ""},
		"cron":                            {system + "cron.service", "/usr/sbin/cron", "parent", ""},
		"cron with another job":           {system + "cron.service", "/usr/sbin/cron", "sibling", ""},
		"rc.local, with no other job":     {system + "rc-local.service", "/etc/rc.local", "", ""},
		"a login":                         {"/user.slice/user-1000.slice/session-3.scope", "", "parent", ""},
		"a user's service of a same name": {"/user.slice/user@1000.service/app.slice/etcd.service", "/usr/bin/etcd", "", ""},
	} {
		proc, group := t.TempDir(), "0::"+c.group+"\n"
		process(t, proc, "7", "etcd-3.5.21", "", group)
		process(t, proc, "9", "sshd", "", "0::"+system+"ssh.service\n")
		if c.beside != "" {
			process(t, proc, "5", "sh", "", group)
		}
		if c.beside == "parent" {
			if err := os.WriteFile(filepath.Join(proc, "7", "status"), []byte("PPid:\t5\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		got, err := ownUnit(proc, 7, func(string) (string, error) { return c.program, nil })
		if err != nil || got != c.want {
			t.Errorf("%s: %q, %v, want %q", name, got, err, c.want)
		}
	}
}

func cluster(change func(*Facts)) Facts {
	f := Facts{Own: "a", Cluster: "c", Said: map[string]etcd.Status{}, Hashes: map[string]etcd.Hash{}}
	for _, id := range []string{"a", "b", "c"} {
		f.Members = append(f.Members, etcd.Member{
			ID: id, Name: "machine-" + id, Started: true,
			PeerURLs: []string{"http://" + id + ":2380"}, ClientURLs: []string{"http://" + id + ":2379"}})
		f.Said[id] = etcd.Status{Version: "3.6.11"}
		f.Hashes[id] = etcd.Hash{Sum: 7}
	}
	change(&f)
	return f
}

// TestRefusal: each reason is named, with what helps.
func TestRefusal(t *testing.T) {
	version := func(v string) func(*Facts) {
		return func(f *Facts) { f.Said["b"] = etcd.Status{Version: v} }
	}
	for name, c := range map[string]struct {
		change  func(*Facts)
		profile profiles.Profile
		want    string
	}{
		"none":                 {func(*Facts) {}, profiles.Profile{Voters: 3}, ""},
		"none with etcd 3.4":   {version("3.4.23"), profiles.Profile{Voters: 5}, ""},
		"old":                  {version("3.3.9"), profiles.Profile{Voters: 3}, "runs etcd 3.3.9"},
		"newer than the agent": {version("3.99.0"), profiles.Profile{Voters: 3}, "newer than"},
		"silent": {func(f *Facts) { delete(f.Said, "c") }, profiles.Profile{Voters: 3},
			"machine-c does not respond"},
		"private on another board": {func(f *Facts) {
			delete(f.Said, "c")
			f.Members[2].ClientURLs = []string{"http://localhost:2379"}
		}, profiles.Profile{Voters: 3}, "machine-c accepts only local clients"},
		"a learner": {func(f *Facts) { f.Members[2].Learner = true }, profiles.Profile{Voters: 3}, "is a learner"},
		"an alarm": {func(f *Facts) { f.Said["a"] = etcd.Status{Version: "3.6.1", Errors: []string{"NOSPACE"}} },
			profiles.Profile{Voters: 3}, "reports NOSPACE"},
		"data is inconsistent": {func(f *Facts) { f.Hashes["b"] = etcd.Hash{Sum: 8} }, profiles.Profile{Voters: 3},
			"machine-a, machine-c versus machine-b"},
		"https": {func(f *Facts) { f.Members[0].PeerURLs[0] = "https://a:2380" }, profiles.Profile{Voters: 3},
			"uses https"},
		"etcd v2 keys":   {func(f *Facts) { f.Old = true }, profiles.Profile{Voters: 3}, "etcd v2 keys"},
		"authentication": {func(f *Facts) { *f = Facts{NeedsLogin: true} }, profiles.Profile{Voters: 3}, "authentication"},
		"authentication in an ejected member": {func(f *Facts) { f.NeedsLogin, f.Stopped = true, true },
			profiles.Profile{Etcd: profiles.Etcd{TLS: true}}, ""},
		"another member's database near the quota": {func(f *Facts) {
			f.Said["b"] = etcd.Status{Version: "3.6.11", DBSize: 15 << 20}
		}, profiles.Profile{Voters: 3}, "is 15MiB and the profile's quota is only 16MiB"},
		"a loose database": {func(f *Facts) {
			f.Said["a"] = etcd.Status{Version: "3.6.11", DBSize: 20 << 20, DBInUse: 1 << 20}
		}, profiles.Profile{Voters: 3}, ""},
		"a stopped member's database": {func(f *Facts) { f.Stopped, f.Size = true, 17<<20 }, profiles.Profile{Voters: 3},
			"is 17MiB"},
		"large requests": {func(f *Facts) { f.Server.Settings.MaxRequestBytes = 3 << 20 }, profiles.Profile{Voters: 3},
			"max-request-bytes"},
		"long transactions": {func(f *Facts) { f.Server.Settings.MaxTxnOps = 129 }, profiles.Profile{Voters: 3},
			"max-txn-ops"},
		"silent after the beginning": {func(f *Facts) { f.Said, f.Begun = nil, true }, profiles.Profile{Voters: 3}, ""},
		"too few voters":             {func(*Facts) {}, profiles.Profile{Voters: 1}, "allows only 1"},
		"a profile's TLS": {func(*Facts) {}, profiles.Profile{Voters: 3, Etcd: profiles.Etcd{TLS: true}},
			"requires https"},
	} {
		c.profile.Etcd.Quota, c.profile.Etcd.MaxRequestSize, c.profile.Etcd.MaxTxnOps = 16<<20, 1536<<10, 128
		refused := Problem(cluster(c.change), &c.profile)
		why, hint := refused.Fault, refused.Remedy.String()
		if (why == "") != (c.want == "") || !strings.Contains(why, c.want) || why != "" && hint == "" {
			t.Errorf("%s: %q (%q), want %q", name, why, hint, c.want)
		}
	}
	for v, want := range map[string]bool{"3.4.23": true, "3.5.35": true, "3.6.10": true, "3.6.11": false, "3.7.0": false} {
		if got := Together(cluster(version(v))); got != want {
			t.Errorf("with a member of %s, all at the same time: %t, want %t", v, got, want)
		}
	}
}

// TestNotes: what changes for the cluster's clients is told, and nothing else.
func TestNotes(t *testing.T) {
	p := &profiles.Profile{Etcd: profiles.Etcd{ClientPort: 2379, Quota: 2 << 30, History: 2 * time.Hour}}
	for name, c := range map[string]struct {
		change func(*Facts)
		want   string
	}{
		"nothing":            {func(*Facts) {}, ""},
		"never compacted":    {func(f *Facts) { f.Server.Settings.History = 0 }, "keeps more history"},
		"a longer history":   {func(f *Facts) { f.Server.Settings.History = 24 * time.Hour }, "keeps more history"},
		"as long a history":  {func(f *Facts) { f.Server.Settings.History = 2 * time.Hour }, ""},
		"a larger quota":     {func(f *Facts) { f.Server.Settings.Quota = 4 << 30 }, "will drop from 4096MiB to 2048MiB"},
		"a service needs it": {func(f *Facts) { f.RequiredBy = []string{"k3s.service"} }, "required by k3s.service"},
		"a replaced program": {func(f *Facts) { f.lostProgram = "/opt/etcd" }, "/opt/etcd was deleted or replaced"},
		"no unit":            {func(f *Facts) { f.Server.Unit = "" }, "only stops its process"},
	} {
		f := cluster(func(f *Facts) {
			f.Server = Server{PID: 7, Unit: "etcd.service", Settings: Settings{History: time.Hour}}
		})
		c.change(&f)
		notes := Notes(f, p)
		if len(notes) != min(len(c.want), 1) || !strings.Contains(strings.Join(notes, ""), c.want) {
			t.Errorf("%s: %q, want %q", name, notes, c.want)
		}
	}
}

// TestFiles: a stock etcd finds the member's data, addresses and certificates.
func TestFiles(t *testing.T) {
	secret, err := profiles.NewSecret(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Parse("lab.yaml", []byte("cluster: lab\nsecret: "+secret.Reveal()+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	m := etcd.Member{Name: "board1", PeerURLs: []string{"https://10.0.0.1:2380"},
		ClientURLs: []string{"https://10.0.0.1:2379"}}
	files, err := Ejected{Dir: "/var/lib/etcd", Member: m, Profile: p, RaftTiming: 200}.Files()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"ETCD_NAME=board1\n", "ETCD_DATA_DIR=/var/lib/etcd/data\n",
		"ETCD_LISTEN_CLIENT_URLS=https://10.0.0.1:2379,https://127.0.0.1:2379\n", "ETCD_ELECTION_TIMEOUT=2000\n",
		"ETCD_PEER_CERT_FILE=/var/lib/etcd/pki/node.pem\n"} {
		if !strings.Contains(files["etcd.env"], want) {
			t.Errorf("etcd.env lacks %q:\n%s", want, files["etcd.env"])
		}
	}
	if !strings.Contains(files["etcd-lab.service"], "EnvironmentFile=/var/lib/etcd/etcd.env\n") {
		t.Error(files["etcd-lab.service"])
	}
}
