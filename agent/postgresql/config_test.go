package postgresql

import (
	"strings"
	"testing"

	"muster/agent/postgresql/decision"
)

const etcdSection = `etcd3:
  protocol: https
  hosts:
    - "127.0.0.1:2379"
  # This address is a proxy for the whole cluster, so Patroni must not look for others.
  use_proxies: true
  username: "patroni-pi"
  password: "login"
`

// released is what 0.6.0 has written after an expulsion, with two edits of the owner's.
const released = `scope: main
name: "pi"
` + etcdSection + `restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.0.0.1:8008
  authentication: {username: patroni, password: "leaked"}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: pi.local:5432
  data_dir: /var/lib/postgresql/17/patroni
  bin_dir: /usr/lib/postgresql/17/bin
  use_unix_socket: true
  pre_promote: /usr/local/sbin/muster-postgresql may-promote
  # The shop needs more memory.
  parameters: {max_slot_wal_keep_size: 1GB, ssl: "on", shared_buffers: 1GB}
  authentication:
    superuser: {username: postgres, password: "super"}
    replication: {username: replicator, password: "replica", channel_binding: require}
  pg_hba:
    - hostssl all all samenet scram-sha-256
    - host shop app 10.1.0.0/16 md5
# These passwords were generated after the expulsions: x
`

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func mustHave(t *testing.T, text string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if strings.Count(text, line+"\n") != 1 {
			t.Errorf("the configuration does not have %q once:\n%s", line, text)
		}
	}
}

// linesFor060 are those that the scripts of 0.6.0 look for after a rollback, and the safeguards.
func linesFor060(want decision.Config) []string {
	return []string{`name: "pi"`, "  connect_address: 10.0.0.9:8008", "  connect_address: 10.0.0.9:5432",
		"  bin_dir: /usr/lib/postgresql/17/bin", "  pre_promote: /usr/local/sbin/muster-postgresql may-promote",
		`{username: patroni, password: "` + want.Passwords.API() + `"}`,
		`{username: postgres, password: "` + want.Passwords.Superuser + `"}`,
		`{username: replicator, password: "` + want.Passwords.Replicator + `", channel_binding: require}`,
		"<<: *superuser, channel_binding: require}", "    pg_basebackup: " + copierPath,
		"  allowlist: [127.0.0.1]", `  auth: "nobody:nothing"`,
		"    - hostssl all all samenet scram-sha-256"}
}

func TestTheConfigurationOfTheLastReleaseIsMigrated(t *testing.T) {
	c := must(parseConfig(released))
	want := c.facts()
	if want.Member != "pi" || want.Version != "17" || !want.TLS || !want.Verifies || want.Passwords.ExpulsionList() != "x" {
		t.Fatalf("it is read as %+v", want)
	}
	want.Host = "10.0.0.9"
	want.Passwords = decision.Passwords{Superuser: "123", Replicator: "r", Expulsions: []string{"x", "y"}}
	text := must(c.with(want)).String()
	mustHave(t, text, append(linesFor060(want), "  # The shop needs more memory.", "    - host shop app 10.1.0.0/16 md5",
		`ssl: "on", shared_buffers: 1GB}`, expulsionsComment+" x y")...)
	if again := must(parseConfig(text)); must(again.with(again.facts())) != again {
		t.Errorf("it changes again:\n%s", must(again.with(again.facts())))
	}
}

func TestANewConfigurationIsCompleted(t *testing.T) {
	c := must(must(must(parseConfig(etcdSection)).forVersion("17")).withTLS())
	if f := c.facts(); f.Member != "" || f.Passwords.Complete() || !f.TLS || f.Version != "17" {
		t.Fatalf("it is read as %+v", f)
	}
	want := decision.Config{Member: "pi", Host: "10.0.0.9", Verifies: true, Passwords: decision.Passwords{Superuser: "s", Replicator: "r"}}
	mustHave(t, must(c.with(want)).String(), append(linesFor060(want), "  data_dir: /var/lib/postgresql/17/patroni",
		"    - hostssl replication replicator samenet scram-sha-256", `  password: "login"`)...)
}

func TestTheOwnersOwnSettingsStay(t *testing.T) {
	own := []string{"  pre_promote: /opt/fence", "  connect_address: pgbouncer:6432", "  allowlist: [10.0.0.0/8]"}
	c := must(parseConfig(strings.NewReplacer("  pre_promote: "+guardCommand, own[0], "  connect_address: pi.local:5432", own[1],
		"restapi:", "restapi:\n"+own[2]).Replace(released)))
	want := c.facts()
	want.Host = "10.0.0.9"
	mustHave(t, must(c.with(want)).String(), own...)
}

func TestABrokenConfigurationShowsNoPassword(t *testing.T) {
	for _, text := range []string{"", "etcd3: hunter2", released + "\t- hunter2"} {
		if _, err := parseConfig(text); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q gives %v", text, err)
		}
	}
}

func TestHostsAsText(t *testing.T) {
	got := must(parseConfig("etcd3: {hosts: 'a:1, b:2'}")).etcdClient().Endpoints
	if strings.Join(got, " ") != "http://a:1 http://b:2" {
		t.Errorf("%q", got)
	}
}
