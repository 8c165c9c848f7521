package clients

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/quote"
)

func TestEnv(t *testing.T) {
	for name, c := range map[string]struct {
		access control.Access
		want   string
	}{
		"TLS": {control.Access{Endpoints: []string{"https://10.0.0.1:2379", "https://10.0.0.2:2379"}, CA: "/s/ca.pem",
			Cert: "/s/node.pem", Key: "/s/node-key.pem"},
			"export ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,https://10.0.0.2:2379\nexport " +
				"ETCDCTL_CACERT=/s/ca.pem\nexport ETCDCTL_CERT=/s/node.pem\nexport ETCDCTL_KEY=/s/node-key.pem\n"},
		"no TLS": {control.Access{Endpoints: []string{"http://127.0.0.1:2379"}},
			"export ETCDCTL_ENDPOINTS=http://127.0.0.1:2379\n"},
		"IPv6": {control.Access{Endpoints: []string{"http://[::1]:2379"}},
			"export ETCDCTL_ENDPOINTS='http://[::1]:2379'\n"},
		"quoted": {control.Access{Endpoints: []string{"http://a"}, CA: "/my state/$(reboot)/it's"},
			"export ETCDCTL_ENDPOINTS=http://a\nexport ETCDCTL_CACERT='/my state/$(reboot)/it'\\''s'\n"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{EtcdAccess: c.access})
			code, out, errs := a.Do(t, "env")
			if code != exit.Done || errs != "" || out != c.want {
				t.Errorf("exit %d, stderr %q, stdout:\n%swant:\n%s", code, errs, out, c.want)
			}
		})
	}
}

// A shell reads back what was quoted.
func TestShellQuote(t *testing.T) {
	for _, s := range []string{"", "plain", "a b", "it's", `"$HOME" \ ; & | * ? ~ # ! [x] {a,b} <>`, "new\nline", "~/x",
		"Größe"} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "printf %s "+quote.Shell(s)+"; printf .").Output()
		if err != nil || string(out) != s+"." {
			t.Errorf("%q: %q, %v", s, out, err)
		}
	}
}

// envAccesses are boards with a local endpoint, without one, and without certificates.
var envAccesses = []struct {
	name   string
	access control.Access
}{
	{"local", control.Access{Endpoints: []string{"https://127.0.0.1:2379"}, CA: "/s/ca.pem", Cert: "/s/agent.pem",
		Key: "/s/agent-key.pem", Page: "http://127.0.0.1:7980/", PageToken: "the-token"}},
	{"members", control.Access{Endpoints: []string{"https://10.0.0.1:2379", "https://10.0.0.2:2379"}, CA: "/s/ca.pem",
		Cert: "/s/agent.pem", Key: "/s/agent-key.pem", Page: "https://10.0.0.1:7980/", PageToken: "the-token"}},
	{"plain", control.Access{Endpoints: []string{"http://[fd77::1]:2379"}, Page: "http://127.0.0.1:7980/"}},
}

// TestEnvFormats has the whole text for each program.
func TestEnvFormats(t *testing.T) {
	for _, c := range envAccesses {
		var all strings.Builder
		for _, format := range envFormatNames() {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{EtcdAccess: c.access})
			code, out, errs := a.Do(t, "env", "--format", format)
			if code != exit.Done || errs != "" {
				t.Errorf("%s, %s: exit %d, stderr %q", c.name, format, code, errs)
			}
			fmt.Fprintf(&all, "==> %s\n%s", format, out)
		}
		if strings.Contains(all.String(), "the-token") {
			t.Errorf("%s: the token of the pages is in a text that nobody asked it for", c.name)
		}
		clitest.Golden(t, "env-"+c.name+".txt", all.String())
	}
}

// TestEnvIsReadAsItWasMeant lets the parser of each grammar read paths that need quotes. Formats that have no common
// rule for quotes refuse them.
func TestEnvIsReadAsItWasMeant(t *testing.T) {
	odd, err := connectionOf(control.Access{Endpoints: []string{"https://[fd77::1]:2379", "https://10.0.0.2:2379"},
		CA: `/my state/it's "$HOME": #1`, Cert: "/größe/- a", Key: "/k\\n\tx", Page: "https://[fd77::1]:7980/"})
	if err != nil {
		t.Fatal(err)
	}
	for format, at := range map[string][3]string{ // where CA, certificate and key are to be found
		"json":    {"ca", "cert", "key"},
		"k3s":     {"datastore-cafile", "datastore-certfile", "datastore-keyfile"},
		"patroni": {"etcd3 cacert", "etcd3 cert", "etcd3 key"},
		"traefik": {"providers etcd tls ca", "providers etcd tls cert", "providers etcd tls key"},
		"apisix":  {"apisix ssl ssl_trusted_certificate", "deployment etcd tls cert", "deployment etcd tls key"},
		"prometheus": {"scrape_configs 0 tls_config ca_file", "scrape_configs 0 tls_config cert_file",
			"scrape_configs 0 tls_config key_file"},
	} {
		text, err := envText(format, odd)
		if err != nil {
			t.Fatal(err)
		}
		var document any
		read := yaml.Unmarshal
		if format == "json" {
			read = json.Unmarshal
		}
		if err := read([]byte(text), &document); err != nil {
			t.Errorf("%s: %v\n%s", format, err, text)
			continue
		}
		for i, want := range []string{odd.CA, odd.Cert, odd.Key} {
			if got := below(document, strings.Fields(at[i])); got != want {
				t.Errorf("%s: %s is %q, want %q\n%s", format, at[i], got, want, text)
			}
		}
	}
	for _, format := range []string{"dotenv", "kube-apiserver", "coredns"} {
		if text, err := envText(format, odd); err == nil {
			t.Errorf("%s: what would need quotes was written:\n%s", format, text)
		}
	}
	// A shell reads variables as systemd does, where none is quoted.
	members, err := connectionOf(envAccesses[1].access)
	if err != nil {
		t.Fatal(err)
	}
	text, err := envText("dotenv", members)
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-c",
		text+`printf %s "$ETCDCTL_ENDPOINTS $ETCDCTL_KEY"`).Output()
	if want := "https://10.0.0.1:2379,https://10.0.0.2:2379 /s/agent-key.pem"; err != nil || string(out) != want {
		t.Errorf("dotenv: %q, %v; want %q", out, err, want)
	}
}

