package snapshots

import (
	"io"
	"os"
)

// copyYielding is io.Copy that lets others run before each piece of some 32 KiB. The agent uses one processor, and
// clients of the local endpoint would wait for a compression.
func copyYielding(to io.Writer, from io.Reader) (int64, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer r.Close()
	defer w.Close()
	return io.Copy(to, yielding{from, r, w})
}

// yielding waits for a pipe before each read, which makes Go ask which sockets are ready. runtime.Gosched does not:
// whoever yields is run again first (findRunnable in runtime/proc.go). The shortest sleep takes a millisecond (netpoll
// in runtime/netpoll_epoll.go), and would limit every copy to 30 MB/s.
type yielding struct {
	from io.Reader
	r, w *os.File
}

func (y yielding) Read(b []byte) (int, error) {
	// The first wait wakes the goroutines whose sockets are ready, and they run during the second.
	for range 2 {
		go func() {
			if _, err := y.w.Write([]byte{0}); err != nil {
				y.w.Close()
			}
		}()
		if _, err := io.ReadFull(y.r, make([]byte, 1)); err != nil {
			return 0, io.ErrClosedPipe // never io.EOF, which would pass for the end of the data
		}
	}
	return y.from.Read(b)
}
