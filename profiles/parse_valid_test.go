package profiles_test

import (
	"bytes"
	"net/netip"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"muster/profiles"
)

func parse(t *testing.T, text string) *profiles.Profile {
	t.Helper()
	p, err := profiles.Parse(filepath.Join(t.TempDir(), "p.yaml"), []byte(text))
	if err != nil {
		t.Fatalf("parse\n%s\n%v", text, err)
	}
	return p
}

func TestDefaults(t *testing.T) {
	secret, err := profiles.ParseSecret(fixed)
	if err != nil {
		t.Fatal(err)
	}
	want := &profiles.Profile{
		Cluster:   "lab",
		Secret:    secret,
		Boards:    3,
		Voters:    3,
		Founding:  profiles.FoundingAuto,
		Discovery: profiles.Discovery{MDNS: true, GossipPort: 7946},
		Etcd: profiles.Etcd{ClientPort: 2379, PeerPort: 2380, TLS: true, Quota: 2 << 30,
			LocalEndpoint: netip.MustParseAddrPort("127.0.0.1:2379"), Gateway: true,
			MaxRequestSize: 1536 << 10, MaxTxnOps: 128, History: time.Hour},
		Heal:   profiles.Heal{ReplaceAfter: 10 * time.Minute, ArchiveKeep: 3, Recover: profiles.RecoverByOrder},
		Backup: profiles.Backup{Every: 6 * time.Hour, Keepers: 2},
		Page:   netip.MustParseAddrPort("127.0.0.1:7980"),

		Rollout: profiles.Rollout{Timeout: 5 * time.Minute, Probation: 24 * time.Hour},
	}
	if got := parse(t, head); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	// Sections whose keys are all commented out, a byte order mark and the line
	// ends of a file that was edited on another system.
	text := "\ufeff" + head + "discovery:\nnetwork: # cidr\netcd:\nheal: {}\n"
	if got := parse(t, strings.ReplaceAll(text, "\n", "\r\n")); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

const everything = head + `boards: 8
voters: 5
founding: never
accept_data_loss: true
discovery:
  seeds: [10.0.0.211, "10.0.0.170:7947", lab.example, "[fd00::1]:7", "::1", "[::1]", "fd00::1:1234", "fd00::7946",
	"[fd00::1:7946]", "fd00::1:7946", fe80::1%eth0, my_board.:9]
  mdns: false
  gossip_port: 1
network:
  cidr: 10.0.0.0/24
etcd:
  client_port: 65535
  peer_port: 3
  tls: false
  quota: 16384KiB
  heartbeat: 100ms
  election: 1s
  local_endpoint: "[::1]:65535"
  gateway: false
  max_request_size: 10MiB
  max_txn_ops: 1000
  history: 24h
  names: [Etcd.Example., 10.0.0.5]
heal:
  replace_after: 90m
  archive_keep: 0
  recover: proven
  space: order
backup:
  every: 1h
  keepers: 200
  to: /mnt/stick
page:
  listen: "[::1]:80"
`

func TestEveryKey(t *testing.T) {
	got := parse(t, everything)
	want := *got
	want.Boards, want.Voters, want.Founding, want.AcceptDataLoss = 8, 5, profiles.FoundingNever, true
	want.Discovery = profiles.Discovery{GossipPort: 1, Seeds: []profiles.Seed{
		{Host: "10.0.0.211", Port: 1}, {Host: "10.0.0.170", Port: 7947}, {Host: "lab.example", Port: 1},
		{Host: "fd00::1", Port: 7}, {Host: "::1", Port: 1}, {Host: "::1", Port: 1},
		{Host: "fd00::1:1234", Port: 1}, {Host: "fd00::7946", Port: 1}, {Host: "fd00::1:7946", Port: 1},
		{Host: "fd00::1", Port: 7946},
		{Host: "fe80::1%eth0", Port: 1}, {Host: "my_board.", Port: 9},
	}}
	want.Network = profiles.Network{CIDR: netip.MustParsePrefix("10.0.0.0/24")}
	want.Etcd = profiles.Etcd{ClientPort: 65535, PeerPort: 3, Quota: 16 << 20, Heartbeat: 100 * time.Millisecond,
		Election: time.Second, LocalEndpoint: netip.MustParseAddrPort("[::1]:65535"),
		MaxRequestSize: 10 << 20, MaxTxnOps: 1000, History: 24 * time.Hour}
	want.EtcdNames = []string{"etcd.example", "10.0.0.5"}
	want.Heal = profiles.Heal{ReplaceAfter: 90 * time.Minute, Recover: profiles.RecoverProven, SpaceByOrder: true}
	want.Page = netip.MustParseAddrPort("[::1]:80")
	if !reflect.DeepEqual(got, &want) {
		t.Errorf("got  %+v\nwant %+v", got, &want)
	}
}

func TestFleetSize(t *testing.T) {
	for _, c := range []struct {
		text                   string
		boards, voters, quorum int
	}{
		{"", 3, 3, 3},
		{"boards: 1\n", 1, 1, 1},
		{"boards: 2\n", 2, 1, 2},
		{"boards: 3\n", 3, 3, 3},
		{"boards: 4\n", 4, 3, 3},
		{"boards: 6\n", 6, 3, 4},
		{"boards: 200\n", 200, 3, 101},
		{"boards: 500\n", 500, 3, 251},
		{"voters: 1\n", 1, 1, 1},
		{"voters: 7\n", 7, 7, 7},
		{"boards: 5\nvoters: 5\n", 5, 5, 5},
		{"boards: 5\nvoters: 1\n", 5, 1, 3},
	} {
		p := parse(t, head+c.text)
		if p.Boards != c.boards || p.Voters != c.voters || p.Quorum() != c.quorum {
			t.Errorf("%q: %d boards, %d voters, quorum %d; want %d, %d, %d",
				c.text, p.Boards, p.Voters, p.Quorum(), c.boards, c.voters, c.quorum)
		}
		// Two sets of the quorum share a board as long as the fleet is not larger.
		if p.Boards > 2*p.Quorum()-1 {
			t.Errorf("%q: %d boards are too many for a quorum of %d", c.text, p.Boards, p.Quorum())
		}
	}
}

func TestEdgesAreAccepted(t *testing.T) {
	for _, text := range []string{
		"boards: 200\n", "voters: 7\n", "network: {interface: wlan0.1-a@b}\n", "network: {cidr: 'fd00::/8'}\n",
		"etcd: {quota: 16MiB}\n", "etcd: {quota: 8GiB}\n", "etcd: {quota: 8589934592B}\n",
		"etcd: {heartbeat: 10ms, election: 50ms}\n", "etcd: {heartbeat: 10s, election: 50s}\n",
		"etcd: {local_endpoint: off}\n", "etcd: {local_endpoint: '127.9.9.9:1'}\n", "etcd: {client_port: 1}\n",
		"heal: {replace_after: 0, archive_keep: 100}\n", "heal: {replace_after: 1m}\n",
		"heal: {replace_after: 1h0m0.5s}\n",
		"page: {listen: off}\netcd: {tls: false, local_endpoint: off}\n", "page: {listen: '0.0.0.0:7980'}\n",
		"page: {listen: '[::]:1'}\n",
		"storage: {endurance: 1TB}\n", "storage: {endurance: 100000TB}\n",
		"etcd: {history: 1m}\n", "etcd: {history: 720h}\n",
		"discovery: {seeds: []}\n", "etcd: {tls: FALSE}\n", "etcd: {tls: False}\n",
	} {
		p := parse(t, head+text)
		if again := parse(t, string(p.YAML(true))); !reflect.DeepEqual(again, p) && !again.Equal(p) {
			t.Errorf("%s: got %+v, want %+v", text, again, p)
		}
	}
	if p := parse(t, head+"accept_data_loss: TRUE\netcd: {tls: False}\n"); !p.AcceptDataLoss || p.Etcd.TLS {
		t.Errorf("true and false in other letters: %+v", p)
	}
	if p := parse(t, head+"storage: {endurance: 30TB}\n"); p.Endurance != 30e12 {
		t.Errorf("endurance is %d bytes, and a TB has 10^12", p.Endurance)
	}
	for _, name := range []string{"a", "0", "123", "null-1", "true", "A-b--C", strings.Repeat("a", 63)} {
		if p := parse(t, "secret: "+fixed+"\ncluster: "+name); p.Cluster != name {
			t.Errorf("cluster is %q, want %q", p.Cluster, name)
		}
	}
}

func TestYAMLOfAProfile(t *testing.T) {
	const want = `cluster: "lab"
secret: "mst1-…(masked)"
boards: 4
voters: 3
voters_prefer: []
never_vote: []
zones: {}
founding: auto
accept_data_loss: false
owner_keys: []
hostname: ""
discovery:
  seeds: ["10.0.0.1:7946", "[::1]:7946"]
  mdns: true
  gossip_port: 7946
network: {}
etcd:
  client_port: 2379
  peer_port: 2380
  tls: true
  quota: 2GiB
  heartbeat: auto
  election: auto
  local_endpoint: "127.0.0.1:2379"
  gateway: true
  max_request_size: 1536KiB
  max_txn_ops: 128
  history: 1h
  names: []
heal:
  replace_after: 10m
  archive_keep: 3
  recover: order
  witness: optional
  space: auto
backup:
  every: 6h
  keepers: 2
  to: ""
storage:
  endurance: 0
page:
  listen: "127.0.0.1:7980"
rollout:
  healthy_for: auto
  timeout: 5m
  probation: 24h
  checks: []
reboot:
  when: never
  window: "any"
alert:
  ping: ""
`
	p := parse(t, head+"boards: 4\ndiscovery: {seeds: [10.0.0.1, '::1']}\n")
	if got := string(p.YAML(false)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := string(p.YAML(true)); got != strings.Replace(want, "mst1-…(masked)", fixed, 1) {
		t.Errorf("revealed:\n%s", got)
	}
	if _, err := profiles.Parse("p.yaml", p.YAML(false)); err == nil {
		t.Error("a masked profile was accepted")
	}
	p = parse(t, everything)
	if again := parse(t, string(p.YAML(true))); !reflect.DeepEqual(again, p) {
		t.Errorf("got %+v, want %+v", again, p)
	}
}

// A revealed profile stands alone: it can be put in another folder.
func TestYAMLTakesTheSecretFileIn(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "s"), fixed)
	p, err := profiles.Parse(filepath.Join(dir, "p.yaml"), []byte("cluster: lab\nsecret_file: s\n"))
	if err != nil {
		t.Fatal(err)
	}
	if masked := string(p.YAML(false)); !strings.Contains(masked, "secret_file: \"s\"\n") ||
		strings.Contains(masked, "mst1") {
		t.Errorf("masked:\n%s", masked)
	}
	again := parse(t, string(p.YAML(true)))
	if !again.Equal(p) || !p.Equal(again) || !p.Equal(parse(t, head)) {
		t.Errorf("got %+v, want %+v", again, p)
	}
}

