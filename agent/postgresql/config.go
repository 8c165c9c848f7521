package postgresql

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"muster/agent/postgresql/decision"
	"muster/bootstrap/etcd"
)

// configTemplate completes a new configuration, which has only the login to etcd. The service fills in the empty values.
// After a rollback, the scripts of 0.6.0 find the passwords by the form of their lines.
const configTemplate = `scope: main
name: ""
restapi:
  listen: 0.0.0.0:8008
  connect_address: :8008
  authentication: {username: patroni, password: ""}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: :5432
  data_dir: ""
  bin_dir: ""
  use_unix_socket: true
  # Without the limit, a replica that cannot follow fills the cards of all other boards with WAL.
  parameters: {max_slot_wal_keep_size: 1GB}
  authentication:
    superuser: {username: postgres, password: ""}
    replication: {username: replicator, password: ""}
  pg_hba:
    - local all all peer
    - local replication replicator scram-sha-256
    - host all all samenet scram-sha-256
    - host replication replicator samenet scram-sha-256
bootstrap:
  initdb: [encoding: UTF8, locale: C.UTF-8, data-checksums]
  dcs:
    ttl: 20
    loop_wait: 6
    retry_timeout: 7
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
      # Otherwise a vacuum on the primary cancels a replica's dump.
      parameters: {hot_standby_feedback: "on"}
`

// guardCommand is the setup's small script, which also works after Muster has been removed or rolled back.
const guardCommand = "/usr/local/sbin/muster-postgresql may-promote"

const expulsionsComment = "# These passwords were generated after the expulsions:"

var expulsionsLine = regexp.MustCompile(`(?m)^` + expulsionsComment + `(.*)\n?`)

type credentials struct {
	Username       string `yaml:"username"`
	Password       string `yaml:"password"`
	ChannelBinding string `yaml:"channel_binding"`
}

// hostList is a list, or a text with commas, as Patroni accepts it.
type hostList []string

func (h *hostList) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.ScalarNode {
		return n.Decode((*[]string)(h))
	}
	*h = strings.FieldsFunc(n.Value, func(r rune) bool { return r == ',' || r == ' ' })
	return nil
}

// config is Patroni's configuration. The service changes its tree of nodes, so that the owner's settings and comments
// stay.
type config struct {
	Name string `yaml:"name"`
	Etcd struct {
		credentials `yaml:",inline"`
		Protocol    string   `yaml:"protocol"`
		Hosts       hostList `yaml:"hosts"`
		CA          string   `yaml:"cacert"`
		Cert        string   `yaml:"cert"`
		Key         string   `yaml:"key"`
	} `yaml:"etcd3"`
	API struct {
		Login credentials `yaml:"authentication"`
	} `yaml:"restapi"`
	PostgreSQL struct {
		Address    string `yaml:"connect_address"`
		Data       string `yaml:"data_dir"`
		Programs   string `yaml:"bin_dir"`
		Parameters struct {
			TLS string `yaml:"ssl"`
		} `yaml:"parameters"`
		Logins struct {
			Superuser   credentials `yaml:"superuser"`
			Replication credentials `yaml:"replication"`
		} `yaml:"authentication"`
	} `yaml:"postgresql"`

	text       string // without the comment about expulsions
	expulsions []string
}

func parseConfig(text string) (*config, error) {
	c := &config{text: expulsionsLine.ReplaceAllString(text, "")}
	if found := expulsionsLine.FindStringSubmatch(text); found != nil {
		c.expulsions = strings.Fields(found[1])
	}
	if err := yaml.Unmarshal([]byte(c.text), c); err != nil {
		// The parser's message may quote a password.
		return nil, fmt.Errorf("%s is not valid YAML, or a setting in it has the wrong type%s. Correct that file",
			configPath, regexp.MustCompile(` in line \d+`).FindString(strings.ReplaceAll(err.Error(), " line ", " in line ")))
	}
	if len(c.Etcd.Hosts) == 0 {
		return nil, errors.New(configPath + " has no etcd3.hosts. Restore that section with \"agent env --format patroni\"")
	}
	return c, nil
}

func (c *config) facts() decision.Config {
	host, _, _ := net.SplitHostPort(c.PostgreSQL.Address) // a new configuration has none
	logins := c.PostgreSQL.Logins
	return decision.Config{Member: c.Name, Host: host, Version: filepath.Base(filepath.Dir(c.PostgreSQL.Programs)),
		Passwords: decision.Passwords{Superuser: logins.Superuser.Password, Replicator: logins.Replication.Password,
			Expulsions: c.expulsions},
		TLS:      slices.Contains([]string{"on", "true"}, c.PostgreSQL.Parameters.TLS),
		Verifies: logins.Replication.ChannelBinding == "require"}
}

// loginTimeout allows for a busy board, because etcd hashes a password slowly on purpose.
const loginTimeout = 8 * time.Second

func (c *config) etcdClient() etcd.ClientConfig {
	e := c.Etcd
	client := etcd.ClientConfig{CA: e.CA, Cert: e.Cert, Key: e.Key, User: e.Username, Password: e.Password,
		DialTimeout: loginTimeout}
	for _, host := range e.Hosts {
		client.Endpoints = append(client.Endpoints, cmp.Or(e.Protocol, "http")+"://"+host)
	}
	return client
}

