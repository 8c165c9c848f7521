package cli

import (
	"context"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// inputPoll is how long a read of a file stays deaf to the end of its context,
// in milliseconds.
const inputPoll = 200

// ContextReader reads a terminal or pipe until its context ends. A plain read
// of either can't be called back, and its goroutine would stay behind.
func ContextReader(ctx context.Context, r io.Reader) io.Reader { return contextReader{ctx, r} }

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

// ContextWriter writes until its context ends, also to a pipe whose reader has stalled.
func ContextWriter(ctx context.Context, w io.Writer) io.Writer { return contextWriter{ctx, w} }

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

// ReaderHasGone reports whether w is a pipe that nobody reads any more. A write would tell too, but a command that
// follows something may have nothing to write for hours.
func ReaderHasGone(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLOUT}}
	_, err := unix.Poll(fds, 0)
	return err == nil && fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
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

// Drain returns when r has ended, or with ctx.
func Drain(ctx context.Context, r io.Reader) {
	_, _ = io.Copy(io.Discard, ContextReader(ctx, r))
}

// UntilSignal returns a context that ends with SIGINT or SIGTERM, or with the
// session of its terminal (unless nohup took that on). Commands that clean up ask for
// it; the others keep the default, which is to die at once. Nor must it die at a
// line that nobody reads any more.
func UntilSignal(ctx context.Context) (context.Context, context.CancelFunc) {
	ends := []os.Signal{syscall.SIGINT, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		ends = append(ends, syscall.SIGHUP)
	}
	signal.Ignore(syscall.SIGPIPE)
	return signal.NotifyContext(ctx, ends...)
}