func TestEqual(t *testing.T) {
	p := parse(t, head)
	other := strings.Replace(head, fixed, newSecret(t, 7).Reveal(), 1)
	for _, text := range []string{other, head + "boards: 4\n", head + "discovery: {seeds: [a]}\n"} {
		if q := parse(t, text); p.Equal(q) || q.Equal(p) {
			t.Errorf("equal to %+v", q)
		}
	}
	if p.Equal(nil) {
		t.Error("equal to nil")
	}
}

func TestJoinOnly(t *testing.T) {
	p := parse(t, head+"discovery: {seeds: [a]}\n")
	joins := p.JoinOnly()
	if joins.Founding != profiles.FoundingNever || p.Founding != profiles.FoundingAuto {
		t.Errorf("founding is %s, and %s before", joins.Founding, p.Founding)
	}
	joins.Discovery.Seeds[0].Host = "b"
	if p.Discovery.Seeds[0].Host != "a" {
		t.Error("the seeds are shared")
	}
	if joins.Fleet() != p.Fleet() {
		t.Error("it is of another fleet")
	}
	if again := parse(t, string(joins.YAML(true))); !again.Equal(joins) {
		t.Errorf("got %+v, want %+v", again, joins)
	}
}

// commentOn is the text of the comment lines right above a key, in one line.
func commentOn(text, key string) string {
	comment := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		switch after, isComment := strings.CutPrefix(line, "# "); {
		case strings.HasPrefix(line, "#"+key+":"):
			return comment
		case isComment:
			comment += after + " "
		default:
			comment = ""
		}
	}
	return ""
}

