//go:build linux

package linux

import (
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// OpenFiles is the directory that names this process's file descriptors.
const OpenFiles = "/proc/self/fd"

// Uptime returns how long the machine has been on, or 0 if the kernel does not say.
func Uptime() time.Duration {
	var up unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &up)
	return time.Duration(up.Nano())
}

// ClockSynchronized reports whether a time server disciplines the clock.
func ClockSynchronized() bool {
	state, err := unix.Adjtimex(&unix.Timex{}) // no mode: it only reads
	return err == nil && state != unix.TIME_ERROR
}

// Dumpable reports whether this process may leave a core; true if that is not known.
func Dumpable() bool {
	is, err := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0)
	return err != nil || is != 0
}

// SetDumpable allows or forbids a core of this process.
func SetDumpable(on bool) error {
	if on {
		return unix.Prctl(unix.PR_SET_DUMPABLE, 1, 0, 0, 0)
	}
	return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0)
}

// BecomeSubreaper makes this process the parent of its orphaned descendants.
func BecomeSubreaper() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// Exchange swaps two paths atomically.
func Exchange(one, other string) error {
	return unix.Renameat2(unix.AT_FDCWD, one, unix.AT_FDCWD, other, unix.RENAME_EXCHANGE)
}

// Allocate gives a file so many bytes on the disk, without writing them.
func Allocate(f *os.File, size int64) error { return unix.Fallocate(int(f.Fd()), 0, 0, size) }

// SyncData writes a file's data to the disk, as etcd does with its log.
func SyncData(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }

// WriteOut hands a range of a file to the disk and waits. Only a later sync makes the range durable.
func WriteOut(f *os.File, offset, length int64) error {
	return unix.SyncFileRange(int(f.Fd()), offset, length, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
}

// DropCache asks the kernel to forget its copy of a synced file, so that the next read comes from the disk.
func DropCache(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }

// SyncFileSystem waits until all of the file system that holds f is on the disk.
func SyncFileSystem(f *os.File) error { return unix.Syncfs(int(f.Fd())) }

// Born returns when a file was created, if its file system knows.
func Born(path string) (at time.Time, known bool) {
	var s unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &s)
	return time.Unix(s.Btime.Sec, 0), err == nil && s.Mask&unix.STATX_BTIME != 0 && s.Btime.Sec > 0
}

// Changed returns when a file's inode last changed.
func Changed(s *syscall.Stat_t) syscall.Timespec { return s.Ctim }

// IsPipe reports whether a path leads to an anonymous pipe, as /dev/stdin may, and not to a FIFO.
func IsPipe(path string) bool {
	var on unix.Statfs_t
	return unix.Statfs(path, &on) == nil && on.Type == unix.PIPEFS_MAGIC
}

// DatagramSocket opens a Unix datagram socket that child processes do not inherit.
func DatagramSocket() (fd int, err error) {
	return unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
}

// Peer returns the process and the user at the other end of a Unix socket.
func Peer(fd int) (pid, uid int, err error) {
	peer, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return 0, 0, err
	}
	return int(peer.Pid), int(peer.Uid), nil
}

// Protocol returns the IP protocol of a socket.
func Protocol(fd int) (int, error) { return unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_PROTOCOL) }

// SetUserTimeout limits how long data on a TCP socket may stay unacknowledged (tcp(7), TCP_USER_TIMEOUT).
func SetUserTimeout(fd int, limit time.Duration) error {
	return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
}

// SendQueue returns how many bytes a TCP socket has yet to send, and how many its peer has acknowledged.
func SendQueue(fd int) (unsent, acked uint64, err error) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return 0, 0, err
	}
	return uint64(info.Notsent_bytes), info.Bytes_acked, nil
}

// TCPStateOf returns the state of a connected TCP socket.
func TCPStateOf(fd int) (TCPState, error) {
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return TCPState{}, err
	}
	return TCPState{
		SinceHeard:  time.Duration(min(info.Last_ack_recv, info.Last_data_recv)) * time.Millisecond,
		SinceSent:   time.Duration(info.Last_data_sent) * time.Millisecond,
		RTT:         time.Duration(info.Rtt) * time.Microsecond,
		RTO:         time.Duration(info.Rto) * time.Microsecond,
		Unacked:     info.Unacked > 0 || info.Probes > 0,
		PeerClosed:  info.State == unix.BPF_TCP_CLOSE_WAIT || info.State == unix.BPF_TCP_CLOSE,
		Retransmits: int(info.Retransmits),
		Received:    info.Bytes_received,
		Unsent:      uint64(info.Notsent_bytes),
	}, nil
}
