package profiles

import (
	"fmt"
	"path/filepath"
	"time"
)

// key is one key of the profile: a single value, a list of them, or a section.
type key struct {
	name     string
	accepted string
	list     bool // set is called for each item
	set      func(*Profile, scalar) error
	keys     []key // of a section

	// For the reference; see Keys.
	kind, help string
	byDefault  string // in words, where defaults() does not hold the answer
}

const (
	acceptedCluster   = "letters, digits and '-', 1 to 63 of them, '-' neither first nor last"
	acceptedVoters    = "1, 3, 5 or 7, and not more than boards"
	acceptedBoard     = "the host name or the ID of a board, * stands for any characters, as in pi-7 or nvme-*"
	acceptedEndurance = "what the maker of the cards promises, 1TB to 100000TB, or 0 if it is not known"
	acceptedPeriod    = "a duration of at least 10s as in 10m, or 0 for never"
	acceptedPort      = "a port from 1 to 65535"
	acceptedElection  = "auto, or at least 5 heartbeats and at most 50s, in whole milliseconds"
	acceptedOneOf     = "exactly one of secret and secret_file"
	acceptedLocal     = `a loopback address with a port as in 127.0.0.1:2379, or "off"`
	acceptedPorts     = "three different ports for gossip, clients and peers"
	acceptedPage      = `an address with a port as in 127.0.0.1:7980 or 0.0.0.0:7980, or "off"`
)

