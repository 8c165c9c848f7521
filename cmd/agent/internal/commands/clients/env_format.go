package clients

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"net/url"
	"strings"
	"text/template"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/quote"
)

// envFormat is how one program is told where the cluster is.
type envFormat struct {
	name  string
	use   string // what the text is to that program
	quote any    // func(string) string, or (string, error): a word in the grammar of that program
	text  string // a template over reach
}

// etcdctlVariables are the names by which etcdctl asks, and by which programs of one's own may.
const etcdctlVariables = `export ETCDCTL_ENDPOINTS={{join .URLs | quote}}
{{with .CA}}export ETCDCTL_CACERT={{quote .}}
{{end}}{{with .Cert}}export ETCDCTL_CERT={{quote .}}
{{end}}{{with .Key}}export ETCDCTL_KEY={{quote .}}
{{end}}{{if .User}}export ETCDCTL_USER={{quote .User}}
export ETCDCTL_PASSWORD={{quote .Password}}
{{end}}`

// envFormats are all of them; the first is the default.
var envFormats = []envFormat{
	{"sh", "variables for eval in a shell", quote.Shell, etcdctlVariables},
	{"dotenv", "variables for systemd's EnvironmentFile=, or a container", plainWord,
		strings.ReplaceAll(etcdctlVariables, "export ", "")},
	{"json", "for scripts", jsonText, "{{json .}}\n"},
	{"k3s", "a file for /etc/rancher/k3s/config.yaml.d", jsonText, `datastore-endpoint: {{join .URLs | quote}}
{{if .CA}}datastore-cafile: {{quote .CA}}
datastore-certfile: {{quote .Cert}}
datastore-keyfile: {{quote .Key}}
{{end}}`},
	{"kube-apiserver", "command-line flags, one per line", plainWord, `--etcd-servers={{join .URLs | quote}}
{{if .CA}}--etcd-cafile={{quote .CA}}
--etcd-certfile={{quote .Cert}}
--etcd-keyfile={{quote .Key}}
{{end}}`},
	{"patroni", "the etcd section of its configuration", jsonText, `etcd3:
  protocol: {{.Scheme}}
  hosts:{{range .Hosts}}
    - {{quote .}}{{end}}
{{if .Local}}  # This address is a proxy for the whole cluster, so Patroni must not look for others.
  use_proxies: true
{{end}}{{if .CA}}  cacert: {{quote .CA}}
  cert: {{quote .Cert}}
  key: {{quote .Key}}
{{end}}{{if .User}}  username: {{quote .User}}
  password: {{quote .Password}}
{{end}}`},
	{"coredns", "the etcd plugin, to import in a server block of the Corefile", plainWord, `etcd {
    path /skydns
    endpoint{{range .URLs}} {{quote .}}{{end}}
{{if .CA}}    tls {{quote .Cert}} {{quote .Key}} {{quote .CA}}
{{end}}}
`},
	{"traefik", "the etcd section of its static configuration", jsonText, `providers:
  etcd:
    endpoints:{{range .Hosts}}
      - {{quote .}}{{end}}
{{if .CA}}    tls:
      ca: {{quote .CA}}
      cert: {{quote .Cert}}
      key: {{quote .Key}}
{{end}}`},
	{"apisix", "the etcd section of its config.yaml", jsonText, `deployment:
  etcd:
    host:{{range .URLs}}
      - {{quote .}}{{end}}
{{if .User}}    user: {{quote .User}}
    password: {{quote .Password}}
{{end}}{{if .CA}}    tls:
      cert: {{quote .Cert}}
      key: {{quote .Key}}
      # nginx checks names, not addresses. The certificate of every board has this one.
      sni: localhost
apisix:
  ssl:
    ssl_trusted_certificate: {{quote .CA}}
{{end}}`},
	// The boards' pages have etcd's figures too, and list the boards that there are today.
	{"prometheus", "a scrape configuration that discovers all boards", jsonText, `scrape_configs:
  - job_name: muster
    scrape_interval: 15s
{{if .PageTLS}}    tls_config: &fleet
      ca_file: {{quote .CA}}
      cert_file: {{quote .Cert}}
      key_file: {{quote .Key}}
{{end}}    http_sd_configs:
      - url: {{quote .Targets}}
{{if .PageTLS}}        tls_config: *fleet
{{end}}    relabel_configs: # etcd's own alerts select job=~".*etcd.*"
      - {source_labels: [service], regex: etcd, target_label: job, replacement: muster-etcd}
`},
}

