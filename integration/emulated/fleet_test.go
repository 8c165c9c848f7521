package emulated

import (
	"bytes"
	"testing"
)

// TestFleet lets three machines without a clock found a fleet. Nothing but multicast tells them of each other.
// Each gets a USB stick with another file system, because only here is there a kernel that mounts them all at boot.
func TestFleet(t *testing.T) {
	requireMachines(t)
	p := buildPackage(t)
	machines := New(t, 3, Since1970())
	profile := patient(t, p.newProfile(t, "--boards", "3", "--voters", "3"))
	profile = append(profile, "\nbackup:\n  to: /mnt/backup\n"...)
	fileSystems := []string{"ext4", "exfat", "vfat"}
	watch := newStopwatch(t)
	// One after the other: on few processors that takes no longer than all at once.
	for _, m := range machines {
		m.provision(p, profile)
		watch.done("machine %d: package installed", m.Board.Index)
	}
	founded := awaitCluster(t, "a cluster of three", machines...)
	watch.done("cluster of three founded")
	one, two, three := machines[0], machines[1], machines[2]
	one.put("greeting", "hello")
	three.wantValue("what was written through machine 1", "greeting", "hello")
	for i, m := range machines {
		m.mountStick(t, fileSystems[i])
	}
	watch.done("sticks mounted")

	one.PowerCut()
	two.put("greeting", "hello again")
	watch.done("written while machine 1 is off")
	for _, m := range machines[1:] {
		m.PowerCut()
	}
	PowerOn(machines...)
	watch.done("all three booted again")
	if again := awaitCluster(t, "after the power cut", machines...); again.ClusterID() != founded.ClusterID() {
		t.Errorf("cluster %s after the power cut, before %s", again.ClusterID(), founded.ClusterID())
	}
	for i, m := range machines {
		m.wantValue("what was written last", "greeting", "hello again")
		m.wantCopyOnStick(fileSystems[i])
		m.checkNoFailures()
	}
	watch.done("cluster of three there again")
}

// provision makes a machine a board as an owner does: a profile on the boot partition of the card, power, the package.
func (m *Machine) provision(p debianPackage, profile []byte) {
	m.t.Helper()
	m.WriteBoot("muster.yaml", profile)
	m.copyToBoot(p, "muster.deb")
	watch := newStopwatch(m.t)
	m.boot()
	watch.done("machine %d booted: %s", m.Board.Index, m.Must("uname -r"))
	m.Must("DEBIAN_FRONTEND=noninteractive apt-get install --yes /boot/firmware/muster.deb")
	m.want("the service", "systemctl is-active muster", "active")
	m.want("the service at boot", "systemctl is-enabled muster", "enabled")
}

// patient gives a leader more time than a board needs: three emulators on two processors are late by seconds, and
// a fleet that holds one election after the other would show no more than that.
func patient(t *testing.T, profile []byte) []byte {
	t.Helper()
	for key, value := range map[string]string{"heartbeat": "1s", "election": "15s"} {
		auto := []byte("  #" + key + ": auto\n")
		if bytes.Count(profile, auto) != 1 {
			t.Fatalf("no %q in the profile", auto)
		}
		profile = bytes.Replace(profile, auto, []byte("  "+key+": "+value+"\n"), 1)
	}
	return profile
}