func TestNew(t *testing.T) {
	opts := profiles.NewOptions{Cluster: "lab", Boards: 4, Voters: 3, Seeds: []string{"10.0.0.1", "[::1]:7"},
		Rand: bytes.NewReader(make([]byte, 32))}
	text, err := profiles.New(opts)
	if err != nil {
		t.Fatal(err)
	}
	p := parse(t, string(text))
	if p.Cluster != "lab" || p.Boards != 4 || p.Voters != 3 || len(p.Discovery.Seeds) != 2 {
		t.Errorf("got %+v", p)
	}
	// All that the options do not say is the default.
	plain := parse(t, "cluster: lab\nsecret: "+p.Secret.Reveal()+"\nboards: 4\ndiscovery: {seeds: [10.0.0.1, "+
		"'[::1]:7']}\n")
	if !p.Equal(plain) {
		t.Errorf("got  %+v\nwant %+v", p, plain)
	}
	// Its comments promise no more than is done.
	for key, words := range map[string]string{"heartbeat": `"auto" selects 100ms, 200ms or 500ms`,
		"election":      `"auto" is ten heartbeats`,
		"replace_after": "a standby replaces it", "archive_keep": "a board keeps"} {
		if comment := commentOn(string(text), key); !strings.Contains(comment, words) {
			t.Errorf("the comment on %s lacks %q: %q", key, words, comment)
		}
	}
	a, errA := profiles.New(profiles.NewOptions{})
	b, errB := profiles.New(profiles.NewOptions{})
	if errA != nil || errB != nil || bytes.Equal(a, b) {
		t.Errorf("two new profiles: %v, %v, equal %t", errA, errB, bytes.Equal(a, b))
	}
	for name, bad := range map[string]profiles.NewOptions{
		"cluster":     {Cluster: "a\nboards: 3"},
		"boards":      {Boards: 501},
		"negative":    {Boards: -1},
		"voters":      {Boards: 3, Voters: 5},
		"seed":        {Seeds: []string{"http://x"}},
		"no randoms":  {Rand: bytes.NewReader(nil)},
		"few randoms": {Rand: bytes.NewReader(make([]byte, 31))},
	} {
		if text, err := profiles.New(bad); err == nil || text != nil {
			t.Errorf("%s: accepted:\n%s", name, text)
		}
	}
}