// schema is the whole profile in the order in which it is written.
func schema() []key {
	return append([]key{
		{name: "cluster", kind: "name", byDefault: "required",
			help:     "The name of the cluster. Together with the secret it identifies the fleet.",
			accepted: acceptedCluster, set: setCluster},
		{name: "secret", kind: "text", byDefault: "required without `secret_file`",
			help: "The fleet's secret. All keys and certificates are derived from it. Set exactly one of `secret` " +
				"and `secret_file`.",
			accepted: secretAccepted, set: func(p *Profile, v scalar) (err error) {
				p.Secret, err = ParseSecret(v.text)
				return err
			}},
		{name: "secret_file", kind: "path", byDefault: "none",
			help: "A file of up to 4 KiB that holds the secret, in the same encodings as a profile. A relative path " +
				"starts in the profile's directory. `agent join` copies the secret into the installed profile if " +
				"the path is relative, or if the file holds more than the secret in ASCII.",
			accepted: "the path of a file with the secret, from the profile's folder",
			set:      setSecretFile},
		{name: "boards", kind: "number", byDefault: "the value of `voters`",
			help: "How many boards the fleet has when the cluster is founded. Founding needs a majority of them, " +
				"and at least `voters` boards.",
			accepted: "a whole number from 1 to 500", set: func(p *Profile, v scalar) error {
				return v.integer(&p.Boards, 1, 500)
			}},
		{name: "voters", kind: "number", byDefault: "3, or 1 if `boards` is 1 or 2",
			help:     "How many boards run a voting etcd member. The others are standbys.",
			accepted: acceptedVoters, set: setVoters},
		{name: "voters_prefer", kind: "list",
			help: "Boards that get seats first. If one of them is a standby while an unlisted board votes, the seat " +
				"moves after a minute. Seats move for this list and `never_vote` only while the profiles of all " +
				"living boards name the same boards.",
			list: true, accepted: acceptedBoard, set: func(p *Profile, v scalar) error {
				return v.board(&p.VotersPrefer)
			}},
		{name: "never_vote", kind: "list",
			help: "Boards that never vote, such as those on batteries or Wi-Fi. They take no part in founding: if " +
				"they are half of the fleet or more, leave them out of `boards`. A listed voter gives its seat " +
				"to a standby. Without a standby it keeps the seat, and `agent status` warns.",
			list: true, accepted: acceptedBoard, set: func(p *Profile, v scalar) error {
				return v.board(&p.NeverVote)
			}},
		{name: "zones", kind: "map", accepted: acceptedZones,
			help: "Groups of boards that may fail together, listed as in `voters_prefer`. Spreading the voters over " +
				"them ranks below `never_vote`, and above `voters_prefer` and disks. If several zones match a board, " +
				"an entry without `*` wins, then the first zone by name. Unlisted boards count as one more zone."},
		{name: "founding", kind: "word",
			help: "With `auto` the board founds the cluster together with the others. With `never` it only joins " +
				"the fleet's existing cluster; use that for boards that are added later.",
			accepted: "auto or never", set: func(p *Profile, v scalar) error {
				return choose(v, &p.Founding, map[string]Founding{"auto": FoundingAuto, "never": FoundingNever})
			}},
		{name: "accept_data_loss", kind: "boolean",
			help: "A board whose `/var/lib/muster` is in memory (tmpfs, zram, or an overlay on one of them) takes " +
				"no part in founding and gets no seat. A power cut would erase its data, and boards that lose " +
				"their data together would found a second, empty cluster. With `true` such a board takes part " +
				"anyway, and `agent status` warns. For labs only.",
			accepted: "true or false", set: func(p *Profile,
				v scalar) error {
				return v.boolean(&p.AcceptDataLoss)
			}},
		{name: "owner_keys", kind: "list",
			help: "The public keys whose signed orders may upgrade and reboot this board. `agent owner new` makes " +
				"one. Without a key the board follows no such order.",
			list: true, accepted: "a public key of minisign, which begins with RW; 8 at most", set: addOwnerKey},
		{name: "hostname", kind: "name",
			help: "A host name for each board that has its image's, such as `raspberrypi`. `{id}` stands for the " +
				"first six digits of the board ID, so a re-flashed board gets its name back. Root applies it at " +
				"`agent join` and at each boot. A name that you chose stays.",
			accepted: `a name with {id} as in "lab-{id}", or "" for none`, set: setHostname},
		{name: "discovery", keys: []key{
			{name: "seeds", kind: "list",
				help: "Addresses or host names of other boards. One that answers is enough. Names are resolved " +
					"again periodically. A port, if any, is the gossip port, not etcd's.",
				list: true, set: setSeed,
				accepted: "an address or a name, with or without a port, as in 10.0.0.211, lab.example:7946 or " +
					"\"[fd00::1]:7946\""},
			{name: "mdns", kind: "boolean",
				help:     "Find boards on the same network segment by multicast DNS.",
				accepted: "true or false",
				set:      func(p *Profile, v scalar) error { return v.boolean(&p.Discovery.MDNS) }},
			{name: "gossip_port", kind: "port",
				help: "The gossip port, TCP and UDP. It must be the same on every board, and differ from the " +
					"other ports in the profile.",
				accepted: acceptedPort,
				set:      func(p *Profile, v scalar) error { return v.port(&p.Discovery.GossipPort) }},
		}},
		{name: "network", keys: []key{
			{name: "cidr", kind: "network", byDefault: "none",
				help: "Each board advertises its address in this network. Set at most one of `cidr` and " +
					"`interface`. With neither, a board advertises the source address of its default route, or " +
					"its address on another network if it finds its fleet only there. Once " +
					"it has met its fleet, it follows a new default route only if the other boards reach it there.",
				accepted: "a network as in 10.0.0.0/24", set: setCIDR},
			{name: "interface", kind: "name", byDefault: "none",
				help:     "Each board advertises the address of this interface.",
				accepted: "the name of a network interface, up to 15 characters, as in eth0",
				set:      setInterface},
		}},
		{name: "etcd", keys: etcdSchema()},
		{name: "heal", keys: []key{
			{name: "replace_after", kind: "duration",
				help: "A voter that has not been seen for this long loses its seat to a standby. If the board is " +
					"on and only its etcd is unreachable, the wait is twice as long.",
				accepted: acceptedPeriod,
				set:      func(p *Profile, v scalar) error { return v.period(&p.Heal.ReplaceAfter) }},
			{name: "archive_keep", kind: "number",
				help: "How many archived data directories a board retains, within an eighth of its disk. An entry " +
					"is pruned only when the working cluster provably has its data. Data that differed, was " +
					"damaged or was given up with `agent yield` stays until you remove it; `agent status` warns " +
					"when it exceeds its share of the disk.",
				accepted: "a whole number from 0 to 100", set: func(p *Profile, v scalar) error {
					return v.integer(&p.Heal.ArchiveKeep, 0, 100)
				}},
			{name: "recover", kind: "word",
				help: "Who makes a new cluster from the remaining data after the quorum is lost for good. With " +
					"`order` you run `agent recover`. With `proven` the boards recover by themselves once all " +
					"voters have been on for `replace_after`, most of them without their data. Do not use " +
					"`proven` if you might put an old card back.",
				accepted: "order or proven", set: func(p *Profile, v scalar) error {
					return choose(v, &p.Heal.Recover,
						map[string]Recovering{"order": RecoverByOrder, "proven": RecoverProven})
				}},
			{name: "witness", kind: "word",
				help: "When a voter starts, it asks the other voters whether its disk is out of date. With " +
					"`optional` it starts after a minute without answers, and writes that turn out to be lost " +
					"are reported. With `required` it waits until a majority of the voters besides itself has " +
					"answered, or a quorum runs without it. Two of three voters then do not restart after a " +
					"power cut until the third is back.",
				accepted: "optional or required", set: func(p *Profile, v scalar) error {
					return choose(v, &p.Heal.WitnessRequired, map[string]bool{"optional": false, "required": true})
				}},
			{name: "space", kind: "word",
				help: "Who makes room when the database nears `etcd.quota`. With `auto` the boards compact the " +
					"history early, slow down writers that outrun the compaction, defragment one member at a time, " +
					"and clear the alarm NOSPACE once there is room. With `order` you compact and defragment with `agent etcdctl`; the boards only warn, and " +
					"clear the alarm afterwards.",
				accepted: "auto or order", set: func(p *Profile, v scalar) error {
					return choose(v, &p.Heal.SpaceByOrder, map[string]bool{"auto": false, "order": true})
				}},
		}},
		{name: "backup", keys: []key{
			{name: "every", kind: "duration",
				help: "The interval between snapshots. None is taken while the data is unchanged. With `0`, " +
					"snapshots are taken only on request.",
				accepted: acceptedPeriod,
				set:      func(p *Profile, v scalar) error { return v.period(&p.Backup.Every) }},
			{name: "keepers", kind: "number",
				help:     "How many boards store snapshots. Standbys are chosen first.",
				accepted: "a whole number from 1 to 200", set: func(p *Profile, v scalar) error {
					return v.integer(&p.Backup.Keepers, 1, 200)
				}},
			{name: "to", kind: "path",
				help: "A directory on a USB stick, a disk or a network share. Every board that has it mounted " +
					"copies its snapshots into a subdirectory with the board's name, and takes snapshots even " +
					"if it is not one of the `keepers`. The service may write below `/mnt`, `/media` and " +
					"`/srv`. The directory must belong to the user `_muster`.",
				accepted: "a directory as in /mnt/stick, or \"\" for none", set: setBackupTo},
		}},
		{name: "storage", keys: []key{
			{name: "endurance", kind: "size",
				help: "The rated write endurance of the cards, such as `30TB`. `agent status` then shows the " +
					"share that a board uses up in a year.",
				accepted: acceptedEndurance, set: func(p *Profile, v scalar) error {
					return v.terabytes(&p.Endurance)
				}},
		}},
		{name: "page", keys: []key{
			{name: "listen", kind: "address",
				help: "Where each board serves its page and its Prometheus metrics. On an address other than " +
					"loopback it serves HTTPS, needs `etcd.tls`, and asks for a certificate of the fleet or for " +
					"the token in the address that `agent page` prints.",
				accepted: acceptedPage,
				set:      func(p *Profile, v scalar) error { return v.listen(&p.Page) }},
		}},
	}, rolloutSchema()...)
}

