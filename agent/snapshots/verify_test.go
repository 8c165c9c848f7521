package snapshots

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"muster/bootstrap/etcd"
)

// client asks something with each piece that it gives, and ends once promptRun questions in a row were answered before
// the next piece.
type client struct {
	net.Conn
	answered      atomic.Int64
	asked, prompt int64
}

const promptRun = 200

func (c *client) Read(b []byte) (int, error) {
	if c.answered.Load() < c.asked {
		c.prompt = 0
		return len(b), nil
	}
	if c.prompt++; c.prompt > promptRun {
		return 0, io.EOF
	}
	c.asked++
	_, err := c.Write([]byte{0})
	return len(b), err
}

// TestPackingLetsClientsThrough: on one processor, a goroutine that waits for a client gets its turn before the next
// piece is packed. The kernel may suspend the thread that wakes that goroutine for any number of pieces, so the test
// waits for an undisturbed run. A copy that does not yield never has one.
func TestPackingLetsClientsThrough(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c := &client{}
	if c.Conn, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	go func() {
		for b := make([]byte, 1); ; c.answered.Add(1) {
			if _, err := server.Read(b); err != nil {
				return
			}
		}
	}()
	if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := copyYielding(io.Discard, c); err != nil {
		t.Errorf("of %d clients, no %d in a row were answered within one piece: %v", c.asked, promptRun, err)
	}
}

// TestPlain_DamageIsUnsound wherever it hits a compressed file.
func TestPlain_DamageIsUnsound(t *testing.T) {
	const head = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff" // RFC 1952, 2.3
	for name, content := range map[string]string{
		"in the header":                 "\x1f\x8b\x07\x00\x00\x00\x00\x00\x00\xff",
		"no such kind of block":         head + "\x07",
		"the checksum of what is there": head + "\x03\x00\x01\x00\x00\x00\x00\x00\x00\x00",
		"its end is missing":            head,
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, "a.db.gz")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := plain(t.Context(), path, dir); !errors.Is(err, etcd.ErrUnsound) {
			t.Errorf("%s: %v, want ErrUnsound", name, err)
		}
	}
}
