package sshinstall

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/output"
	"muster/internal/quote"
	"muster/internal/wholefile"
	"muster/profiles"
)

// facts are what a host reports about itself. Their text is safe to show on a terminal.
type facts struct {
	boot     string // the same for two names of one running system; "": unknown
	hostname string
	arch     string // "": no dpkg
	systemd  int    // its version; 0: it does not run
	free     int64  // bytes; -1: unknown
	writable bool

	version  string // of Muster's package; "": dpkg has none
	complete bool   // dpkg has finished installing it
	ownUnit  bool   // the service was installed without the package
	active   bool

	hasProfile bool
	secretHash string            // of the profile's secret; "": it cannot be read
	profile    *profiles.Profile // in effect, but with this computer's secret; nil: unknown
	fleet      *profiles.Fleet   // whose cluster the state directory belongs to
	left       bool              // that fleet
	damaged    bool              // board.json cannot be read, so fleet is unknown
	status     *control.Status   // nil: no agent responds

	runsEtcd       bool
	noMemoryCgroup bool

	application string // of Muster's setup; "": none is selected
	setupBegun  bool   // that setup is running, or has finished
	database    string // a path that shows PostgreSQL or Patroni; "": there is none
	k3s         string // the same for k3s
}

// parseFacts reads the output of the function facts in host.sh.
func parseFacts(said string) facts {
	values := map[string]string{}
	for line := range strings.Lines(said) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		values[name] = value
	}
	has := func(name string) bool {
		_, found := values[name]
		return found
	}
	f := facts{
		boot:           values["boot"],
		hostname:       quote.Text(values["hostname"]),
		arch:           quote.Text(values["arch"]),
		free:           -1,
		writable:       has("writable"),
		ownUnit:        has("own-unit"),
		active:         has("active"),
		hasProfile:     has("secret"),
		runsEtcd:       has("etcd"),
		noMemoryCgroup: has("no-memory-cgroup"),
		application:    quote.Text(values["application"]),
		setupBegun:     has("setup-begun"),
		database:       quote.Text(values["database"]),
		k3s:            quote.Text(values["k3s"]),
	}
	_, _ = fmt.Sscanf(values["systemd"], "%d", &f.systemd) // stays 0 without systemd
	if kib, err := strconv.ParseInt(values["free"], 10, 64); err == nil {
		f.free = kib << 10
	}
	if state, version, _ := strings.Cut(values["package"], " "); state != "not-installed" && state != "config-files" {
		f.version = quote.Text(version)
		f.complete = state == "installed" || strings.HasPrefix(state, "triggers-")
	}
	if values["secret"] != sum("") {
		f.secretHash = values["secret"]
	}
	if has("record") {
		var record statedir.Record
		f.damaged = wholefile.Unseal([]byte(values["record"]), &record) != nil
		if !f.damaged && record.Fleet != nil {
			f.fleet = record.Fleet
			f.left = !record.InFleet()
		}
	}
	return f
}

func sum(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// secretHash is what the function secret_hash in host.sh prints for a profile.
func secretHash(p *profiles.Profile) string { return sum(p.Secret.Reveal() + "\n") }

// parseStatus returns nil if said is not the status of an agent.
func parseStatus(said string) *control.Status {
	var s control.Status
	if json.Unmarshal([]byte(said), &s) != nil || s.Board.State == "" {
		return nil
	}
	return new(output.Escaped(s))
}

// parseSettings reads the output of "agent profile show", or returns nil.
func parseSettings(said string, own *profiles.Profile) *profiles.Profile {
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(said+"\n")), func(line string) bool {
		return strings.HasPrefix(line, "secret:") || strings.HasPrefix(line, "secret_file:")
	})
	p, err := own.ParseBeside(strings.Join(lines, ""))
	if err != nil {
		return nil
	}
	return p
}

// inCluster reports whether the host is known to belong to a cluster, or to have left one.
func (f facts) inCluster() bool { return f.fleet != nil || f.status != nil && f.status.Cluster.Founded }

// isMember reports whether the host may have a role that a new profile would disturb. That includes a host whose role
// is unknown, because its record is damaged or its running agent does not respond.
func (f facts) isMember() bool {
	unknown := f.damaged || f.active && f.status == nil
	return f.hasProfile && !f.left && (f.inCluster() || unknown)
}