func etcdSchema() []key {
	return []key{
		{name: "client_port", kind: "port",
			help:     "The port on which etcd serves clients, at the board's address.",
			accepted: acceptedPort,
			set:      func(p *Profile, v scalar) error { return v.port(&p.Etcd.ClientPort) }},
		{name: "peer_port", kind: "port",
			help:     "The port for traffic between etcd members.",
			accepted: acceptedPort,
			set:      func(p *Profile, v scalar) error { return v.port(&p.Etcd.PeerPort) }},
		{name: "tls", kind: "boolean",
			help:     "Mutual TLS for clients and peers. With `false` etcd uses plain HTTP.",
			accepted: "true or false",
			set:      func(p *Profile, v scalar) error { return v.boolean(&p.Etcd.TLS) }},
		{name: "quota", kind: "size",
			help: "The maximum size of the data. With `heal.space: auto` the file may exceed it by half, or by " +
				"64MiB if that is more. A 32-bit system caps both at 448MiB. The cluster refuses " +
				"writes as soon as one member is full, so one 32-bit member limits all. `agent status` says how " +
				"much data the memory of the smallest voter holds.",
			accepted: "16MiB to 8GiB, in B, KiB, MiB or GiB", set: func(p *Profile, v scalar) error {
				return v.size(&p.Etcd.Quota, 16<<20, 8<<30)
			}},
		{name: "heartbeat", kind: "duration",
			help: "The raft heartbeat interval. `auto` selects 100ms, 200ms or 500ms for the whole fleet, from " +
				"measurements of its disks and network.",
			accepted: "auto, or 10ms to 10s in whole milliseconds",
			set: func(p *Profile, v scalar) error {
				return v.tick(&p.Etcd.Heartbeat, minHeartbeat, maxHeartbeat)
			}},
		{name: "election", kind: "duration",
			help: "The raft election timeout: how long the leader may be silent before a failover. `auto` is ten " +
				"heartbeats. Set both `heartbeat` and `election`, or neither.",
			accepted: acceptedElection, set: func(p *Profile, v scalar) error {
				return v.tick(&p.Etcd.Election, electionTicks*minHeartbeat, maxElection)
			}},
		{name: "local_endpoint", kind: "address",
			help: "A loopback address that proxies to the cluster on every board, whatever the board's role. Its " +
				"port may equal `client_port`.",
			accepted: acceptedLocal, set: setLocalEndpoint},
		{name: "gateway", kind: "boolean",
			help:     "Also serve JSON over HTTP on the client port. Patroni and APISIX need it.",
			accepted: "true or false",
			set:      func(p *Profile, v scalar) error { return v.boolean(&p.Etcd.Gateway) }},
		{name: "max_request_size", kind: "size",
			help: "The largest client request. The default is etcd's. Each member holds several copies of a " +
				"request in memory. Keep it below `quota`.",
			accepted: "1MiB to 256MiB, in B, KiB or MiB",
			set:      func(p *Profile, v scalar) error { return v.size(&p.Etcd.MaxRequestSize, 1<<20, 256<<20) }},
		{name: "max_txn_ops", kind: "number",
			help:     "The maximum number of operations in one transaction. The default is etcd's.",
			accepted: "128 to 1000000",
			set:      func(p *Profile, v scalar) error { return v.integer(&p.Etcd.MaxTxnOps, 128, 1_000_000) }},
		{name: "history", kind: "duration",
			help: "How long etcd keeps old revisions for watches and for reads of the past. History counts against " +
				"`quota`. With `heal.space: auto` it is cut short when the database nears the quota.",
			accepted: "1m to 720h",
			set: func(p *Profile, v scalar) error {
				return v.duration(&p.Etcd.History, time.Minute, 720*time.Hour)
			}},
		{name: "names", kind: "list",
			help: "Further names and addresses by which clients reach the cluster, such as those of a load balancer. " +
				"Every board's certificate has them, beside the board's own. Do not list a single board here: " +
				"all others could pass for it.",
			list: true, accepted: "a DNS name or IP address, without port or wildcard; 32 at most", set: addName},
	}
}

