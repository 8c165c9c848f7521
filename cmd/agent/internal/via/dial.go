package via

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// These are from PROTOCOL.mux in OpenSSH's source. Version 4 has been in use since OpenSSH 5.4.
const (
	muxVersion       = 4
	muxHello         = 0x00000001
	muxNewStdioFwd   = 0x10000008
	muxSessionOpened = 0x80000006
)

// drainTime is how long ssh gets to send what was written before a connection was closed.
const drainTime = 10 * time.Second

var errNotOpened = errors.New("the connection was not opened")

func (m *master) dial(ctx context.Context, hostPort string) (net.Conn, error) {
	host, portText, errSplit := net.SplitHostPort(hostPort)
	port, errPort := strconv.ParseUint(portText, 10, 16)
	if errSplit != nil || errPort != nil {
		return nil, fmt.Errorf("%q is not a host with a port", hostPort)
	}
	type result struct {
		conn *conn
		err  error
	}
	before, done := m.printedSize(), make(chan result)
	// A request cannot be withdrawn, and ssh may end if the requester has gone when the host answers.
	go func() {
		c, err := m.open(host, uint32(port))
		select {
		case done <- result{c, err}:
		case <-ctx.Done():
			if err == nil {
				c.Close()
			}
		}
	}()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case r := <-done:
		switch {
		case errors.Is(r.err, errNotOpened):
			return nil, dialFailure(m.host, m.printedSince(before))
		case r.err != nil:
			return nil, &Error{Kind: ErrConnect, Host: m.host, Detail: "the connection was lost"}
		}
		r.conn.remote = address(hostPort)
		return r.conn, nil
	}
}

// open asks ssh to connect two pipes to a port at the site. With one socket for both directions, ssh could not signal
// the end of the data.
func (m *master) open(host string, port uint32) (_ *conn, err error) {
	c := &conn{}
	if c.control, err = net.DialUnix("unix", nil, &net.UnixAddr{Name: m.socket}); err != nil {
		return nil, err
	}
	var input, output *os.File // ssh's ends
	defer func() {
		input.Close()
		output.Close()
		if err != nil {
			c.in.Close()
			c.out.Close()
			c.control.Close()
		}
	}()
	if input, c.out, err = os.Pipe(); err != nil {
		return nil, err
	}
	if c.in, output, err = os.Pipe(); err != nil {
		return nil, err
	}
	const requestID, reserved = 1, 0
	request := append(numbers(muxNewStdioFwd, requestID, reserved), sized([]byte(host))...)
	request = append(request, numbers(port)...)
	if _, err := c.control.Write(append(sized(numbers(muxHello, muxVersion)), sized(request)...)); err != nil {
		return nil, err
	}
	if _, err := readType(c.control); err != nil { // ssh's hello
		return nil, err
	}
	for _, end := range []*os.File{input, output} {
		if _, _, err := c.control.WriteMsgUnix([]byte{0}, syscall.UnixRights(int(end.Fd())), nil); err != nil {
			return nil, err
		}
	}
	answer, err := readType(c.control)
	if err == nil && answer != muxSessionOpened {
		err = errNotOpened
	}
	return c, err
}

func numbers(all ...uint32) (b []byte) {
	for _, n := range all {
		b = binary.BigEndian.AppendUint32(b, n)
	}
	return b
}

func sized(b []byte) []byte { return append(numbers(uint32(len(b))), b...) }

// readType reads a message, and returns its type.
func readType(r io.Reader) (uint32, error) {
	var head struct{ Size, Type uint32 }
	if err := binary.Read(r, binary.BigEndian, &head); err != nil {
		return 0, err
	}
	_, err := io.CopyN(io.Discard, r, int64(head.Size)-4)
	return head.Type, err
}

// conn is a TCP connection at the site.
type conn struct {
	in, out *os.File
	control *net.UnixConn // ssh ends the connection when this is closed, and closes this when the connection has ended
	remote  address
	closing sync.Once
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	return n, c.asNetError("read", err)
}

func (c *conn) Write(p []byte) (int, error) {
	n, err := c.out.Write(p)
	return n, c.asNetError("write", err)
}

// asNetError keeps the error of a pipe from being reported as a problem with a file.
func (c *conn) asNetError(op string, err error) error {
	failed, ok := errors.AsType[*os.PathError](err)
	if !ok {
		return err
	}
	if err = failed.Err; errors.Is(err, os.ErrClosed) {
		err = net.ErrClosed
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: c.remote, Err: err}
}

func (c *conn) Close() error {
	c.closing.Do(func() {
		c.in.Close()
		c.out.Close()
		go func() {
			defer c.control.Close()
			_ = c.control.SetReadDeadline(time.Now().Add(drainTime))
			_, _ = io.Copy(io.Discard, c.control) // any error ends the wait
		}()
	})
	return nil
}

func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}
func (c *conn) SetReadDeadline(t time.Time) error  { return c.in.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.out.SetWriteDeadline(t) }
func (c *conn) LocalAddr() net.Addr                { return address("ssh") }
func (c *conn) RemoteAddr() net.Addr               { return c.remote }

type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }
