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

	"muster/bootstrap/etcd"
)

// client asks something before it gives each piece.
type client struct {
	net.Conn
	answered          atomic.Int64
	asked, late, most int64
}

func (c *client) Read(b []byte) (int, error) {
	if c.answered.Load() < c.asked {
		c.late++
	}
	if c.asked == c.most {
		return 0, io.EOF
	}
	c.asked++
	_, err := c.Write([]byte{0})
	return len(b), err
}

// TestPackingLetsClientsThrough: on one processor, a goroutine that waits for a client gets its turn before the next
// piece is packed.
func TestPackingLetsClientsThrough(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	// The kernel may suspend the thread that is waking the client's goroutine. A hundred pieces pass in that time.
	c := &client{most: 20_000}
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
	if _, err := copyYielding(io.Discard, c); err != nil || c.late > c.most/4 {
		t.Errorf("%d of %d clients waited for more than one piece (%v)", c.late, c.most, err)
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