func (c *config) program(name string) string { return filepath.Join(c.PostgreSQL.Programs, name) }

// edit returns the configuration after a change, which is c itself if the change has made no difference.
func (c *config) edit(change func(root node)) (*config, error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(c.text), &document); err != nil {
		return nil, err
	}
	root := node{document.Content[0]}
	before, err := encode(&document)
	if err != nil {
		return nil, err
	}
	change(root)
	after, err := encode(&document)
	if err != nil || after == before {
		return c, err
	}
	return parseConfig(after + c.comment())
}

func (c *config) comment() string {
	if len(c.expulsions) == 0 {
		return ""
	}
	return expulsionsComment + " " + strings.Join(c.expulsions, " ") + "\n"
}

func (c *config) String() string { return strings.TrimRight(c.text, "\n") + "\n" + c.comment() }

// forVersion gives a board that has no database yet a whole configuration for this version of PostgreSQL.
func (c *config) forVersion(version string) (*config, error) {
	return c.edit(func(root node) {
		for template := parseNode(configTemplate).Content; len(template) > 0; template = template[2:] {
			if !root.has(template[0].Value) {
				root.Content = append(root.Content, template[:2]...)
			}
		}
		root.at("postgresql", "data_dir").setPlain(filepath.Join(databasesDir, version, "patroni"))
		root.at("postgresql", "bin_dir").setPlain(filepath.Join(programsDir, version, "bin"))
	})
}

// withTLS turns TLS on in a new configuration, and in one of 0.5.0 or earlier.
func (c *config) withTLS() (*config, error) {
	return c.edit(func(root node) {
		parameters := root.at("postgresql", "parameters")
		parameters.at("ssl").setQuoted("on")
		parameters.at("ssl_cert_file").setPlain(certPath)
		parameters.at("ssl_key_file").setPlain(certPath)
		if !root.at("postgresql").has("pg_hba") {
			return
		}
		for _, rule := range root.at("postgresql", "pg_hba").Content {
			if rest, found := strings.CutPrefix(rule.Value, "host "); found && strings.HasSuffix(rest, " samenet scram-sha-256") {
				rule.Value = "hostssl " + rest
			}
		}
	})
}

// with returns the configuration with the planned values, and with the safeguards of this release.
func (c *config) with(want decision.Config) (*config, error) {
	next, err := c.edit(func(root node) {
		api, postgresql := root.at("restapi"), root.at("postgresql")
		root.at("name").setQuoted(want.Member)
		setHost(api.at("connect_address"), want.Host, apiPort)
		setHost(postgresql.at("connect_address"), want.Host, sqlPort)
		postgresql.setDefault("pre_promote", guardCommand)
		// Otherwise a copy waits for up to five minutes before it begins.
		postgresql.setDefault("basebackup", "{checkpoint: fast}")

		// The API has no TLS, so that health checks need no certificate. It therefore takes changes only from its own
		// board. Patroni would send its password along whenever it asks another member for its state, and sends ctl.auth
		// instead if there is one.
		api.setDefault("allowlist", "[127.0.0.1]")
		root.at("ctl").setDefault("auth", `"nobody:nothing"`)

		logins := postgresql.at("authentication")
		if want.Passwords.Complete() {
			api.at("authentication", "password").setQuoted(want.Passwords.API())
			logins.at("superuser", "password").setQuoted(want.Passwords.Superuser)
			logins.at("replication", "password").setQuoted(want.Passwords.Replicator)
		}
		if want.Verifies {
			logins.at("replication", "channel_binding").setPlain("require")
			addRewindLogin(logins)
			postgresql.at("bin_name").setDefault("pg_basebackup", copierPath)
		}
	})
	if err != nil || slices.Equal(next.expulsions, want.Passwords.Expulsions) {
		return next, err
	}
	changed := *next
	changed.expulsions = want.Passwords.Expulsions
	return &changed, nil
}

// setHost leaves an address with another port alone, because the owner has then put something in between.
func setHost(address node, host, port string) {
	if host != "" && strings.HasSuffix(address.Value, ":"+port) {
		address.setPlain(net.JoinHostPort(host, port))
	}
}

// addRewindLogin makes pg_rewind verify the primary. The superuser's own entry cannot require channel binding, because
// Patroni also uses it on the Unix socket. The new entry refers to that one, so that the password is written only once.
func addRewindLogin(logins node) {
	if logins.has("rewind") {
		return
	}
	superuser := logins.at("superuser")
	superuser.Anchor = cmp.Or(superuser.Anchor, "superuser")
	rewind := logins.at("rewind")
	rewind.Style = yaml.FlowStyle
	*rewind.at("<<").Node = yaml.Node{Kind: yaml.AliasNode, Value: superuser.Anchor, Alias: superuser.Node}
	rewind.at("channel_binding").setPlain("require")
}

func encode(document *yaml.Node) (string, error) {
	var text bytes.Buffer
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if err := errors.Join(encoder.Encode(document), encoder.Close()); err != nil {
		return "", fmt.Errorf("cannot change %s: %w", configPath, err)
	}
	return text.String(), nil
}
