package main

import (
	"context"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// inputPoll is how long a read of a file stays deaf to the end of its context,
// in milliseconds.
const inputPoll = 200

// contextReader reads a terminal or pipe until its context ends. A plain read
// of either can't be called back, and its goroutine would stay behind.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (c contextReader) Read(p []byte) (int, error) {
	f, ok := c.r.(*os.File)
	if !ok {
		return c.r.Read(p)
	}
	if err := awaitReady(c.ctx, f, unix.POLLIN); err != nil {
		return 0, err
	}
	return f.Read(p)
}

// contextWriter writes until its context ends, also to a pipe whose reader has stalled.
type contextWriter struct {
	ctx context.Context
	w   io.Writer
}

// pipeBuffer is how many bytes a pipe that is ready takes without blocking (PIPE_BUF in pipe(7)).
const pipeBuffer = 4096

func (c contextWriter) Write(p []byte) (written int, err error) {
	f, ok := c.w.(*os.File)
	if !ok {
		return c.w.Write(p)
	}
	for piece := range slices.Chunk(p, pipeBuffer) {
		if err := awaitReady(c.ctx, f, unix.POLLOUT); err != nil {
			return written, err
		}
		n, err := f.Write(piece)
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

// awaitReady waits until a file can be read or written, as event says, or until ctx ends.
func awaitReady(ctx context.Context, f *os.File, event int16) error {
	fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: event}}
	for ctx.Err() == nil {
		n, err := unix.Poll(fds, inputPoll)
		if err != nil && err != unix.EINTR {
			return err
		}
		if n > 0 {
			return nil
		}
	}
	return ctx.Err()
}

// drain returns when r has ended, or with ctx.
func drain(ctx context.Context, r io.Reader) {
	_, _ = io.Copy(io.Discard, contextReader{ctx, r})
}
