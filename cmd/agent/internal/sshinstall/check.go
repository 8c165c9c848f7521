package sshinstall

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/ports"
	"muster/cmd/agent/internal/provision"
	"muster/cmd/agent/internal/via"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/profiles"
)

const (
	// oldestSystemd is what the package depends on.
	oldestSystemd = 247
	// roomFactor times the size of a package covers its copy and its unpacked files.
	roomFactor = 7
)

// CheckHosts refuses what ssh would misread, and a host that is named twice.
func CheckHosts(hosts []string) error {
	if len(hosts) == 0 {
		return errors.New("needs at least one HOST")
	}
	for i, host := range hosts {
		if !via.ValidHost(host) {
			return fmt.Errorf("%q is not a host. Give an alias, a name or an address, with an optional user@", host)
		}
		if via.HasPort(host) {
			return exit.Usage(problem.HostHasPort.Remedy(host), "ssh does not take a port in the form %s", host)
		}
		if slices.Contains(hosts[:i], host) {
			return fmt.Errorf("%s is named twice", host)
		}
	}
	return nil
}

func refuse(remedy problem.Remedy, format string, args ...any) error {
	return exit.Refuse(fmt.Sprintf(format, args...), remedy)
}

// checkSystem returns why a host cannot be a board of this fleet, whichever package it gets.
func checkSystem(f facts, own *profiles.Profile) error {
	otherSystem := problem.HostHasOtherSystem.Remedy()
	switch {
	case f.arch == "":
		return refuse(otherSystem, "the system has no dpkg")
	case f.systemd == 0:
		return refuse(otherSystem, "the system does not run systemd")
	case f.systemd < oldestSystemd:
		return refuse(otherSystem, "the system has systemd %d, but %d or later is required", f.systemd, oldestSystemd)
	}
	if err := checkFleet(f, own); err != nil {
		return err
	}
	switch {
	case f.runsEtcd && !(f.isMember() && f.active):
		return refuse(adoptRemedy(f), "the host already runs etcd")
	case f.ownUnit && f.version == "":
		return refuse(problem.HostLacksPackage.Remedy(),
			"Muster was installed there without its package")
	}
	return nil
}

// checkPasswords refuses a host on which anyone could log in, and read the secret. users have their default passwords.
func checkPasswords(users []string) error {
	if len(users) == 0 {
		return nil
	}
	remedy := problem.DefaultPassword.Remedy(users[0])
	for _, user := range users[1:] {
		remedy = remedy.Then(problem.DefaultPassword.Remedy(user))
	}
	return exit.Refuse("ssh accepts the image's default password for "+strings.Join(users, " and ")+
		", so anyone on the network could log in and read the fleet's secret", remedy)
}

// checkPorts judges the ports of a host whose service is about to start, or to get the profile for new boards.
func checkPorts(f facts, w work, forNew *profiles.Profile, listeners []ports.Listener) error {
	switch {
	case w.join:
		return ports.Check(forNew.Ports(), listeners)
	case w.start:
		return ports.Check(cmp.Or(f.profile, forNew).Ports(), listeners)
	}
	return nil
}

// adoptRemedy is for a host that runs an etcd of its own.
func adoptRemedy(f facts) problem.Remedy {
	if !f.complete && !f.ownUnit {
		return problem.HostRunsEtcdAlone.Remedy()
	}
	return problem.HostRunsEtcd.Remedy()
}

// checkFleet refuses a host that has another fleet's profile or data. join would notice only after the installation.
func checkFleet(f facts, own *profiles.Profile) error {
	cluster, sameSecret := own.Cluster, true
	switch {
	case f.status != nil && f.status.Fleet != nil:
		secret := f.status.Fleet.Secret
		cluster = f.status.Fleet.Cluster
		sameSecret = own.SecretName() == secret.Name || own.SecretName() == secret.Next
	case f.secretHash != "":
		if f.profile != nil {
			cluster = f.profile.Cluster
		} else if f.fleet != nil {
			cluster = f.fleet.Cluster
		}
		sameSecret = f.secretHash == secretHash(own)
	case f.fleet != nil:
		cluster = f.fleet.Cluster
		sameSecret = f.fleet.Fingerprint == own.Fingerprint()
	case f.damaged:
		return refuse(problem.HostIdentityDamaged.Remedy(),
			"/var/lib/muster/board.json is damaged, so it is not known which fleet the host belongs to")
	}
	switch {
	case cluster != own.Cluster:
		return refuse(problem.HostOfOtherCluster.Remedy(), "the host belongs to cluster %q, but the profile is for cluster %q", cluster,
			own.Cluster)
	case !sameSecret:
		return refuse(problem.HostHasOtherSecret.Remedy(), "the host belongs to a cluster named %q, but has a different secret than the "+
			"profile", cluster)
	}
	return nil
}

