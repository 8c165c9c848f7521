package profiles

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// NewOptions is what the owner says about a new fleet. Zero values are defaults.
type NewOptions struct {
	Cluster        string    // default: muster
	Boards, Voters int       // default: as in a profile that leaves them out
	Seeds          []string  // as in the profile
	Rand           io.Reader // default: crypto/rand
	Hostname       string    // as in the profile
	OwnerKeys      []string  // as in the profile
	GossipPort     int       // default: 7946
	Checks         []string  // as rollout.checks in the profile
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
	seeds := items(strings.Join(opts.Seeds, ",")) // one flag may name several
	text := fmt.Appendf(nil, newText, strconv.Quote(cluster), secret.Reveal(), boards, voters,
		yamlList(opts.OwnerKeys), opts.Hostname, yamlList(seeds), cmp.Or(opts.GossipPort, gossipPort),
		yamlList(opts.Checks))
	p, err := Parse("new profile", text)
	if err != nil {
		return nil, err
	}
	return defaultsAsComments(text, p), nil
}

const newText = `# The profile of a fleet. Use the same file on every board.
# Anyone who has this file has full access to the fleet, so keep it at mode 0600.
# Run "agent profile check FILE" to find mistakes, and "agent profile show FILE" to see the effective settings.
# A line like "#key: value" shows a default. To change it, remove the # from that line and from its section's line.
# Leave the other defaults commented out, because older versions of Muster reject keys that they do not support.

# The name of the cluster: up to 63 letters, digits and '-'.
cluster: %s

# The fleet's secret. All keys and certificates are derived from it.
# You can keep it in a separate file instead, with a path relative to this profile:
# secret_file: muster.secret
secret: %q

# How many boards you have when the cluster is created, 1 to 500. Default: the number of voters.
boards: %d

# How many boards are voting etcd members: 1, 3, 5 or 7. The others are standbys.
# Default: 3, or 1 if boards is 1 or 2.
voters: %d

# Boards that are preferred as voters, by host name or board ID. * is a wildcard, as in "nvme-*".
voters_prefer: []
# Boards that should never be voters, such as those on batteries or Wi-Fi. They do not help create the cluster.
# If this list covers half of the fleet or more, set "boards" to the number of boards that are not on it.
never_vote: []

# Boards that share a power strip or a switch, as in {left: ["a-*"], right: ["b-*"], desk: [pi-9]}.
# Voters and snapshots are spread over these zones.
zones: {}

# With "auto", the board creates the cluster together with the others.
# With "never", it only joins the fleet's existing cluster. Use that for boards that you add later.
founding: auto

# Set this to true to use boards whose /var/lib/muster is in memory (tmpfs, overlayroot, log2ram).
# A power cut erases all their data, and they then create a new, empty cluster. Use it only for experiments.
accept_data_loss: false

# The public keys that verify signed upgrades and reboots. Create a signing key with "agent owner new".
owner_keys: %s

# With "lab-{id}", each board that has a default host name such as raspberrypi gets a unique one, such as lab-3fa9c1.
hostname: %q

discovery:
  # Addresses or host names of other boards, with an optional gossip port.
  # One reachable seed is enough. Names are resolved again periodically.
  seeds: %s
  # Find boards on the same network segment by multicast DNS.
  mdns: true
  # The gossip port, TCP and UDP. It must be the same on every board.
  gossip_port: %d

network:
  # By default, a board advertises the source address of its default route. To choose the address by network:
  # cidr: 10.0.0.0/24
  # Or, to choose it by interface:
  # interface: eth0

etcd:
  # The port on which etcd serves clients, at the board's address.
  client_port: 2379
  # The port for traffic between etcd members.
  peer_port: 2380
  # Mutual TLS for clients and peers. With false, etcd uses plain HTTP.
  tls: true
  # How large the database may grow, 16MiB to 8GiB. 32-bit systems are limited to 448MiB.
  quota: 2GiB
  # The raft heartbeat interval, 10ms to 10s.
  # "auto" selects 100ms, 200ms or 500ms to suit the boards' disks and network.
  heartbeat: auto
  # The raft election timeout, from 5 heartbeats to 50s. "auto" is ten heartbeats.
  # Set both heartbeat and election, or neither.
  election: auto
  # A loopback address that proxies to the cluster on every board, including standbys. "off" disables it.
  local_endpoint: 127.0.0.1:2379
  # Also serve JSON over HTTP on the client port. Patroni and APISIX need this.
  gateway: true
  # The maximum size of a client request, 1MiB to 256MiB.
  max_request_size: 1536KiB
  # The maximum number of operations in one transaction, 128 to 1000000.
  max_txn_ops: 128
  # How long old revisions stay readable, 1m to 720h. They count against the quota.
  history: 1h
  # Additional names and addresses for every board's certificate, such as those of a load balancer.
  names: []

heal:
  # How long a voter may be offline before a standby replaces it, at least 10s. 0 disables replacement.
  replace_after: 10m
  # How many archived data directories a board keeps, 0 to 100, using up to an eighth of its disk.
  # Above these limits, Muster deletes a directory only if it can prove that the running cluster has all of its data.
  archive_keep: 3
  # If quorum is permanently lost, the cluster must be rebuilt from the remaining data. With "order", you run
  # "agent recover" yourself. With "proven", the boards recover automatically if a majority of the voters have lost
  # their data and all members have been online for the time set in replace_after.
  # Do not use "proven" if you might put an old SD card back in.
  recover: order
  # When a voter starts, it asks the others whether its data is out of date. With "optional", it starts anyway after a
  # minute without a response, and reports any writes that turn out to be lost. With "required", it keeps waiting.
  witness: optional
  # What happens when the database approaches its quota. With "auto", the boards compact the history, defragment one
  # member at a time and clear the NOSPACE alarm. With "order", they only warn you.
  space: auto

backup:
  # How often to take a snapshot if the data has changed, at least 10s. With 0, snapshots are taken only on request.
  every: 6h
  # How many boards store snapshots. Standbys are chosen first.
  keepers: 2
  # A directory on a USB stick, a disk or a network share. Every board that has it mounted copies its snapshots there.
  # It must be under /mnt, /media or /srv. "" disables these external copies.
  to: ""

storage:
  # The rated write endurance of the SD cards or disks, such as 30TB, or 0 if unknown.
  # If it is set, "agent status -v" shows how much of it a board uses per year.
  endurance: 0

page:
  # Where each board serves the dashboard and its metrics. "off" disables both. On an address other than loopback, such
  # as 0.0.0.0:7980, clients need a certificate issued by the fleet or the URL that "agent page" prints.
  listen: 127.0.0.1:7980

rollout:
  # How long a board must stay healthy after a change before the rollout moves on to the next board.
  # "auto" is 30s for settings, and 2m for an upgrade or a reboot.
  healthy_for: auto
  # How long a board may take to become healthy before its change is rolled back, 10s to 1h.
  timeout: 5m
  # The rollback window: if the new version fails within this time, the board rolls back automatically.
  # The window starts when the upgraded board passes its health check. The maximum is 168h, and 0 disables it.
  probation: 24h
  # Health check URLs of applications on the board itself, such as ["http://127.0.0.1:8008/read-only?lag=100MB"].
  # Muster warns if a check starts to fail. A check that passed before a change must pass again after it.
  checks: %s

reboot:
  # With "required", the boards reboot automatically, one at a time, when /run/reboot-required exists.
  when: never
  # When an automatic reboot may begin, in the board's time zone, such as "03:00-05:00".
  window: any

alert:
  # The leader requests this URL about once a minute while all is well, so that a service such as Healthchecks can
  # notify you when the requests stop. To change it in a running fleet, use "agent profile set alert.ping=URL".
  ping: ""
`
