package profiles

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
)

// NewOptions is what the owner says about a new fleet. Zero values are defaults.
type NewOptions struct {
	Cluster        string    // default: muster
	Boards, Voters int       // default: as in a profile that leaves them out
	Seeds          []string  // as in the profile
	Rand           io.Reader // default: crypto/rand
	Hostname       string    // as in the profile
}

// New writes a profile with a fresh secret and a word on every key. Defaults are comments, as in
// [Profile.Portable]. It fails with Problems if Parse would not take the options.
func New(opts NewOptions) ([]byte, error) {
	secret, err := NewSecret(opts.Rand)
	if err != nil {
		return nil, err
	}
	cluster := cmp.Or(opts.Cluster, "muster")
	boards, voters := fleetSize(opts.Boards, opts.Voters)
	text := fmt.Appendf(nil, newText, strconv.Quote(cluster), secret.Reveal(), boards, voters,
		opts.Hostname, yamlList(opts.Seeds))
	if text, err = Clean("new profile", text); err != nil {
		return nil, err
	}
	p, err := Parse("new profile", text)
	if err != nil {
		return nil, err
	}
	return defaultsAsComments(text, p), nil
}

const newText = `# The profile of a fleet: the same file on every board.
# Whoever holds it is a full member of the fleet, so keep it at mode 0600.
# "agent profile check FILE" finds mistakes, "agent profile show FILE" shows what applies.
# A line like "#key: value" shows a default. To change it, remove the #, also from the line of its section.
# Leave the others as comments: a board with an older version of Muster refuses keys that it does not know.

# The name of the cluster: letters, digits and '-', up to 63.
cluster: %s

# The secret of the fleet. All keys and certificates come from it.
# Or in a file of its own, with a path from the folder of this one:
# secret_file: muster.secret
secret: %q

# How many boards you have when the cluster starts, 1 to 500. Default: voters.
boards: %d

# How many of them vote, 1, 3, 5 or 7; the others stand by.
# Default: 3, or 1 if boards is 1 or 2.
voters: %d

# Boards that should rather vote than others, and boards that never do because they run on a battery or on Wi-Fi.
# By host name or board ID; * stands for any characters, as in "nvme-*".
voters_prefer: []
# These take no part in founding. If they are half of the fleet or more, leave them out when you count boards.
never_vote: []

# Boards that share a power strip or a switch, as in {left: ["a-*"], right: ["b-*"], desk: [pi-9]}.
# Voters and snapshots are spread over these zones.
zones: {}

# auto: found the cluster together with the others.
# never: only ever join the existing cluster of this fleet; for boards added later.
founding: auto

# true: boards whose /var/lib/muster lies in memory (tmpfs, overlayroot, log2ram) take part too.
# A power cut takes all data of theirs, and they found a new, empty cluster. For labs only.
accept_data_loss: false

# Public keys whose signed orders may upgrade and reboot the boards; "agent owner new" makes one.
owner_keys: []

# With "lab-{id}", each board that has a stock host name such as raspberrypi gets its own, as in lab-3fa9c1.
hostname: %q

discovery:
  # Where another board may answer: addresses or names, with or without a port.
  # One that answers is enough. They are looked up again and again.
  seeds: %s
  # Find boards on the same network segment by multicast DNS.
  mdns: true
  # TCP and UDP, the same on every board.
  gossip_port: 7946

network:
  # Which address a board advertises: the one in this network,
  # cidr: 10.0.0.0/24
  # or the one of this interface. Default: the source address of the default route.
  # interface: eth0

etcd:
  # Where etcd serves clients, on the address of the board.
  client_port: 2379
  # Where the members talk to each other.
  peer_port: 2380
  # Mutual TLS for clients and peers. false: plain http.
  tls: true
  # How large the database may grow, 16MiB to 8GiB; on 32-bit systems 448MiB at most.
  quota: 2GiB
  # Between two signs of life of the leader, 10ms to 10s.
  # auto: 100ms, 200ms or 500ms, from what the boards' disks and network need.
  heartbeat: auto
  # Silence after which a new leader is elected: 5 heartbeats to 50s.
  # auto: ten heartbeats. Both times are auto, or both are set.
  election: auto
  # Answers as the cluster on every board, whatever its role; "off" for none.
  local_endpoint: 127.0.0.1:2379
  # Answer JSON over HTTP on the client port too; Patroni and APISIX need it.
  gateway: true
  # The largest request of a client, 1MiB to 256MiB.
  max_request_size: 1536KiB
  # The most operations in one transaction, 128 to 1000000.
  max_txn_ops: 128
  # How long old revisions stay readable, 1m to 720h. They count against the quota.
  history: 1h
  # Further names and addresses for every board's certificate, such as those of a load balancer.
  names: []

heal:
  # A voter unseen for that long loses its seat to a standby, at least 10s. 0: never.
  replace_after: 10m
  # How many archived data directories are kept, 0 to 100, within an eighth of the disk.
  # An entry is pruned only when the working cluster provably has its data.
  archive_keep: 3
  # A quorum that is lost for good comes back only as a new cluster, made from the data that is left. With "order" you
  # run "agent recover" for that. With "proven" the boards do it by themselves where all voters are on, most of them
  # without their data, and it has been so for replace_after. Do not use "proven" if you may put an old card back.
  recover: order
  # At its start a voter asks the others whether its disk is out of date. With "optional" it starts after a minute
  # without their answer, and reports any writes that turn out to be lost. With "required" it waits for them.
  witness: optional
  # When the database nears its quota, with "auto" the boards drop history, defragment one member at a time and clear
  # the alarm NOSPACE. With "order" they only warn.
  space: auto

backup:
  # How often a copy of the cluster's data is taken while there is something new, at least 10s. 0: only by order.
  every: 6h
  # How many boards keep such copies; standbys first.
  keepers: 2
  # Snapshots are also copied to this directory on a stick, a disk or a network share, wherever it is mounted; it must
  # lie below /mnt, /media or /srv. "" for none.
  to: ""

storage:
  # What the maker of the cards promises that can be written to one, as in 30TB. "agent status" then tells how much of
  # that is used up in a year. 0: not known.
  endurance: 0

page:
  # Where each board shows its page and its metrics; "off" for none. Beyond the board itself, as at 0.0.0.0:7980,
  # it asks for a certificate of the fleet or for the address that "agent page" prints.
  listen: 127.0.0.1:7980

rollout:
  # How long a board must stay healthy after a change before the next one begins.
  # auto: 30s for settings, 2m for a package or a reboot.
  healthy_for: auto
  # A board that is not healthy this long after a change goes back, 10s to 1h.
  timeout: 5m
  # How long after that a board still takes a new version back by itself, up to 168h. 0: never.
  probation: 24h
  # URLs on the board itself, as in ["http://127.0.0.1:8008/read-only?lag=100MB"]. One
  # that stops answering is a warning. One that answered before a change must answer again.
  checks: []

reboot:
  # With "required" the boards reboot by themselves, one at a time, when /run/reboot-required exists.
  when: never
  # When such a reboot may begin, by the board's clock, as in "03:00-05:00".
  window: any
`
