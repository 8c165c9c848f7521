package endpoint

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"muster/internal/linux"
)

const (
	// relayBuffer is how much is carried at a time, in bytes.
	relayBuffer = 32 << 10
	// memberSilence is when the kernel gives up on a member. It is long, or one lost keepalive probe or a member that
	// reads late would end a connection. watchBoards finds a dead board sooner.
	memberSilence = 8 * time.Second
	// clientSilence is the same for clients. It is longer because it also ends a client that has stopped reading.
	clientSilence = 30 * time.Second
)

// probes ask a connection on which nothing is said whether the other end still lives. With TCP_USER_TIMEOUT set, that
// decides when to give up, and not the count (Linux, net/ipv4/tcp_timer.c, tcp_keepalive_timer).
var probes = net.KeepAliveConfig{Enable: true, Idle: 2 * time.Second, Interval: time.Second, Count: 3}

// memberProbes are as frequent as the kernel allows: on an idle connection, only they show that a board has died.
var memberProbes = net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 3}

// limitSilence has the kernel give up a connection whose other end takes nothing for so long (tcp(7),
// TCP_USER_TIMEOUT). Other systems than Linux have only the keepalive probes.
func limitSilence(limit time.Duration) func(string, string, syscall.RawConn) error {
	if runtime.GOOS != "linux" {
		return nil
	}
	return func(_, _ string, c syscall.RawConn) error {
		var failed error
		err := c.Control(func(fd uintptr) {
			failed = linux.SetUserTimeout(int(fd), limit)
		})
		return errors.Join(err, failed)
	}
}

// acquainted is the number of exchanges after which a client is one of the cluster's: it has sent something, was
// answered, and sent more. With TLS that is the handshake, and a member closes the connection of whoever has no
// certificate.
const acquainted = 3

// relay is one client's connection and the one to its member. Both are closed together, because whoever waits on the
// one would otherwise wait for ever. The exception is a member that has gone silent (detach).
type relay struct {
	client        *net.TCPConn
	buffers       *sync.Pool
	user          int          // of this board, -1 if not known
	exchanges     atomic.Int32 // how often the one spoke after the other, up to acquainted
	asked         atomic.Bool  // the client spoke last: it may wait for an answer
	carried       atomic.Int64 // bytes, both ways
	detached      atomic.Bool  // its member went silent, and the client is held until any member accepts connections
	spokeAt       time.Time    // when the client's first words went to its member
	recordLatency func(backend string, after time.Duration)
	recordSilence func(backend string)

	// Under the endpoint's lock:
	member      *net.TCPConn // nil while the client waits for a member
	backend     string       // host:port of the member
	connectedAt time.Time    // when it got its member
	draining    bool         // it is to be closed soon
	closed      bool
}

// close closes both connections. It does not wait, and may be called again.
func (r *relay) close() {
	r.closed = true
	r.client.Close()
	if r.member != nil {
		r.member.Close()
	}
}

// attached reports whether the client has a member. The caller holds the endpoint's lock.
func (r *relay) attached() bool { return r.member != nil && !r.detached.Load() }

// detach closes the connection to the member and ends carry, but leaves the client's connection open. Unsent data is
// discarded: a request must not reach the member long after its client has repeated it elsewhere.
func (r *relay) detach() {
	r.detached.Store(true)
	// These fail only if the connection is closed already.
	_ = r.member.SetLinger(0)
	_ = r.client.SetDeadline(time.Now())
	r.member.Close()
}

// clientLeft reports whether the client's connection is known to have ended, even if some of its bytes are unread.
func (r *relay) clientLeft() bool {
	s, err := tcpState(r.client)
	return s.PeerClosed || errors.Is(err, net.ErrClosed)
}

// gone reports whether the address of a TCP connection is not among those present, which are net.InterfaceAddrs.
func gone(local net.Addr, present []net.Addr) bool {
	at := local.(*net.TCPAddr).IP
	// Every address of 127.0.0.0/8 is this machine, though only one is listed.
	return !at.IsLoopback() && !slices.ContainsFunc(present, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(at)
	})
}

// awaitFirstByte waits until the client has sent something, and reports whether it did so in time. Nothing is read.
func (r *relay) awaitFirstByte(limit time.Duration) bool {
	raw, err := r.client.SyscallConn()
	if err != nil || r.client.SetReadDeadline(time.Now().Add(limit)) != nil {
		return false
	}
	var n int
	var peeked error
	err = raw.Read(func(fd uintptr) bool {
		n, peeked = retried(func() (int, error) {
			n, _, err := unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK)
			return n, err
		})
		return !errors.Is(peeked, unix.EAGAIN)
	})
	return err == nil && peeked == nil && n > 0 && r.client.SetReadDeadline(time.Time{}) == nil
}