// The limits of etcd v3.7.5 embed/config.go Validate for the two times, and a
// range for the heartbeat that a network can keep.
const (
	minHeartbeat  = 10 * time.Millisecond
	maxHeartbeat  = 10 * time.Second
	electionTicks = 5
	maxElection   = 50 * time.Second
)

// crossCheck applies what concerns several keys. A check is left out if one of
// its keys has a problem of its own already. line is that of the document, for keys
// that are missing.
func (d *decoder) crossCheck(line int) {
	if _, set := d.lines["cluster"]; !set {
		d.reject(line, "cluster", "is missing", acceptedCluster)
	}
	d.checkSecret(line)
	d.checkSize()
	if !d.bad["network.cidr"] && !d.bad["network.interface"] && d.profile.Network.CIDR.IsValid() &&
		d.profile.Network.Interface != "" {
		at, key := d.later("network.cidr", "network.interface")
		d.reject(at, key, "cidr and interface are both set", "at most one of them")
	}
	d.checkPorts()
	d.checkPage()
	d.checkTimes()
	for i, seed := range d.profile.Discovery.Seeds {
		if seed.Port == 0 {
			d.profile.Discovery.Seeds[i].Port = d.profile.Discovery.GossipPort
		}
	}
}

func (d *decoder) checkSecret(line int) {
	_, inline := d.lines["secret"]
	fileLine, file := d.lines["secret_file"]
	switch {
	case !d.secret.IsZero():
		d.profile.Secret = d.secret
	case inline && file:
		at, key := d.later("secret", "secret_file")
		d.reject(at, key, "secret and secret_file are both set", acceptedOneOf)
	case !inline && !file:
		d.reject(line, "secret", "is missing", acceptedOneOf)
	case file && !d.bad["secret_file"]:
		secret, clean, err := readSecretFile(d.file, d.profile.SecretFile)
		if err != nil {
			what := fmt.Sprintf("%s: %v", shown(filepath.ToSlash(d.profile.SecretFile)), err)
			d.reject(fileLine, "secret_file", what, "a readable file with "+secretAccepted)
		}
		d.profile.Secret, d.secretStaysBehind = secret, !clean || !filepath.IsAbs(d.profile.SecretFile)
	}
}