// below follows keys, and "0" into a list, from the top of a document.
func below(document any, keys []string) any {
	for _, key := range keys {
		switch at := document.(type) {
		case map[string]any:
			document = at[key]
		case []any:
			document = at[0]
		}
	}
	return document
}

func TestEnvWithCertificate(t *testing.T) {
	secured := envAccesses[0].access
	for name, c := range map[string]struct {
		access control.Access
		args   string
		code   int
		want   string // on stdout or stderr
	}{
		"issued": {secured, "--cert web", exit.Done, "export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379\n" +
			"export ETCDCTL_CACERT=/c/ca.pem\nexport ETCDCTL_CERT=/c/cert.pem\nexport ETCDCTL_KEY=/c/key.pem\n"},
		"for the gateway": {secured, "--cert db --format patroni", exit.Done,
			"  key: \"/c/key.pem\"\n  username: \"db\"\n  password: \"pa=ss\"\n"},
		"for the other gateway": {secured, "--cert db --format apisix", exit.Done,
			"    user: \"db\"\n    password: \"pa=ss\"\n    tls:\n"},
		"not issued": {secured, "--cert app", exit.Failed, `hint: issue it with "agent cert issue app --for USER"`},
		"a path":     {secured, "--cert ../web", exit.BadUsage, "hint: specify only the certificate's name"},
		"no TLS":     {envAccesses[2].access, "--cert web", exit.Failed, "this fleet does not use certificates"},
		"no page": {control.Access{Endpoints: secured.Endpoints}, "--format prometheus", exit.Failed,
			"the board does not serve a dashboard"},
		"unknown": {secured, "--format toml", exit.BadUsage, "accepted: sh, dotenv, json"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{EtcdAccess: c.access})
			state := filepath.Join(a.RunDir, "state")
			const files = "ETCDCTL_ENDPOINTS=https://old:2379\nETCDCTL_CACERT=/c/ca.pem\nETCDCTL_CERT=/c/cert.pem\n" +
				"ETCDCTL_KEY=/c/key.pem\n"
			for name, env := range map[string]string{"web": files,
				"db": files + "ETCDCTL_USER=db\nETCDCTL_PASSWORD=pa=ss\n"} {
				dir := filepath.Join(state+"-certs", name)
				if err := errors.Join(os.MkdirAll(dir, 0o755),
					os.WriteFile(filepath.Join(dir, "env"), []byte(env), 0o640)); err != nil {
					t.Fatal(err)
				}
			}
			code, out, errs := a.Do(t, append([]string{"env"}, strings.Fields(c.args)...)...)
			if code != c.code || !strings.Contains(out+errs, c.want) {
				t.Errorf("exit %d, want %d with %q:\n%s%s", code, c.code, c.want, out, errs)
			}
		})
	}
}

// TestEnv_OddPathsStayText: each format has the path as it is, or refuses it.
func TestEnv_OddPathsStayText(t *testing.T) {
	for _, path := range []string{`/my state/$(echo ran)/it's "#: {x}" \`,
		"/del\x7f/nel\u0085/" + agenttest.ControlCharacters} {
		for _, format := range envFormatNames() {
			text, err := envText(format,
				connection{URLs: []string{"https://a:1"}, Hosts: []string{"a:1"}, CA: path, Cert: path,
					Key: path, page: "https://a:2/"})
			switch format {
			case "sh": // see TestShellQuote
				if !strings.Contains(text, "ETCDCTL_KEY="+quote.Shell(path)+"\n") {
					t.Errorf("%s: %q, %v", format, text, err)
				}
			case "dotenv", "kube-apiserver", "coredns":
				if err == nil {
					t.Errorf("%s cannot hold %q: %q", format, path, text)
				}
			default:
				var document yaml.Node
				if err := yaml.Unmarshal([]byte(text), &document); err != nil || countValue(&document, path) != 3 {
					t.Errorf("%s: %v: %q", format, err, text)
				}
			}
		}
	}
}

func countValue(node *yaml.Node, value string) (n int) {
	if node.Value == value {
		return 1
	}
	for _, child := range node.Content {
		n += countValue(child, value)
	}
	return n
}

func TestEnv_ReadsAQuotedFile(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{EtcdAccess: envAccesses[0].access})
	dir := filepath.Join(a.RunDir, "state-certs", "web")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/env", []byte(`ETCDCTL_KEY="/my \$state/key.pem"`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, out, errs := a.Do(t, "env", "--cert", "web"); !strings.Contains(out, "ETCDCTL_KEY='/my $state/key.pem'\n") {
		t.Errorf("%s%s", out, errs)
	}
}
