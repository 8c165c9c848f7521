package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"syscall"
	"time"

	"muster/agent/control"
)

const (
	// changeProbes lets a request for a change outlast half a minute without a network, whereas a read soon tries
	// another board.
	changeProbes = 30
	// stallTime is how long a board may take no byte of an upload. A slow card can hold it up for a minute.
	stallTime = 3 * time.Minute
)

// sendOnce sends a request once, and streams its body and the answer. Only ctx limits its time.
func (f *Fleet) sendOnce(req *http.Request) (*http.Response, error) {
	var to contact
	var conn net.Conn
	var err error
	for again := false; conn == nil; again = true {
		if to, err = f.contact(req.Context(), again); err != nil {
			return nil, err
		}
		if target := f.Target(); to.board().ID != target.ID && again {
			return nil, &StandInError{Meant: target.Name}
		} else if to.board().ID != target.ID {
			continue
		}
		if conn, err = f.connect(req.Context(), to.at, to.board().ID, changeProbes); err != nil && again {
			return nil, f.notFound([]error{err})
		}
	}
	f.changeSent.Store(true)
	// A Transport reads while it writes, and so hears a refusal in the middle of an upload.
	once := http.Transport{DisableKeepAlives: true, DisableCompression: true,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return uploadConn{conn}, nil }}
	lost := func(err error) error {
		if req.Context().Err() != nil {
			return context.Cause(req.Context())
		}
		return fmt.Errorf("%s: %w: %v", to.board().Name, control.ErrLost, cause(err))
	}
	var source *sourceBody
	if req.Body != nil {
		req, source = req.Clone(req.Context()), &sourceBody{ReadCloser: req.Body}
		req.Body = source
	}
	resp, err := once.RoundTrip(req)
	if err != nil {
		_ = conn.Close()
		if source.failed() {
			return nil, err
		}
		return nil, lost(err)
	}
	resp.Header.Set(control.BoardHeader, to.board().Name)
	resp.Body = answerBody{resp.Body, lost}
	return resp, nil
}

type uploadConn struct{ net.Conn }

func (c uploadConn) Write(p []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(stallTime)) // on a closed connection the write fails too
	return c.Conn.Write(p)
}

// sourceBody tells a file that cannot be read from a connection that is lost.
type sourceBody struct {
	io.ReadCloser
	broken atomic.Bool
}

func (b *sourceBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.broken.Store(err != nil && err != io.EOF)
	return n, err
}

func (b *sourceBody) failed() bool { return b != nil && b.broken.Load() }

type answerBody struct {
	io.ReadCloser
	lost func(error) error
}

func (b answerBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = b.lost(err)
	}
	return n, err
}

// cause leaves the addresses out of a connection's error.
func cause(err error) error {
	if number, ok := errors.AsType[syscall.Errno](err); ok {
		return number
	}
	// A Transport that reads the end of a connection closes it, and an upload then reports that.
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, net.ErrClosed) {
		return errors.New("the board closed the connection")
	}
	return err
}