func (d *decoder) checkSize() {
	if d.bad["boards"] || d.bad["voters"] {
		return
	}
	p := d.profile
	p.Boards, p.Voters = fleetSize(p.Boards, p.Voters)
	if p.Voters > p.Boards {
		at := d.lines["voters"] // it is set: the default always fits
		d.reject(at, "voters", fmt.Sprintf("is %d, more than boards, which is %d", p.Voters, p.Boards), acceptedVoters)
	}
}

type keyedPort struct {
	key  string
	port int // 0: off
}

func (p *Profile) ports() []keyedPort {
	return []keyedPort{
		{"discovery.gossip_port", p.Discovery.GossipPort},
		{"etcd.client_port", p.Etcd.ClientPort},
		{"etcd.peer_port", p.Etcd.PeerPort},
		// On loopback, while etcd's own client port is on the board's address:
		// these two may be equal, and are by default.
		{"etcd.local_endpoint", int(p.Etcd.LocalEndpoint.Port())},
		{"page.listen", int(p.Page.Port())},
	}
}

func (d *decoder) checkPorts() {
	ports := d.profile.ports()
	for i, a := range ports {
		for _, b := range ports[i+1:] {
			mayBeEqual := a.key == "etcd.client_port" && b.key == "etcd.local_endpoint"
			if a.port != b.port || a.port == 0 || mayBeEqual || d.bad[a.key] || d.bad[b.key] {
				continue
			}
			at, key := d.later(a.key, b.key)
			other := a.key
			if key == a.key {
				other = b.key
			}
			accepted := acceptedPorts
			switch b.key {
			case "etcd.local_endpoint":
				accepted = "a port that neither gossip nor peers use"
			case "page.listen":
				accepted = "a port of its own for the page"
			}
			d.reject(at, key, fmt.Sprintf("port %d is that of %s", a.port, other), accepted)
		}
	}
}

// checkPage wants certificates wherever somebody else than this board could read along.
func (d *decoder) checkPage() {
	p := d.profile
	if !d.bad["page.listen"] && !d.bad["etcd.tls"] && p.Page.IsValid() && !p.Page.Addr().IsLoopback() && !p.Etcd.TLS {
		at, key := d.later("page.listen", "etcd.tls")
		d.reject(at, key, fmt.Sprintf("the page is to be shown at %s, and there are no certificates with "+
			"etcd.tls: false",
			p.Page), "page.listen on a loopback address, or etcd.tls: true")
	}
}

func (d *decoder) checkTimes() {
	heartbeat, election := d.profile.Etcd.Heartbeat, d.profile.Etcd.Election
	switch {
	case d.bad["etcd.heartbeat"] || d.bad["etcd.election"]:
	case heartbeat != 0 && election == 0:
		d.reject(d.lines["etcd.heartbeat"], "etcd.heartbeat", "is set while etcd.election is auto",
			"both auto, or both set")
	case heartbeat == 0 && election != 0:
		d.reject(d.lines["etcd.election"], "etcd.election", "is set while etcd.heartbeat is auto",
			"both auto, or both set")
	case election < electionTicks*heartbeat:
		d.reject(d.lines["etcd.election"], "etcd.election",
			fmt.Sprintf("is %s, less than 5 heartbeats of %s", election, heartbeat), acceptedElection)
	}
}

// later is the one of two keys that stands further down, with its line. A key
// that the profile leaves to its default has line 0.
func (d *decoder) later(a, b string) (int, string) {
	if d.lines[a] > d.lines[b] {
		return d.lines[a], a
	}
	return d.lines[b], b
}
