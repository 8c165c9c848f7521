package agent

import (
	"github.com/KimMachineGun/automemlimit/memlimit"
)

// boardMemory returns the bytes available to this board's processes: the lower of physical memory and the cgroup limit,
// or 0 if both are unknown. The processes limit themselves, because a systemd limit has no effect where the firmware
// disables the memory controller.
func boardMemory() int64 {
	machine, err := memlimit.FromSystem()
	if err != nil {
		machine = 0
	}
	group, err := memlimit.FromCgroup()
	if err != nil {
		// Having no limit is reported as an error too.
		group = 0
	}
	return lower(machine, group)
}

// lower returns the smaller of two sizes, where 0 means unknown.
func lower(a, b uint64) int64 {
	if a == 0 || b != 0 && b < a {
		a = b
	}
	return int64(min(a, 1<<62))
}

// memoryShares returns the soft limits, in bytes, of the Go heaps of agent and child; 0 (no limit) if total is unknown.
// The mapped database and the binaries count toward neither.
//
// The agent needs a few MB, or tens of MB under a flood of hostile datagrams, and gets an eighth, between 32 and 128
// MiB. The child gets a quarter, and at least the 128 MiB that a full history of small keys needs, up to half of the
// total. Too low a limit is worse than none, because the garbage collector would run constantly. For that
// reason the child raises its limit to make room for responses; stock etcd keeps this one after `agent eject`.
func memoryShares(total int64) (agent, child int64) {
	if total <= 0 {
		return 0, 0
	}
	agent = min(max(total/8, 32<<20), 128<<20, total/4)
	child = min(max(total/4, 128<<20), total/2)
	return agent, child
}

// MemberMemory returns this board's memory and the soft limit of etcd's heap, in bytes; 0 means unknown.
func MemberMemory() (board, limit int64) {
	board = boardMemory()
	_, limit = memoryShares(board)
	return board, limit
}