// TestPreferences: boards whose profiles name the same boards show the same digest, in whatever order and letters.
func TestPreferences(t *testing.T) {
	digest := func(lists string) string { return parse(t, head+"boards: 4\n"+lists).Preferences() }
	one := digest("voters_prefer: [pi-1, pi-2]\nnever_vote: [pi-3]\n")
	if got := digest("never_vote: [PI-3]\nvoters_prefer: [pi-2, pi-1]\n"); got != one || len(got) != 4 {
		t.Errorf("the same boards: %q and %q", one, got)
	}
	for _, lists := range []string{"", "voters_prefer: [pi-1, pi-2]\n",
		"voters_prefer: [pi-3]\nnever_vote: [pi-1, pi-2]\n"} {
		if got := digest(lists); got == one {
			t.Errorf("%q has the digest of other lists", lists)
		}
	}
}

func TestNamesOfBoards(t *testing.T) {
	p := parse(t, head+"boards: 4\nvoters_prefer: [nvme-*, 8F3A000000000001]\nnever_vote: [Pi-7.lab]\n")
	for name, c := range map[string]struct {
		list     []string
		host, id string
		want     bool
	}{
		"a pattern":           {p.VotersPrefer, "nvme-3", "1", true},
		"an ID":               {p.VotersPrefer, "pi-1", "8f3a000000000001", true},
		"another board":       {p.VotersPrefer, "pi-1", "8f3a000000000002", false},
		"in other letters":    {p.NeverVote, "pi-7.lab", "1", true},
		"a part of a name":    {p.NeverVote, "pi-7", "1", false},
		"nothing is known":    {[]string{"*"}, "", "", false},
		"no board is named":   {nil, "pi-7", "1", false},
		"all boards are":      {[]string{"*"}, "pi-7", "1", true},
		"an ID is no pattern": {p.VotersPrefer, "x", "8f3a00000000000", false},
	} {
		if got := profiles.Names(c.list, c.host, c.id); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
