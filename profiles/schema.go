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
	acceptedCluster   = "1 to 63 letters, digits and '-', not beginning or ending with '-'"
	acceptedVoters    = "1, 3, 5 or 7, and at most the number of boards"
	acceptedBoard     = "a board's host name or ID, with * as a wildcard, such as pi-7 or nvme-*"
	acceptedEndurance = "the disks' rated write endurance, 1TB to 100000TB, or 0 if unknown"
	acceptedPeriod    = "a duration of at least 10s, such as 10m, or 0 for never"
	acceptedPort      = "a port from 1 to 65535"
	acceptedElection  = "auto, or at least 5 heartbeats and at most 50s, in whole milliseconds"
	acceptedOneOf     = "exactly one of secret and secret_file"
	acceptedLocal     = `a loopback address with a port, such as 127.0.0.1:2379, or "off"`
	acceptedPorts     = "three different ports for gossip, clients and peers"
	acceptedPage      = `an address with a port, such as 127.0.0.1:7980 or 0.0.0.0:7980, or "off"`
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
			help: "A file of up to 4 KiB that contains the secret, in any encoding that a profile may have. A " +
				"relative path is resolved from the profile's directory. `agent join` copies the secret into the " +
				"installed profile if the path is relative.",
			accepted: "the path of a file that contains the secret, absolute or relative to the profile",
			set:      setSecretFile},
		{name: "boards", kind: "number", byDefault: "the value of `voters`",
			help: "How many boards the fleet has when the cluster is created. Creating the cluster requires a " +
				"majority of them, and at least `voters` boards.",
			accepted: "a whole number from 1 to 500", set: func(p *Profile, v scalar) error {
				return v.integer(&p.Boards, 1, 500)
			}},
		{name: "voters", kind: "number", byDefault: "3, or 1 if `boards` is 1 or 2",
			help:     "How many boards run a voting etcd member. The others are standbys.",
			accepted: acceptedVoters, set: setVoters},
		{name: "voters_prefer", kind: "list",
			help: "Boards that are preferred as voters. If a listed board is a standby while an unlisted board is a " +
				"voter, they swap roles after a minute. Muster swaps voters for this list and for `never_vote` only " +
				"while all online boards have the same lists in their profiles.",
			list: true, accepted: acceptedBoard, set: func(p *Profile, v scalar) error {
				return v.board(&p.VotersPrefer)
			}},
		{name: "never_vote", kind: "list",
			help: "Boards that should never be voters, such as those on batteries or Wi-Fi. They do not take part in " +
				"creating the cluster, so if they are half of the fleet or more, do not count them in `boards`. A " +
				"listed board that is already a voter is replaced by a standby. If there is no standby, it remains a " +
				"voter and `agent status` shows a warning.",
			list: true, accepted: acceptedBoard, set: func(p *Profile, v scalar) error {
				return v.board(&p.NeverVote)
			}},
		{name: "zones", kind: "map", accepted: acceptedZones,
			help: "Groups of boards that may fail together, with boards listed as in `voters_prefer`. Muster spreads " +
				"the voters across the zones. This takes priority over `voters_prefer` and disk quality, but not " +
				"over `never_vote`. If a board matches several zones, an entry without `*` wins, and then the first " +
				"zone in alphabetical order. Unlisted boards together form one extra zone."},
		{name: "founding", kind: "word",
			help: "Whether the board may bootstrap a new cluster. With `auto`, it creates the cluster together with " +
				"the other boards. With `never`, it only joins the fleet's existing cluster. Use `never` for boards " +
				"that you add later.",
			accepted: "auto or never", set: func(p *Profile, v scalar) error {
				return choose(v, &p.Founding, map[string]Founding{"auto": FoundingAuto, "never": FoundingNever})
			}},
		{name: "accept_data_loss", kind: "boolean",
			help: "By default, a board whose `/var/lib/muster` is in memory (tmpfs, zram, or an overlay on one of " +
				"them) does not help create the cluster and does not become a voter. A power cut would erase its " +
				"data, and boards that lose their data together would create a second, empty cluster. With `true`, " +
				"such a board takes part anyway, and `agent status` shows a warning. Use this only for experiments.",
			accepted: "true or false", set: func(p *Profile,
				v scalar) error {
				return v.boolean(&p.AcceptDataLoss)
			}},
		{name: "owner_keys", kind: "list",
			help: "The public keys with which this board verifies signed upgrades, reboots and commands for one " +
				"board. Create a signing key with `agent owner new`. If the list is empty, the board accepts none of these.",
			list: true, accepted: "a minisign public key, which begins with RW (at most 8 keys)", set: addOwnerKey},
		{name: "hostname", kind: "name",
			help: "A host name pattern for boards that still have their image's default name, such as `raspberrypi`, " +
				"or the name of the model on the images of Armbian, Orange Pi and Radxa. " +
				"`{id}` is replaced by the first six digits of the board ID, so a re-flashed board gets the same " +
				"name again. The name is set, as root, by `agent join` and at each boot. A host name that you set " +
				"yourself is not changed, and `agent join` and the log of muster-hostname.service then say so.",
			accepted: `a name that contains {id}, such as "lab-{id}", or "" for none`, set: setHostname},
		{name: "discovery", keys: []key{
			{name: "seeds", kind: "list",
				help: "Addresses or host names of other boards. One reachable seed is enough. Names are resolved " +
					"again periodically. If you add a port, use the gossip port, not etcd's.",
				list: true, set: setSeed,
				accepted: "an IP address or host name with an optional port, such as 10.0.0.211, lab.example:7946 or " +
					`"[fd00::1]:7946"`},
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
				help: "Each board advertises its address in this network. Set at most one of `cidr` and `interface`. " +
					"If neither is set, a board advertises the source address of its default route. If it finds the " +
					"fleet only on another network, it uses its address there. Once a board has found the fleet, it " +
					"switches to the address of a new default route only if the other boards can reach that address.",
				accepted: "a network such as 10.0.0.0/24", set: setCIDR},
			{name: "interface", kind: "name", byDefault: "none",
				help:     "Each board advertises the address of this interface.",
				accepted: "a network interface name of up to 15 characters, such as eth0",
				set:      setInterface},
		}},
		{name: "etcd", keys: etcdSchema()},
		{name: "heal", keys: []key{
			{name: "replace_after", kind: "duration",
				help: "How long a voter may be offline before a standby replaces it. If the board is online and only " +
					"its etcd is unreachable, Muster waits twice as long.",
				accepted: acceptedPeriod,
				set:      func(p *Profile, v scalar) error { return v.period(&p.Heal.ReplaceAfter) }},
			{name: "archive_keep", kind: "number",
				help: "How many archived data directories a board keeps, using up to an eighth of its disk. An entry " +
					"is deleted only when Muster can prove that the running cluster has its data. Data that " +
					"diverged, was damaged or was discarded with `agent yield` is kept until you remove it. `agent " +
					"status` warns when that data exceeds the archive's share of the disk.",
				accepted: "a whole number from 0 to 100", set: func(p *Profile, v scalar) error {
					return v.integer(&p.Heal.ArchiveKeep, 0, 100)
				}},
			{name: "recover", kind: "word",
				help: "How the cluster is rebuilt from the remaining data after quorum is permanently lost. With " +
					"`order`, you run `agent recover` yourself. With `proven`, the boards recover automatically if " +
					"all members have been online for `replace_after` and most of them have lost their data. Do not " +
					"use `proven` if you might put an old SD card back in.",
				accepted: "order or proven", set: func(p *Profile, v scalar) error {
					return choose(v, &p.Heal.Recover,
						map[string]Recovering{"order": RecoverByOrder, "proven": RecoverProven})
				}},
			{name: "witness", kind: "word",
				help: "The check for outdated disks. When a voter starts, it asks the other voters and the standbys whether its data " +
					"is out of date. With `optional`, it starts anyway after a minute without enough responses, and Muster " +
					"reports any writes that turn out to be lost. With `required`, it waits until enough other " +
					"voters to form a quorum have responded, or until the cluster has quorum without it. In that " +
					"case, two of three voters do not restart after a power cut until the third is back.",
				accepted: "optional or required", set: func(p *Profile, v scalar) error {
					return choose(v, &p.Heal.WitnessRequired, map[string]bool{"optional": false, "required": true})
				}},
			{name: "space", kind: "word",
				help: "How space is freed when the database approaches `etcd.quota`. With `auto`, the boards compact " +
					"the history early, throttle clients that write faster than compaction frees space, defragment " +
					"one member at a time, and clear the NOSPACE alarm once there is room. With `order`, you compact " +
					"and defragment with `agent etcdctl`. The boards then only warn you, and clear the alarm " +
					"afterwards.",
				accepted: "auto or order", set: func(p *Profile, v scalar) error {
					return choose(v, &p.Heal.SpaceByOrder, map[string]bool{"auto": false, "order": true})
				}},
		}},
		{name: "backup", keys: []key{
			{name: "every", kind: "duration",
				help: "The interval between snapshots. A snapshot is skipped if the data has not changed. With `0`, " +
					"snapshots are taken only on request.",
				accepted: acceptedPeriod,
				set:      func(p *Profile, v scalar) error { return v.period(&p.Backup.Every) }},
			{name: "keepers", kind: "number",
				help:     "How many boards store snapshots. Standbys are chosen first.",
				accepted: "a whole number from 1 to 200", set: func(p *Profile, v scalar) error {
					return v.integer(&p.Backup.Keepers, 1, 200)
				}},
			{name: "to", kind: "path",
				help: "A directory for external copies of the snapshots, on a USB stick, a disk or a network share. " +
					"Every board that has it mounted copies its snapshots into a subdirectory named after the board, " +
					"and takes snapshots even if it is not one of the `keepers`. The service can write under `/mnt`, " +
					"`/media` and `/srv`. The directory must be owned by the user `_muster`.",
				accepted: `a directory such as /mnt/stick, or "" for none`, set: setBackupTo},
		}},
		{name: "storage", keys: []key{
			{name: "endurance", kind: "size",
				help: "The rated write endurance of the SD cards or disks, such as `30TB`. If it is set, `agent " +
					"status -v` shows how much of it a board uses per year.",
				accepted: acceptedEndurance, set: func(p *Profile, v scalar) error {
					return v.terabytes(&p.Endurance)
				}},
		}},
		{name: "page", keys: []key{
			{name: "listen", kind: "address",
				help: "The address at which each board serves the dashboard and its Prometheus metrics. Any address " +
					"other than loopback uses HTTPS and requires `etcd.tls`. Clients then need either a certificate " +
					"issued by the fleet or the token in the URL that `agent page` prints.",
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
			help:     "Mutual TLS for clients and peers. With `false` etcd uses plain HTTP, and has no access control.",
			accepted: "true or false",
			set:      func(p *Profile, v scalar) error { return v.boolean(&p.Etcd.TLS) }},
		{name: "quota", kind: "size",
			help: "The maximum size of the data. With `heal.space: auto`, the database file may exceed it by half, " +
				"or by 64MiB if that is more. On a 32-bit system, both sizes are limited to 448MiB. The cluster " +
				"refuses writes as soon as one member is full, so a single 32-bit member limits the whole cluster. " +
				"`agent status -v` shows how much data fits in the memory of the smallest voter.",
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
			help: "The raft election timeout: how long followers wait for a heartbeat before they elect a new " +
				"leader. `auto` is ten heartbeats. Set both `heartbeat` and `election`, or neither.",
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
			help: "The maximum size of a client request. The default is the same as etcd's. Each member keeps " +
				"several copies of a request in memory. Keep this value below `quota`.",
			accepted: "1MiB to 256MiB, in B, KiB or MiB",
			set:      func(p *Profile, v scalar) error { return v.size(&p.Etcd.MaxRequestSize, 1<<20, 256<<20) }},
		{name: "max_txn_ops", kind: "number",
			help:     "The maximum number of operations in one transaction. The default is the same as etcd's.",
			accepted: "128 to 1000000",
			set:      func(p *Profile, v scalar) error { return v.integer(&p.Etcd.MaxTxnOps, 128, 1_000_000) }},
		{name: "history", kind: "duration",
			help: "How long etcd keeps old revisions for watches and historical reads. History counts against " +
				"`quota`. With `heal.space: auto`, it is compacted early when the database approaches the quota.",
			accepted: "1m to 720h",
			set: func(p *Profile, v scalar) error {
				return v.duration(&p.Etcd.History, time.Minute, 720*time.Hour)
			}},
		{name: "names", kind: "list",
			help: "Additional names and addresses that clients use to reach the cluster, such as those of a load " +
				"balancer. They are added to every board's certificate. Do not list an individual board, because all " +
				"other boards could then impersonate it.",
			list: true, accepted: "a DNS name or IP address without a port or wildcard (at most 32 names)", set: addName},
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
		secret, err := readSecretFile(d.file, d.profile.SecretFile)
		if err != nil {
			what := fmt.Sprintf("%s: %v", shown(filepath.ToSlash(d.profile.SecretFile)), err)
			d.reject(fileLine, "secret_file", what, "a readable file that contains "+secretAccepted)
		}
		d.profile.Secret = secret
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
		d.reject(at, "voters", fmt.Sprintf("%d is more than the number of boards (%d)", p.Voters, p.Boards), acceptedVoters)
	}
}