// carry copies in both directions until both have ended.
func (r *relay) carry() {
	var back sync.WaitGroup
	back.Go(func() { r.pipe(r.client, r.member) })
	r.pipe(r.member, r.client)
	back.Wait()
}

// pipe copies until one side ends, and passes the end on. io.Copy would hold four more descriptors: it splices, through
// a pipe for each direction.
func (r *relay) pipe(to, from *net.TCPConn) {
	raw, err := from.SyscallConn()
	for data := (arrival{buffers: r.buffers}); err == nil; {
		failed := from
		if err = data.await(raw); err == nil {
			r.heard(from, (*data.buffer)[:data.n])
			failed, err = to, send(to, (*data.buffer)[:data.n])
		}
		if err != nil && failed != r.client && unanswered(err) {
			r.recordSilence(r.backend)
			r.detach()
		}
		data.release()
	}
	if r.detached.Load() {
		return
	}
	if errors.Is(err, io.EOF) {
		err = to.CloseWrite()
	}
	if err != nil {
		to.Close()
		from.Close()
	}
}

// heard records which side has sent data, and counts an exchange whenever the side changes. The client sends first.
func (r *relay) heard(from *net.TCPConn, data []byte) {
	if !onlySignals(data) {
		r.asked.Store(from == r.client)
	}
	r.carried.Add(int64(len(data)))
	n := r.exchanges.Load()
	if n >= acquainted || (n%2 == 0) != (from == r.client) {
		return
	}
	switch n {
	case 0:
		r.spokeAt = time.Now()
	case 1:
		r.recordLatency(r.backend, time.Since(r.spokeAt))
	}
	r.exchanges.Store(n + 1) // no race: only the side that is due to send stores it
}

// onlySignals reports whether data consists of TLS records that are too short for a request or a response. gRPC follows
// most responses with a window update and a ping, and the ping's answer may come after the next request.
func onlySignals(data []byte) bool {
	const applicationData, header, sealing, windowUpdate, ping = 23, 5, 17, 13, 17
	for len(data) >= header && data[0] == applicationData {
		size := int(binary.BigEndian.Uint16(data[3:]))
		if size > sealing+windowUpdate+ping || header+size > len(data) {
			return false
		}
		data = data[header+size:]
	}
	return len(data) == 0
}

// arrival is what came over a connection. It borrows its buffer only once there is something to read, so that an idle
// connection holds no memory.
type arrival struct {
	buffers *sync.Pool
	buffer  *[]byte // nil while nothing has come
	n       int
	err     error
}

// await waits for data. It returns io.EOF at the end of the connection.
func (a *arrival) await(raw syscall.RawConn) error {
	if err := raw.Read(a.read); err != nil {
		return err
	}
	if a.err == nil && a.n == 0 {
		return io.EOF
	}
	return os.NewSyscallError("read", a.err)
}

// read reports whether the kernel had an answer; if not, it is called again when there is one.
func (a *arrival) read(fd uintptr) bool {
	a.buffer = a.buffers.Get().(*[]byte)
	a.n, a.err = retried(func() (int, error) { return transfer(unix.SYS_READ, fd, *a.buffer) })
	if errors.Is(a.err, unix.EAGAIN) {
		a.release()
		return false
	}
	return true
}

func (a *arrival) release() {
	if a.buffer != nil {
		a.buffers.Put(a.buffer)
		a.buffer = nil
	}
}

// retried repeats a system call that a signal interrupted.
func retried(call func() (int, error)) (int, error) {
	for {
		if n, err := call(); !errors.Is(err, unix.EINTR) {
			return n, err
		}
	}
}

// send writes all of b, which is not empty. Usually the kernel takes it at once.
func send(to *net.TCPConn, b []byte) error {
	raw, err := to.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = raw.Write(func(fd uintptr) bool {
		for failed = nil; failed == nil && len(b) > 0; {
			var n int
			n, failed = retried(func() (int, error) { return transfer(unix.SYS_WRITE, fd, b) })
			b = b[n:]
		}
		return !errors.Is(failed, unix.EAGAIN)
	})
	if err != nil {
		return err
	}
	return os.NewSyscallError("write", failed)
}

// transfer is read(2) or write(2) on a socket that never blocks. Go's scheduler is not told of it: at each request it
// would wake its monitor thread, which hands the agent's only processor to another thread (entersyscall and retake in
// runtime/proc.go).
func transfer(call, fd uintptr, b []byte) (int, error) {
	if runtime.GOOS != "linux" { // macOS supports system calls only through its C library
		do := unix.Read
		if call == unix.SYS_WRITE {
			do = unix.Write
		}
		n, err := do(int(fd), b)
		return max(n, 0), err
	}
	n, _, errno := unix.RawSyscall(call, fd, uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
