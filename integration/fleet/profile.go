package fleet

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// Profile is what a test wants to say in a profile; everything else is left to the defaults.
type Profile struct {
	Cluster, Secret            string
	Boards, Voters             int
	Seeds                      []string
	NeverVote                  []string // never_vote
	Zones                      string   // zones, in YAML
	JoinOnly                   bool     // founding: never
	CIDR                       string   // network.cidr
	Interface                  string   // network.interface
	NoMDNS                     bool
	ReplaceAfter               time.Duration // heal.replace_after; 0: never, unlike the profile's default of 10m
	ArchiveKeep                int           // heal.archive_keep; 0: the default
	RecoverProven              bool          // heal.recover: proven
	WitnessRequired            bool          // heal.witness: required
	SpaceByOrder               bool          // heal.space: order
	AutoTiming                 bool          // heartbeat and election: auto
	Quota                      string        // etcd.quota; "": the default
	Etcd                       []string      // further lines of the section etcd, such as "max_txn_ops: 1000"
	NoTLS                      bool          // etcd.tls: false
	BackupEvery                time.Duration // backup.every; 0: the default
	BackupTo                   string        // backup.to
	Page                       string        // page.listen; "": the default
	NoDataLoss                 bool          // accept_data_loss: false. Others accept it: a lab's disks may lie in memory
	HealthyFor, RolloutTimeout time.Duration // rollout.healthy_for and rollout.timeout; 0: the defaults
	RolloutCheck               string        // the one URL of rollout.checks; "": none
}

// YAML is the profile as it lies on a board.
func (p Profile) YAML() []byte {
	var b strings.Builder
	fmt.Fprintf(&b, "cluster: %s\nsecret: %q\nboards: %d\nvoters: %d\n", p.Cluster, p.Secret, p.Boards, p.Voters)
	if len(p.NeverVote) > 0 {
		fmt.Fprintf(&b, "never_vote: [%s]\n", strings.Join(p.NeverVote, ", "))
	}
	if p.Zones != "" {
		fmt.Fprintf(&b, "zones: %s\n", p.Zones)
	}
	if p.JoinOnly {
		b.WriteString("founding: never\n")
	}
	if !p.NoDataLoss {
		b.WriteString("accept_data_loss: true\n")
	}
	if p.CIDR != "" {
		fmt.Fprintf(&b, "network:\n  cidr: %s\n", p.CIDR)
	}
	if p.Interface != "" {
		fmt.Fprintf(&b, "network:\n  interface: %s\n", p.Interface)
	}
	fmt.Fprintf(&b, "discovery:\n  mdns: %v\n", !p.NoMDNS)
	if len(p.Seeds) > 0 {
		fmt.Fprintf(&b, "  seeds: [%s]\n", strings.Join(p.Seeds, ", "))
	}
	fmt.Fprintf(&b, "heal:\n  replace_after: %v\n", p.ReplaceAfter)
	if p.ArchiveKeep > 0 {
		fmt.Fprintf(&b, "  archive_keep: %d\n", p.ArchiveKeep)
	}
	if p.WitnessRequired {
		b.WriteString("  witness: required\n")
	}
	if p.SpaceByOrder {
		b.WriteString("  space: order\n")
	}
	if p.RecoverProven {
		b.WriteString("  recover: proven\n")
	}
	fmt.Fprintf(&b, "backup:\n  to: %q\n", p.BackupTo)
	if p.BackupEvery > 0 {
		fmt.Fprintf(&b, "  every: %v\n", p.BackupEvery)
	}
	if p.HealthyFor > 0 || p.RolloutCheck != "" {
		b.WriteString("rollout:\n")
	}
	if p.RolloutCheck != "" {
		fmt.Fprintf(&b, "  checks: [%q]\n", p.RolloutCheck)
	}
	if p.HealthyFor > 0 {
		fmt.Fprintf(&b, "  healthy_for: %v\n  timeout: %v\n", p.HealthyFor, cmp.Or(p.RolloutTimeout, 5*time.Minute))
	}
	if p.Page != "" {
		fmt.Fprintf(&b, "page:\n  listen: %s\n", p.Page)
	}
	if p.Quota != "" || !p.AutoTiming || p.NoTLS || p.Etcd != nil {
		b.WriteString("etcd:\n")
	}
	for _, line := range p.Etcd {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	if p.Quota != "" {
		fmt.Fprintf(&b, "  quota: %s\n", p.Quota)
	}
	if p.NoTLS {
		b.WriteString("  tls: false\n")
	}
	if !p.AutoTiming {
		// Else a busy machine's disk decides how long an election takes.
		b.WriteString("  heartbeat: 100ms\n  election: 1s\n")
	}
	return []byte(b.String())
}

// NewProfile lets the agent write a profile, as an owner does.
func (f *Fleet) NewProfile(args ...string) []byte {
	f.T.Helper()
	text := f.Must(f.Board(1), "agent", append([]string{"profile", "new"}, args...)...)
	// See Profile.NoDataLoss.
	return regexp.MustCompile(`#?accept_data_loss: false`).ReplaceAll([]byte(text), []byte("accept_data_loss: true"))
}

// NewSecret is the secret of such a profile.
func (f *Fleet) NewSecret() string {
	f.T.Helper()
	found := regexp.MustCompile(`(?m)^secret:\s*"?(mst1-[A-Za-z0-9_-]+)`).FindSubmatch(f.NewProfile("--cluster", "any"))
	if found == nil {
		f.T.Fatal("agent profile new writes no secret")
	}
	return string(found[1])
}