func (d *decoder) checkPorts() {
	ports := d.profile.Ports()
	for i, a := range ports {
		for _, b := range ports[i+1:] {
			mayBeEqual := a.Key == "etcd.client_port" && b.Key == "etcd.local_endpoint"
			if a.Number != b.Number || a.Number == 0 || mayBeEqual || d.bad[a.Key] || d.bad[b.Key] {
				continue
			}
			at, key := d.later(a.Key, b.Key)
			other := a.Key
			if key == a.Key {
				other = b.Key
			}
			accepted := acceptedPorts
			switch b.Key {
			case "etcd.local_endpoint":
				accepted = "a port other than the gossip and peer ports"
			case "page.listen":
				accepted = "a separate port for the dashboard"
			}
			d.reject(at, key, fmt.Sprintf("port %d is already used by %s", a.Number, other), accepted)
		}
	}
}

// checkPage wants certificates wherever somebody else than this board could read along.
func (d *decoder) checkPage() {
	p := d.profile
	if !d.bad["page.listen"] && !d.bad["etcd.tls"] && p.Page.IsValid() && !p.Page.Addr().IsLoopback() && !p.Etcd.TLS {
		at, key := d.later("page.listen", "etcd.tls")
		d.reject(at, key, fmt.Sprintf("serving the dashboard at %s requires TLS, but etcd.tls is false",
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
			fmt.Sprintf("%s is less than 5 times the heartbeat interval (%s)", election, heartbeat), acceptedElection)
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
