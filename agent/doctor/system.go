package doctor

import "muster/agent/control"

// systems are the weaknesses of the boards' own setup. A stock Raspberry Pi without internet has both, and works.
func systems(r control.Reports) (all []Finding) {
	var unbounded, unset []string
	for _, b := range r.Boards {
		if b.NoMemoryCgroup {
			unbounded = append(unbounded, b.Name)
		}
		if b.ClockUnset {
			unset = append(unset, b.Name)
		}
	}
	if unbounded != nil {
		all = append(all, finding("cgroup", Weak, unbounded, "the memory cgroup is off on "+join(unbounded)+
			": MemoryMax has no effect, and etcd and the secret can be swapped out",
			"add cgroup_enable=memory to the kernel's command line; on a Raspberry Pi that is the one line of "+
				"/boot/firmware/cmdline.txt", on(unbounded, "agent reboot")))
	}
	if unset != nil {
		all = append(all, finding("clock/unset", Weak, unset, "no time server or battery clock has set the time on "+
			join(unset)+" since the boot",
			"the cluster needs neither, but a certificate issued there with --days may expire early",
			"name a server that the boards reach under NTP= in /etc/systemd/timesyncd.conf, or fit a battery clock"))
	}
	return all
}
