package api

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A user who opens too many connections loses only their own.
func TestReadersDoNotBlockOthers(t *testing.T) {
	l, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if c, err := net.Dial("unix", l.Addr().String()); err != nil {
		t.Fatal(err)
	} else if here, err := l.Accept(); err != nil || userOf(here) != os.Getuid() {
		t.Fatalf("%v: the kernel tells user %d, want %d", err, userOf(here), os.Getuid())
	} else {
		c.Close()
		here.Close()
	}
	user := 0
	r := newConnLimiter(l, 2, func(net.Conn) int { return user })
	open := func(as int) net.Conn {
		t.Helper()
		c, err := net.Dial("unix", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		user = as
		if _, err := r.Accept(); err != nil {
			t.Fatal(err)
		}
		return c
	}
	ended := func(c net.Conn, expected bool) bool {
		wait := 50 * time.Millisecond
		if expected {
			wait = time.Minute
		}
		if err := c.SetReadDeadline(time.Now().Add(wait)); err != nil {
			t.Fatal(err)
		}
		_, err := c.Read(make([]byte, 1))
		return errors.Is(err, io.EOF)
	}
	other := open(1)
	var greedy []net.Conn
	for range 4 {
		greedy = append(greedy, open(2))
	}
	for i, c := range greedy {
		if want := i < 2; ended(c, want) != want {
			t.Errorf("connection %d of the greedy user: closed %v, want %v", i, !want, want)
		}
	}
	if ended(other, false) {
		t.Error("another user lost its connection")
	}
	if n := len(r.held[2]); n != 2 {
		t.Errorf("%d connections are held", n)
	}
}
