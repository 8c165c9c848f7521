package emulated

import "fmt"

// hardware is what a model adds to the arguments of qemu and of the kernel. It connects the card, the network "cable",
// and the character devices "agent" and "console".
type hardware struct{ qemu, kernel []string }

// virt is qemu's own model, and the fastest. Its system is one that an owner has set up: cloud-init does not run.
// It has a single processor, because three machines share the host.
func virt(m *Machine) hardware {
	i := m.Board.Index
	return hardware{
		qemu: []string{"-M", "virt", "-cpu", "cortex-a72", "-smp", "1", "-accel", "tcg,thread=single,tb-size=512",
			"-drive", "if=none,id=card,format=raw,file=" + cardFile, "-device", "virtio-blk-pci,drive=card",
			"-drive", "if=none,id=stick,format=raw,file=" + stickFile, "-device", "virtio-blk-pci,drive=stick",
			"-device", fmt.Sprintf("virtio-net-pci,netdev=cable,romfile=,mac=02:78:00:00:00:%02x", i),
			"-device", "virtio-rng-pci", "-device", "virtio-serial-pci",
			"-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0", "-serial", "chardev:console"},
		// KASLR turns page table isolation on despite mitigations=off, and qemu then flushes its TLB at each system call.
		// With precise timers, Go's monitor thread wakes so often that it takes a third of a program's time.
		kernel: []string{"console=ttyAMA0", "cloud-init=disabled", "nokaslr", "kpti=0", "highres=off",
			fmt.Sprintf("systemd.hostname=machine%d", i), fmt.Sprintf("systemd.machine_id=78%030x", i)},
	}
}

// StockPi makes each machine a Raspberry Pi 3 A+ with a newly flashed SD card, whose boot partition cloud-init reads.
// The network adapter is on USB.
func StockPi() Option { return func(m *Machine) { m.model = raspberryPi } }

// Serial is the serial number of a StockPi.
func (m *Machine) Serial() string { return fmt.Sprintf("00000000a3c5e7%02x", m.Board.Index) }

// MAC is the address of a StockPi's network adapter.
func (m *Machine) MAC() string { return fmt.Sprintf("b8:27:eb:c5:e7:%02x", m.Board.Index) }

// raspberryPi also writes the serial number into the device tree. That is the firmware's job, and qemu runs none.
func raspberryPi(m *Machine) hardware {
	m.t.Helper()
	m.onBoard("", "cp", m.system.piTree, treeFile)
	m.onBoard("", "fdtput", "-t", "s", treeFile, "/", "serial-number", m.Serial())
	return hardware{
		// With -icount the Pi's time follows its instructions. By the host's clock, four cores' ticks and a thousand USB
		// interrupts a second use up all that a busy host gives, and systemd's time limits expire.
		qemu: []string{"-M", "raspi3ap", "-accel", "tcg,tb-size=256", "-icount", "shift=0",
			"-dtb", treeFile, "-drive", "if=sd,format=raw,file=" + cardFile,
			"-device", "usb-net,netdev=cable,mac=" + m.MAC(), "-serial", "chardev:agent", "-serial", "chardev:console"},
		kernel: []string{"console=ttyS1", "systemd.wants=serial-guest-agent.service"},
	}
}
