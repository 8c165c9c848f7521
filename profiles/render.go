package profiles

import (
	"bytes"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"muster/internal/settings"
)

// YAML is the effective profile with all defaults. Without reveal the secret and the URL of alert.ping
// are masked, and the result is for people. With reveal the secret stands in the text, also
// if it came from a file, so that the result can be moved to another folder or
// board; Parse then gives a profile that is Equal.
func (p *Profile) YAML(reveal bool) []byte {
	if reveal {
		return p.render(true)
	}
	masked := *p
	masked.AlertPing = settings.MaskedURL(p.AlertPing)
	return masked.render(false)
}

// render masks nothing but the secret, unless reveal is set.
func (p *Profile) render(reveal bool) []byte {
	var b bytes.Buffer
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line("cluster: %s", strconv.Quote(p.Cluster))
	switch {
	case reveal:
		line("secret: %s", strconv.Quote(p.Secret.Reveal()))
	case p.SecretFile != "":
		line("secret_file: %s", strconv.Quote(p.SecretFile))
	default:
		line("secret: %q", p.Secret.String())
	}
	line("boards: %d", p.Boards)
	line("voters: %d", p.Voters)
	line("voters_prefer: %s", yamlList(p.VotersPrefer))
	line("never_vote: %s", yamlList(p.NeverVote))
	line("zones: %s", yamlZones(p.Zones))
	line("founding: %s", p.Founding)
	line("accept_data_loss: %t", p.AcceptDataLoss)
	line("owner_keys: %s", yamlList(p.OwnerKeys))
	line("hostname: %q", p.Hostname)
	line("discovery:")
	line("  seeds: %s", yamlSeeds(p.Discovery.Seeds))
	line("  mdns: %t", p.Discovery.MDNS)
	line("  gossip_port: %d", p.Discovery.GossipPort)
	switch {
	case p.Network.CIDR.IsValid():
		line("network:\n  cidr: %s", strconv.Quote(p.Network.CIDR.String()))
	case p.Network.Interface != "":
		line("network:\n  interface: %s", strconv.Quote(p.Network.Interface))
	default:
		line("network: {}")
	}
	line("etcd:")
	line("  client_port: %d", p.Etcd.ClientPort)
	line("  peer_port: %d", p.Etcd.PeerPort)
	line("  tls: %t", p.Etcd.TLS)
	line("  quota: %s", yamlSize(p.Etcd.Quota))
	line("  heartbeat: %s", yamlTick(p.Etcd.Heartbeat))
	line("  election: %s", yamlTick(p.Etcd.Election))
	line("  local_endpoint: %s", yamlListen(p.Etcd.LocalEndpoint))
	line("  gateway: %t", p.Etcd.Gateway)
	line("  max_request_size: %s", yamlSize(p.Etcd.MaxRequestSize))
	line("  max_txn_ops: %d", p.Etcd.MaxTxnOps)
	line("  history: %s", yamlDuration(p.Etcd.History))
	line("  names: %s", yamlList(p.EtcdNames))
	line("heal:")
	line("  replace_after: %s", yamlDuration(p.Heal.ReplaceAfter))
	line("  archive_keep: %d", p.Heal.ArchiveKeep)
	line("  recover: %s", p.Heal.Recover)
	line("  witness: %s", map[bool]string{false: "optional", true: "required"}[p.Heal.WitnessRequired])
	line("  space: %s", map[bool]string{false: "auto", true: "order"}[p.Heal.SpaceByOrder])
	line("backup:")
	line("  every: %s", yamlDuration(p.Backup.Every))
	line("  keepers: %d", p.Backup.Keepers)
	line("  to: %s", strconv.Quote(p.Backup.To))
	line("storage:")
	line("  endurance: %s", yamlEndurance(p.Endurance))
	line("page:")
	line("  listen: %s", yamlListen(p.Page))
	line("rollout:")
	line("  healthy_for: %s", yamlTick(p.Rollout.HealthyFor))
	line("  timeout: %s", yamlDuration(p.Rollout.Timeout))
	line("  probation: %s", yamlDuration(p.Rollout.Probation))
	line("  checks: %s", yamlList(p.Rollout.Checks))
	line("reboot:")
	line("  when: %s", map[bool]string{false: "never", true: "required"}[p.Reboot.WhenRequired])
	line("  window: %q", p.Reboot.Window)
	line("alert:")
	line("  ping: %q", p.AlertPing)
	return b.Bytes()
}

func yamlSeeds(seeds []Seed) string {
	all := make([]string, len(seeds))
	for i, s := range seeds {
		all[i] = s.String()
	}
	return yamlList(all)
}

func yamlList(items []string) string {
	all := make([]string, len(items))
	for i, s := range items {
		all[i] = strconv.Quote(s)
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// yamlSize takes the largest unit that loses nothing.
func yamlSize(n int64) string {
	for _, u := range units() {
		if n%u.bytes == 0 {
			return strconv.FormatInt(n/u.bytes, 10) + u.name
		}
	}
	return "0B"
}

func yamlEndurance(n int64) string {
	if n == 0 {
		return "0"
	}
	return strconv.FormatInt(n/1e12, 10) + "TB"
}

func yamlTick(d time.Duration) string {
	if d == 0 {
		return "auto"
	}
	return yamlDuration(d)
}

// yamlDuration is 10m rather than 10m0s, and 0 rather than 0s.
func yamlDuration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	if text == "0s" {
		return "0"
	}
	return text
}

func yamlListen(at netip.AddrPort) string {
	if !at.IsValid() {
		return `"off"`
	}
	return strconv.Quote(at.String())
}