func envFormatNames() (names []string) {
	for _, f := range envFormats {
		names = append(names, f.name)
	}
	return names
}

func envFormatHelp() string {
	var b strings.Builder
	for _, f := range envFormats {
		fmt.Fprintf(&b, "  %-15s %s\n", f.name, f.use)
	}
	return b.String()
}

// connection is what the templates may use: the access to the cluster in the forms in which programs ask for it.
type connection struct {
	URLs []string `json:"endpoints"`
	CA   string   `json:"ca"` // file paths; "" where the profile says tls: false
	Cert string   `json:"cert"`
	Key  string   `json:"key"`
	// User and Password are for the JSON gateway, which takes no certificate for a login.
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`

	Hosts  []string `json:"-"` // address:port of each URL
	Scheme string   `json:"-"`
	Local  bool     `json:"-"` // it is this board's endpoint, not the members'
	page   string
}

func connectionOf(access control.Access) (connection, error) {
	r := connection{URLs: access.Endpoints, CA: access.CA, Cert: access.Cert, Key: access.Key, page: access.Page}
	for _, text := range r.URLs {
		u, err := url.Parse(text)
		if err != nil {
			return connection{}, fmt.Errorf("internal error: invalid cluster endpoint: %w", err)
		}
		at, err := netip.ParseAddrPort(u.Host)
		r.Local = err == nil && at.Addr().IsLoopback() && len(r.URLs) == 1
		r.Hosts, r.Scheme = append(r.Hosts, u.Host), u.Scheme
	}
	return r, nil
}

// Targets is where the board's page lists all boards for Prometheus.
func (r connection) Targets() (string, error) {
	if r.page == "" {
		return "", cli.ErrNoDashboard()
	}
	if r.PageTLS() && r.CA == "" {
		return "", exit.Fail("Prometheus needs a certificate or the dashboard's token to read the metrics, but this "+
			"fleet's etcd does not use certificates",
			`get the token with "agent page", and use the configuration in docs/operate/monitoring.md`)
	}
	return url.JoinPath(r.page, "sd")
}

// PageTLS tells whether one needs a certificate for that.
func (r connection) PageTLS() bool { return strings.HasPrefix(r.page, "https:") }

// envText says in one of the formats how the cluster is reached.
func envText(format string, r connection) (string, error) {
	for _, f := range envFormats {
		if f.name != format {
			continue
		}
		t, err := template.New(f.name).Funcs(template.FuncMap{
			"quote": f.quote,
			"join":  func(list []string) string { return strings.Join(list, ",") },
			"json": func(document any) (string, error) {
				text, err := json.MarshalIndent(document, "", "  ")
				return escapeForYAML(text), err
			},
		}).Parse(f.text)
		if err != nil {
			return "", err
		}
		var b strings.Builder
		if err := t.Execute(&b, r); err != nil {
			return "", err
		}
		return b.String(), nil
	}
	return "", fmt.Errorf("internal error: unknown format %q", format)
}

// plainWord is for formats that programs read in different ways once there are quotes: systemd, Docker and shells, for
// example, a file of variables. What would need some is refused.
func plainWord(s string) (string, error) {
	if quote.Bare(s) {
		return s, nil
	}
	return "", exit.New(exit.Failed, fmt.Errorf("%q contains characters that this format does not support", s),
		"use --format json or --format sh")
}

// jsonText quotes a string for JSON, and so for YAML 1.2, of which JSON is a part.
func jsonText(s string) (string, error) {
	text, err := json.Marshal(s)
	return escapeForYAML(text), err
}

// escapeForYAML escapes the control characters that JSON may hold as they are and YAML may not.
func escapeForYAML(document []byte) string {
	var b strings.Builder
	for _, r := range string(document) {
		if r >= 0x7f && r <= 0x9f {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