// evidence is what the hosts show of their fleet. current is true if it comes from a board that has a quorum, and so
// has the fleet's present settings. All hosts have passed checkFleet.
func evidence(all []facts) (fleet provision.Fleet, current bool) {
	rank := func(f facts) int {
		switch {
		case !f.inCluster():
			return 0
		case f.left:
			return 1
		case f.status == nil:
			return 2
		case !output.Placed(*f.status) || f.profile == nil:
			return 3
		case f.status.Fleet != nil && f.status.Fleet.Secret.Next != "": // only the network supplies the next secret
			return 3
		}
		return 4
	}
	best := slices.MaxFunc(all, func(a, b facts) int { return cmp.Compare(rank(a), rank(b)) })
	if !best.inCluster() {
		return provision.Fleet{}, false
	}
	status := control.Status{Board: control.Board{Version: best.version}}
	if best.status != nil {
		status = *best.status
	}
	status.Cluster.Founded = true
	fleet = provision.FleetOf(status, best.profile)
	// A board that has left has missed the upgrades since.
	fleet.Answered = !best.left && fleet.Version != ""
	return fleet, rank(best) == 4
}

// work is what is done to one host, in this order.
type work struct {
	install provision.Package // zero: the host has its package
	join    bool
	start   bool
	setUp   string // an application; "": none
}

func (w work) installs() bool { return w.install.File != "" }

// planWork decides what a host needs. offer is the package for its architecture, unless offerErr says why there is
// none. fleetVersion is "" if it is not known.
func planWork(f facts, offer provision.Package, offerErr error, fleetVersion string) (work, error) {
	// A member gets no profile, because join would override the applied settings, and restart it for any difference.
	w := work{join: !f.isMember(), start: f.isMember() && !f.active}
	wanted := cmp.Or(offer.Version, fleetVersion)
	switch {
	case f.complete && (f.isMember() || wanted == "" || f.version == wanted):
		return w, nil
	case offerErr != nil && !f.complete:
		return w, offerErr
	case f.complete:
		// "agent upgrade" works only on members.
		return w, refuse(problem.HostHasOtherVersion.Remedy(),
			"Muster %s is already installed, and this command does not replace it with %s", f.version, wanted)
	case f.version != "" && f.version != wanted && f.isMember():
		return w, refuse(problem.HostPartlyInstalled.Remedy(),
			"Muster %s is only partly installed, and this command does not replace it with %s", f.version,
			wanted)
	case !f.writable:
		return w, refuse(problem.HostIsReadOnly.Remedy(), "the file system is read-only")
	case f.free >= 0 && f.free < offer.Size*roomFactor:
		return w, refuse(problem.HostLacksRoom.Remedy(),
			"the installation needs %d MiB in /usr and /var/lib, but only %d MiB are free", offer.Size*roomFactor>>20,
			f.free>>20)
	}
	w.install = offer
	return w, nil
}

// describe says what will be done to a host.
func describe(f facts, w work) string {
	var steps []string
	switch {
	case w.installs() && f.version != "":
		steps = append(steps, fmt.Sprintf("repeat the interrupted installation, with Muster %s (%s)",
			w.install.Version, f.arch))
	case w.installs():
		steps = append(steps, fmt.Sprintf("install Muster %s (%s)", w.install.Version, f.arch))
	}
	switch {
	case w.join && f.left:
		steps = append(steps, "rejoin the fleet, which this board had left")
	case w.join:
		steps = append(steps, "join the fleet")
	case w.start:
		steps = append(steps, "start the service, which is not running")
	}
	if w.setUp != "" {
		steps = append(steps, "set up "+w.setUp)
	}
	if len(steps) == 0 {
		return "nothing to do, it already belongs to the fleet and runs Muster " + f.version
	}
	if last := len(steps) - 1; last > 0 {
		steps[last] = "and " + steps[last]
	}
	return strings.Join(steps, ", ")
}

// cautions are what the user should know about a host, although the installation will work.
func cautions(f facts, offer provision.Package) (all []string) {
	if f.complete && offer.Version != "" && offer.Version != f.version {
		all = append(all, fmt.Sprintf(`it keeps version %s. To change that to %s, run "agent upgrade FILE.deb" there`,
			f.version, quote.Text(offer.Version)))
	}
	if f.noMemoryCgroup {
		all = append(all, "the memory cgroup is disabled, so Muster cannot limit the memory of etcd. Add "+
			"cgroup_enable=memory to the kernel command line (/boot/firmware/cmdline.txt on a Raspberry Pi), and "+
			"reboot")
	}
	return all
}

// checkCount judges the number of hosts that may create a cluster. Too few only wait for the others, so they get a
// caution. Twice the quorum could create two clusters if the network is split.
func checkCount(hosts int, p *profiles.Profile) (caution string, err error) {
	switch quorum := p.Quorum(); {
	case hosts < quorum:
		return fmt.Sprintf("creating the cluster takes %d boards, and you named only %d. This command will time out "+
			"unless the others are started too", quorum, hosts), nil
	case hosts >= 2*quorum:
		return "", exit.Refuse(fmt.Sprintf("you named %d hosts, but the profile expects %s. So many could create two "+
			"clusters", hosts, output.Count(p.Boards, "board")), problem.InstallTooMany.Remedy())
	}
	return "", nil
}
