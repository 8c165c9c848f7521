package profiles_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"muster/profiles"
)

// fixed is a secret whose bytes are 0 to 31.
const fixed = "mst1-AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh_yG0Rk"

const head = "cluster: lab\nsecret: " + fixed + "\n"

// TestBadInput has one case per kind of mistake and shows the exact message.
// Where a case does not begin with a head of its own, its first line is line 3.
const encodings = "plain text in UTF-8, or in UTF-16 with a byte order mark"

func TestBadInput(t *testing.T) {
	const (
		clusterWants  = "accepted: 1 to 63 letters, digits and '-', not beginning or ending with '-'"
		secretWants   = `accepted: the secret from your fleet's profile, or from "agent profile new" for a new fleet: mst1- followed by 48 characters`
		boardsWants   = "accepted: a whole number from 1 to 500"
		votersWants   = "accepted: 1, 3, 5 or 7, and at most the number of boards"
		portWants     = "accepted: a port from 1 to 65535"
		namesWants    = "accepted: a DNS name or IP address without a port or wildcard (at most 32 names)"
		quotaWants    = "accepted: 16MiB to 8GiB, in B, KiB, MiB or GiB"
		beatWants     = "accepted: auto, or 10ms to 10s in whole milliseconds"
		electionWants = "accepted: auto, or at least 5 heartbeats and at most 50s, in whole milliseconds"
		localWants    = `accepted: a loopback address with a port, such as 127.0.0.1:2379, or "off"`
		pageWants     = `accepted: an address with a port, such as 127.0.0.1:7980 or 0.0.0.0:7980, or "off"`
		seedWants     = "accepted: an IP address or host name with an optional port, such as 10.0.0.211, " +
			`lab.example:7946 or "[fd00::1]:7946"`
		healWants = "accepted: a duration of at least 10s, such as 10m, or 0 for never"
		topKeys   = "accepted: cluster, secret, secret_file, boards, voters, voters_prefer, never_vote, zones, founding, " +
			"accept_data_loss, owner_keys, hostname, discovery, network, etcd, heal, backup, storage, page, rollout, reboot, alert"
		fileWants = `accepted: a readable file that contains the secret from your fleet's profile, or from "agent profile new" for a new fleet: mst1- ` +
			"followed by 48 characters"
		plain = "accepted: a literal value"
	)
	cases := []struct{ name, text, want string }{
		// The document.
		{"empty", "", `p.yaml:1: is empty; accepted: a profile, which you can create with "agent profile new"`},
		{"only a comment", "# nothing\n", "p.yaml:1: is empty; accepted: a profile, which you can create with " +
			`"agent profile new"`},
		{"null document", "---\n...\n",
			`p.yaml:2: is empty, not keys with values; accepted: lines of the form "key: value"`},
		{"a list", "- cluster\n- lab\n",
			`p.yaml:1: is a list, not keys with values; accepted: lines of the form "key: value"`},
		{"a word", "lab\n",
			`p.yaml:1: is a single value, not keys with values; accepted: lines of the form "key: value"`},
		{"two documents", head + "---\ncluster: b\n",
			"p.yaml:3: a second YAML document begins on this line; accepted: one document"},
		{"syntax error in the second document", head + "---\n[\n",
			`p.yaml:5: is not valid YAML: did not find expected node content`},
		{"too large", head + strings.Repeat("#", 64<<10), "p.yaml:1: is larger than 64 KiB, which is too large for " +
			"a profile. Check that this is the right file"},
		{"NUL", head + "boards: 4\x00\n", "p.yaml:3: contains the control character U+0000; accepted: " + encodings},
		{"escape", "cluster: \x1b[1m\n", "p.yaml:1: contains the control character U+001B; accepted: " + encodings},
		{"binary", "\x7fELF\x02\x01", "p.yaml:1: contains the control character U+007F; accepted: " + encodings},
		{"Latin-1", "cluster: caf\xe9\n", `p.yaml:1: is not UTF-8 text: byte 0xe9; accepted: ` + encodings},
		{"UTF-16 that ends within a character", "\xff\xfec\x00l\xd8",
			`p.yaml:1: is a single value, not keys with values; accepted: lines of the form "key: value"`},
		{"tab", head + "etcd:\n\ttls: true\n", `p.yaml:4: is indented with a tab; accepted: spaces`},
		{"tabs", head + "etcd:\n  \ttls: true\n# fine:\n\t# fine\nheal:\n\tarchive_keep: 1\n",
			"p.yaml:4: is indented with a tab; accepted: spaces\np.yaml:8: is indented with a tab; accepted: spaces"},
		{"a tab after another mistake", "cluster: ]\nboards: 4\nvoters: 3\n\tx: 1\n",
			`p.yaml:1: is not valid YAML: did not find expected node content`},
		{"no space after the colon", head + "boards:4\nvoters: 3\n",
			`p.yaml:3: a space is missing after the colon; accepted: "boards: …"`},
		{"open list", head + "discovery:\n  seeds: [a, b\n",
			`p.yaml:4: is not valid YAML: did not find expected ',' or ']'`},
		{"open quote", "cluster: \"lab\n", `p.yaml:2: is not valid YAML: found unexpected end of stream`},
		{"indented too far", head + "boards: 4\n  voters: 3\n",
			`p.yaml:4: is not valid YAML: mapping values are not allowed in this context`},
		{"anchor", head + "boards: &n 3\n", "p.yaml:3: boards: YAML anchors and aliases are not supported; " + plain},
		{"alias", head + "boards: &n 3\nvoters: *n\n", "p.yaml:3: boards: YAML anchors and aliases are not " +
			"supported; " +
			plain +
			"\n" +
			"p.yaml:4: voters: YAML anchors and aliases are not supported; " + plain},
		{"alias to nothing", head + "boards: 3\nvoters: *n\n", "p.yaml:4: YAML anchors and aliases are not " +
			"supported; " +
			plain},
		{"alias bomb", head + "a: &a [x, x]\nb: &b [*a, *a]\n",
			"p.yaml:3: a: YAML anchors and aliases are not supported; " + plain + "\n" +
				"p.yaml:3: a: unknown key; " + topKeys + "\n" +
				"p.yaml:4: b: YAML anchors and aliases are not supported; " + plain + "\n" +
				"p.yaml:4: b: YAML anchors and aliases are not supported; " + plain + "\n" +
				"p.yaml:4: b: YAML anchors and aliases are not supported; " + plain + "\n" +
				"p.yaml:4: b: unknown key; " + topKeys},
		{"merge key", head + "<<: {boards: 3}\n",
			"p.yaml:3: YAML merge keys (<<) are not supported; accepted: keys that are written out"},
		{"tag", head + "boards: !!int \"3\"\n", "p.yaml:3: boards: YAML tags are not supported; " + plain},
		{"own tag", head + "network: !go {}\n", "p.yaml:3: network: YAML tags are not supported; " + plain},

		// Keys.
		{"unknown key", head + "colour: red\n", "p.yaml:3: colour: unknown key; " + topKeys},
		{"mistyped key", head + "voter: 3\n", `p.yaml:3: voter: unknown key (did you mean "voters"?); ` + topKeys},
		{"mistyped key of a section", head + "heal:\n  replace_afer: 10m\n",
			`p.yaml:4: heal.replace_afer: unknown key (did you mean "heal.replace_after"?); accepted: replace_after, ` +
				`archive_keep, recover, witness, space`},
		{"key in the wrong section", head + "client_port: 2379\n",
			`p.yaml:3: client_port: unknown key (did you mean "etcd.client_port"?); ` + topKeys},
		{"key in a section instead of above it", head + "etcd:\n  boards: 3\n",
			`p.yaml:4: etcd.boards: unknown key (did you mean "boards"?); accepted: client_port, peer_port, tls, ` +
				`quota, heartbeat, election, local_endpoint, gateway, max_request_size, max_txn_ops, history, names`},
		{"doubled key", head + "boards: 3\nvoters: 3\nboards: 4\n",
			"p.yaml:5: boards: is set twice, first on line 3; accepted: each key once"},
		{"doubled key of a section", head + "etcd: {tls: true, tls: false}\n",
			"p.yaml:3: etcd.tls: is set twice, first on line 3; accepted: each key once"},
		{"list as a key", head + "? [boards]\n: 3\n", "p.yaml:3: has a list as a key; " + topKeys},
		{"section is a value", head + "etcd: true\n",
			"p.yaml:3: etcd: is a single value, not a section; accepted: the keys client_port, peer_port, tls, " +
				"quota, heartbeat, election, local_endpoint, gateway, max_request_size, max_txn_ops, history, names"},
		{"section is a list", head + "heal: [10m]\n",
			"p.yaml:3: heal: is a list, not a section; accepted: the keys replace_after, archive_keep, recover, " +
				"witness, space"},
		{"value is a list", head + "boards: [3]\n", "p.yaml:3: boards: is a list, not a single value; " + boardsWants},
		{"value is a section", head + "cluster_x: 1\nfounding:\n  auto: true\n",
			"p.yaml:3: cluster_x: unknown key (did you mean \"cluster\"?); " + topKeys +
				"\np.yaml:4: founding: is a section of keys, not a single value; accepted: auto or never"},
		{"no value", head + "boards:\n", "p.yaml:3: boards: has no value; " + boardsWants},

		// Cluster and secret.
		{"nothing required", "boards: 3\n", "p.yaml:1: cluster: is missing; " + clusterWants +
			"\np.yaml:1: secret: is missing; accepted: exactly one of secret and secret_file"},
		{"cluster empty", "cluster: ''\nsecret: " + fixed, "p.yaml:1: cluster: is empty; " + clusterWants},
		{"cluster with a space", "cluster: my lab\nsecret: " + fixed,
			`p.yaml:1: cluster: "my lab" contains an invalid character; ` + clusterWants},
		{"cluster with letters beyond ASCII", "cluster: käfig\nsecret: " + fixed,
			`p.yaml:1: cluster: "käfig" contains an invalid character; ` + clusterWants},
		{"cluster too long", "cluster: " + strings.Repeat("a", 64) + "\nsecret: " + fixed,
			"p.yaml:1: cluster: is 64 characters long; " + clusterWants},
		{"cluster begins with -", "cluster: -lab\nsecret: " + fixed,
			`p.yaml:1: cluster: "-lab" begins or ends with '-'; ` + clusterWants},
		{"cluster ends with -", "cluster: lab-\nsecret: " + fixed,
			`p.yaml:1: cluster: "lab-" begins or ends with '-'; ` + clusterWants},
		{"cluster is a list", "cluster: [lab]\nsecret: " + fixed, "p.yaml:1: cluster: is a list, not a single value; " +
			clusterWants},
		{"cluster is the secret", "cluster: " + fixed + "\nsecret: " + fixed,
			"p.yaml:1: cluster: looks like a secret, which belongs in the `secret` key; " + clusterWants},
		{"secret empty", "cluster: lab\nsecret: ''\n", "p.yaml:2: secret: is empty; " + secretWants},
		{"secret masked", "cluster: lab\nsecret: mst1-…(masked)\n",
			"p.yaml:2: secret: is a masked placeholder, not the real secret. Copy the secret from the fleet's " +
				"original profile; " + secretWants},
		{"secret without prefix", "cluster: lab\nsecret: hunter2\n", `p.yaml:2: secret: does not begin with "mst1-"; ` +
			secretWants},
		{"secret too short", "cluster: lab\nsecret: " + fixed[:52],
			"p.yaml:2: secret: is 52 characters long instead of 53; " + secretWants},
		{"secret too long", "cluster: lab\nsecret: " + fixed + "A",
			"p.yaml:2: secret: is 54 characters long instead of 53; " + secretWants},
		{"secret with an odd character", "cluster: lab\nsecret: " + fixed[:52] + "+",
			"p.yaml:2: secret: contains a character that is not a letter, a digit, '-' or '_'; " + secretWants},
		{"secret mistyped", "cluster: lab\nsecret: " + strings.Replace(fixed, "AAEC", "AAED", 1),
			"p.yaml:2: secret: has a typo (its checksum does not match: a character is missing or wrong). Copy it " +
				"again from the fleet's original profile; " + secretWants},
		{"two secrets", head + "secret_file: good.secret\n",
			"p.yaml:3: secret_file: secret and secret_file are both set; accepted: exactly one of secret and " +
				"secret_file"},
		{"secret_file missing", "cluster: lab\nsecret_file: none.secret\n",
			`p.yaml:2: secret_file: "none.secret": cannot be read: no such file or directory; ` + fileWants},
		{"secret_file is a folder", "cluster: lab\nsecret_file: .\n",
			`p.yaml:2: secret_file: ".": cannot be read: not a regular file but a directory; ` + fileWants},
		{"secret_file is a device", "cluster: lab\nsecret_file: /dev/zero\n",
			`p.yaml:2: secret_file: "/dev/zero": cannot be read: not a regular file but a device; ` + fileWants},
		{"secret_file holds something else", "cluster: lab\nsecret_file: bad.secret\n",
			`p.yaml:2: secret_file: "bad.secret": the secret in it does not begin with "mst1-"; ` + fileWants},
		{"secret_file is the secret", "cluster: lab\nsecret_file: " + fixed,
			`p.yaml:2: secret_file: "(masked)": cannot be read: no such file or directory; ` + fileWants},
		{"secret_file empty", "cluster: lab\nsecret_file: ''",
			"p.yaml:2: secret_file: the path is empty; accepted: the path of a file that contains the secret, absolute or " +
				"relative to the profile"},

		// Size and founding.
		{"boards in words", head + "boards: three\n", `p.yaml:3: boards: "three" is not a whole number; ` +
			boardsWants},
		{"boards is a fraction", head + "boards: 3.5\n", `p.yaml:3: boards: "3.5" is not a whole number; ` +
			boardsWants},
		{"boards in octal", head + "boards: 010\n",
			`p.yaml:3: boards: "010" has a leading 0, which could be read as octal. Remove that 0; ` + boardsWants},
		{"boards in hexadecimal", head + "boards: 0x10\n", `p.yaml:3: boards: "0x10" is not a whole number; ` +
			boardsWants},
		{"no boards", head + "boards: 0\n", "p.yaml:3: boards: 0 is out of range; " + boardsWants},
		{"boards negative", head + "boards: -3\n", `p.yaml:3: boards: "-3" is out of range; ` + boardsWants},
		{"too many boards", head + "boards: 501\n", "p.yaml:3: boards: 501 is out of range; " + boardsWants},
		{"far too many boards", head + "boards: 99999999999999999999\n",
			`p.yaml:3: boards: "99999999999999999999" is out of range; ` + boardsWants},
		{"voters even", head + "boards: 4\nvoters: 4\n",
			"p.yaml:4: voters: 4 is even, and is no safer than `voters: 3`; " + votersWants},
		{"voters out of range", head + "boards: 9\nvoters: 9\n", "p.yaml:4: voters: 9 is out of range; " + votersWants},
		{"an endurance in other units", head + "storage: {endurance: 30TiB}\n",
			`p.yaml:3: storage.endurance: "30TiB" is not in TB; accepted: the disks' rated write endurance, 1TB to ` +
				"100000TB, or 0 if unknown"},
		{"a board with a space", head + "never_vote: [pi 7]\n",
			`p.yaml:3: never_vote[0]: "pi 7" is not a valid board name; accepted: a board's host name or ID, with ` +
				"* as a wildcard, such as pi-7 or nvme-*"},
		{"more voters than boards", head + "voters: 5\nboards: 4\n",
			"p.yaml:3: voters: 5 is more than the number of boards (4); " + votersWants},
		{"founding unknown", head + "founding: always\n",
			`p.yaml:3: founding: "always" is not a valid value; accepted: auto or never`},

		// Discovery and network.
		{"seed is a key", head + "discovery:\n  seeds:\n  - a\n  - b: 7946\n",
			"p.yaml:6: discovery.seeds[1]: is a section of keys, not a single value; " + seedWants},
		{"seed is null", head + "discovery: {seeds: [~]}\n", "p.yaml:3: discovery.seeds[0]: has no value; " +
			seedWants},
		{"seed is a secret", head + "discovery: {seeds: [" + fixed + "]}\n",
			"p.yaml:3: discovery.seeds[0]: contains a secret, which belongs only in the `secret` key. Generate a " +
				"new secret, because seeds are looked up on the network and it may have leaked; " + seedWants},
		{"seed is empty", head + "discovery: {seeds: ['']}\n", "p.yaml:3: discovery.seeds[0]: is empty; " + seedWants},
		{"seed is a URL", head + "discovery: {seeds: ['http://a:1']}\n",
			`p.yaml:3: discovery.seeds[0]: "http://a:1" is a URL. Use only the host name or address; ` + seedWants},
		{"seed without its port", head + "discovery: {seeds: ['a:']}\n",
			`p.yaml:3: discovery.seeds[0]: "a:" has an invalid port; ` + seedWants},
		{"seed with port 0", head + "discovery: {seeds: ['a:0']}\n",
			`p.yaml:3: discovery.seeds[0]: "a:0" has an invalid port; ` + seedWants},
		{"seed with a large port", head + "discovery: {seeds: ['a:65536']}\n",
			`p.yaml:3: discovery.seeds[0]: "a:65536" has an invalid port; ` + seedWants},
		{"seed with open bracket", head + "discovery: {seeds: ['[::1:7946']}\n",
			`p.yaml:3: discovery.seeds[0]: "[::1:7946" does not have an IPv6 address inside the brackets; ` + seedWants},
		{"seed with text behind brackets", head + "discovery: {seeds: ['[::1]7946']}\n",
			`p.yaml:3: discovery.seeds[0]: "[::1]7946" has an invalid port; ` + seedWants},
		{"seed is a wrong IPv4 address", head + "discovery: {seeds: [10.0.0.256]}\n",
			`p.yaml:3: discovery.seeds[0]: "10.0.0.256" is not an IP address or a host name; ` + seedWants},
		{"seed is a wrong IPv6 address", head + "discovery: {seeds: ['::g']}\n",
			`p.yaml:3: discovery.seeds[0]: "::g" is not an IP address or a host name; ` + seedWants},
		{"seed is an IPv6 address with a high port", head + "discovery: {seeds: ['fd00::1:17946']}\n",
			`p.yaml:3: discovery.seeds[0]: "fd00::1:17946" needs brackets around the IPv6 address: write ` +
				`"[fd00::1]:17946"; ` +
				seedWants},
		{"seed is no name", head + "discovery: {seeds: [a b]}\n",
			`p.yaml:3: discovery.seeds[0]: "a b" is not an IP address or a host name; ` + seedWants},
		{"seed is any address", head + "discovery: {seeds: [0.0.0.0]}\n",
			`p.yaml:3: discovery.seeds[0]: "0.0.0.0" is not a valid address for a board; ` + seedWants},
		{"mdns is maybe", head + "discovery:\n  mdns: maybe\n",
			`p.yaml:4: discovery.mdns: "maybe" is neither true nor false; accepted: true or false`},
		{"port 0", head + "discovery:\n  gossip_port: 0\n", "p.yaml:4: discovery.gossip_port: 0 is out of range; " +
			portWants},
		{"port too large", head + "etcd:\n  client_port: 65536\n",
			"p.yaml:4: etcd.client_port: 65536 is out of range; " + portWants},
		{"equal ports", head + "etcd:\n  peer_port: 4000\n  client_port: 4000\n",
			"p.yaml:5: etcd.client_port: port 4000 is already used by etcd.peer_port; accepted: three different " +
				"ports for gossip, clients and peers"},
		{"port equal to a default", head + "discovery:\n  gossip_port: 2380\n",
			"p.yaml:4: discovery.gossip_port: port 2380 is already used by etcd.peer_port; accepted: three " +
				"different ports for gossip, clients and peers"},
		{"cidr is an address", head + "network:\n  cidr: 10.0.0.1\n",
			`p.yaml:4: network.cidr: "10.0.0.1" is not a network; accepted: a network such as 10.0.0.0/24`},
		{"cidr mapped", head + "network:\n  cidr: ::ffff:10.0.0.0/120\n",
			`p.yaml:4: network.cidr: "::ffff:10.0.0.0/120" is an IPv4 network written as IPv6; accepted: a network ` +
				"such as 10.0.0.0/24"},
		{"interface too long", head + "network:\n  interface: aaaaaaaaaaaaaaaa\n",
			`p.yaml:4: network.interface: "aaaaaaaaaaaaaaaa" is not a valid interface name; accepted: a network ` +
				"interface name of up to 15 characters, such as eth0"},
		{"cidr and interface", head + "network:\n  interface: eth0\n  cidr: 10.0.0.0/8\n",
			"p.yaml:5: network.cidr: cidr and interface are both set; accepted: at most one of them"},

		// etcd and heal.
		{"quota without unit", head + "etcd:\n  quota: 2048\n",
			`p.yaml:4: etcd.quota: "2048" has no unit; ` + quotaWants},
		{"no history", head + "etcd:\n  history: 0\n",
			`p.yaml:4: etcd.history: "0" is out of range; accepted: 1m to 720h`},
		{"history of too many days", head + "etcd:\n  history: 31d\n",
			`p.yaml:4: etcd.history: "31d" is out of range; accepted: 1m to 720h`},
		{"a key as the manual names it", head + "etcd.history: 1h\n",
			`p.yaml:3: etcd.history: unknown key. Write "history:" on an indented line below "etcd:"; accepted: ` +
				"cluster, secret, secret_file, boards, voters, voters_prefer, never_vote, zones, founding, " +
				"accept_data_loss, owner_keys, hostname, discovery, network, etcd, heal, backup, storage, page, " +
				"rollout, reboot, alert"},
		{"space is off", head + "heal:\n  space: off\n",
			`p.yaml:4: heal.space: "off" is not a valid value; accepted: auto or order`},
		{"name with a port", head + "etcd:\n  names: [lb:2379]\n",
			`p.yaml:4: etcd.names[0]: "lb:2379" is not a DNS name or an IP address; ` + namesWants},
		{"name with a wildcard", head + "etcd:\n  names: ['*.lan']\n", `p.yaml:4: etcd.names[0]: "*.lan" contains ` +
			"a wildcard, which would let any board impersonate other machines; " + namesWants},
		{"name is no address", head + "etcd:\n  names: [0.0.0.0]\n",
			`p.yaml:4: etcd.names[0]: "0.0.0.0" cannot be used as an address in a certificate; ` + namesWants},
		{"name is the secret", head + "etcd:\n  names: [" + fixed + "]\n", "p.yaml:4: etcd.names[0]: contains a " +
			"secret, which every certificate would reveal. Put the secret only in the `secret` key; " + namesWants},
		{"quota in GB", head + "etcd:\n  quota: 2GB\n", `p.yaml:4: etcd.quota: "2GB" is ambiguous: the unit could ` +
			"be based on 1000 or 1024. Write GiB; " + quotaWants},
		{"quota too small", head + "etcd:\n  quota: 16383KiB\n", `p.yaml:4: etcd.quota: "16383KiB" is out of range; ` +
			quotaWants},
		{"quota too large", head + "etcd:\n  quota: 9GiB\n", `p.yaml:4: etcd.quota: "9GiB" is out of range; ` +
			quotaWants},
		{"quota overflows", head + "etcd:\n  quota: 17179869185GiB\n",
			`p.yaml:4: etcd.quota: "17179869185GiB" is out of range; ` + quotaWants},
		{"heartbeat without unit", head + "etcd:\n  heartbeat: 100\n  election: auto\n",
			`p.yaml:4: etcd.heartbeat: "100" has no unit of time; ` + beatWants},
		{"heartbeat no duration", head + "etcd:\n  heartbeat: fast\n",
			`p.yaml:4: etcd.heartbeat: "fast" is not a duration; ` + beatWants},
		{"heartbeat too short", head + "etcd:\n  heartbeat: 9ms\n",
			`p.yaml:4: etcd.heartbeat: "9ms" is out of range; ` + beatWants},
		{"heartbeat too long", head + "etcd:\n  heartbeat: 11s\n", `p.yaml:4: etcd.heartbeat: "11s" is out of range; ` +
			beatWants},
		{"heartbeat too fine", head + "etcd:\n  heartbeat: 10.5ms\n",
			`p.yaml:4: etcd.heartbeat: "10.5ms" is not in whole milliseconds; ` + beatWants},
		{"election too long", head + "etcd:\n  election: 51s\n", `p.yaml:4: etcd.election: "51s" is out of range; ` +
			electionWants},
		{"election too short", head + "etcd:\n  heartbeat: 100ms\n  election: 499ms\n",
			"p.yaml:5: etcd.election: 499ms is less than 5 times the heartbeat interval (100ms); " + electionWants},
		{"heartbeat alone", head + "etcd:\n  heartbeat: 100ms\n",
			"p.yaml:4: etcd.heartbeat: is set while etcd.election is auto; accepted: both auto, or both set"},
		{"election alone", head + "etcd:\n  heartbeat: auto\n  election: 1s\n",
			"p.yaml:5: etcd.election: is set while etcd.heartbeat is auto; accepted: both auto, or both set"},
		{"local_endpoint by name", head + "etcd:\n  local_endpoint: pi.local:2379\n",
			`p.yaml:4: etcd.local_endpoint: "pi.local:2379" is not an IP address with a port; ` + localWants},
		{"local_endpoint for all", head + "etcd:\n  local_endpoint: 0.0.0.0:2379\n",
			`p.yaml:4: etcd.local_endpoint: "0.0.0.0:2379" is not a loopback address; ` + localWants},
		{"local_endpoint with port 0", head + "etcd:\n  local_endpoint: 127.0.0.1:0\n",
			`p.yaml:4: etcd.local_endpoint: "127.0.0.1:0" has port 0; ` + localWants},
		{"local_endpoint on the peer port", head + "etcd:\n  local_endpoint: 127.0.0.1:2380\n",
			"p.yaml:4: etcd.local_endpoint: port 2380 is already used by etcd.peer_port; accepted: a port other " +
				"than the gossip and peer ports"},
		{"replace_after too short", head + "heal:\n  replace_after: 9s\n",
			`p.yaml:4: heal.replace_after: "9s" is out of range; ` + healWants},
		{"replace_after negative", head + "heal:\n  replace_after: -10m\n",
			`p.yaml:4: heal.replace_after: "-10m" is out of range; ` + healWants},
		{"replace_after without unit", head + "heal:\n  replace_after: 10\n",
			`p.yaml:4: heal.replace_after: "10" has no unit of time; ` + healWants},
		{"every too short", head + "backup:\n  every: 1s\n", `p.yaml:4: backup.every: "1s" is out of range; ` +
			healWants},
		{"a page by name", head + "page:\n  listen: pi.local:80\n",
			`p.yaml:4: page.listen: "pi.local:80" is not an IP address with a port; ` + pageWants},
		{"a page on a port in use", head + "page:\n  listen: 127.0.0.1:2380\n",
			"p.yaml:4: page.listen: port 2380 is already used by etcd.peer_port; accepted: a separate port for the " +
				"dashboard"},
		{"a port of the page's", head + "etcd:\n  peer_port: 7980\n",
			"p.yaml:4: etcd.peer_port: port 7980 is already used by page.listen; accepted: a separate port for the " +
				"dashboard"},
		{"a page for all without certificates", head + "page:\n  listen: 0.0.0.0:7980\netcd:\n  tls: false\n",
			"p.yaml:6: etcd.tls: serving the dashboard at 0.0.0.0:7980 requires TLS, but etcd.tls is false; " +
				"accepted: page.listen on a loopback address, or etcd.tls: true"},
		{"no keepers", head + "backup:\n  keepers: 0\n",
			"p.yaml:4: backup.keepers: 0 is out of range; accepted: a whole number from 1 to 200"},
		{"recover unknown", head + "heal:\n  recover: always\n",
			`p.yaml:4: heal.recover: "always" is not a valid value; accepted: order or proven`},
		{"backup.to relative", head + "backup:\n  to: stick\n",
			`p.yaml:4: backup.to: "stick" is not an absolute path to a subdirectory; accepted: a directory such as /mnt/stick, or "" ` +
				"for none"},
		{"archive_keep too many", head + "heal:\n  archive_keep: 101\n",
			"p.yaml:4: heal.archive_keep: 101 is out of range; accepted: a whole number from 0 to 100"},

		// A secret at the wrong place.
		{"secret as a key", head + fixed + ": x\n", `p.yaml:3: "(masked)": unknown key; ` + topKeys},
		{"secret without prefix as a value", head + "founding: " + fixed[5:],
			`p.yaml:3: founding: "(masked)" is not a valid value; accepted: auto or never`},
		{"secret as an alias", "cluster: lab\nsecret: *" + fixed + "\n",
			"p.yaml:2: YAML anchors and aliases are not supported; " + plain},
		{"control characters in a key", head + "\"a\\nb\": x\n", `p.yaml:3: "a\nb": unknown key; ` + topKeys},
		{"long value", head + "founding: " + strings.Repeat("x", 80), `p.yaml:3: founding: "` +
			strings.Repeat("x", 40) + `"… is not a valid value; accepted: auto or never`},
	}
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "good.secret"), fixed+"\n")
	writeFile(t, filepath.Join(dir, "bad.secret"), "hello\n")
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			p, err := profiles.Parse(filepath.Join(dir, "p.yaml"), []byte(c.text))
			if p != nil || err == nil {
				t.Fatalf("accepted:\n%s", c.text)
			}
			if got := strings.ReplaceAll(err.Error(), dir+"/", ""); got != c.want {
				t.Errorf("for\n%s\ngot  %s\nwant %s", c.text, got, c.want)
			}
			if problems, ok := errors.AsType[profiles.Problems](err); !ok || len(problems) == 0 {
				t.Errorf("error is %T, not Problems", err)
			}
			for i := 5; i+16 <= len(fixed); i++ {
				if strings.Contains(err.Error(), fixed[i:i+16]) {
					t.Fatalf("the error holds a part of the secret: %v", err)
				}
			}
		})
	}
}
