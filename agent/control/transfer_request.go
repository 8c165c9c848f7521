package control

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"muster/internal/problem"
)

// smallUpload is the size up to which a file is simply sent again after a gap. It then needs no room on the board, which
// matters for a signed reboot.
const smallUpload = 128 << 10

// uploadKey is the query parameter with which a request names an upload that takes the place of its body.
const uploadKey = "upload"

// sendFile makes a request whose body is a file. If that is an io.SectionReader for another machine, it is uploaded
// first, and the request is repeated across gaps in the connection. send adds the query to its path.
func (c *Client) sendFile(ctx context.Context, file io.Reader,
	send func(ctx context.Context, query url.Values, body io.Reader) error) error {
	whole, ok := file.(*io.SectionReader)
	if !ok || c.socket != "" {
		return send(ctx, nil, file)
	}
	directly := func(ctx context.Context) error {
		return send(ctx, nil, io.NewSectionReader(whole, 0, whole.Size()))
	}
	if whole.Size() <= smallUpload {
		return c.AcrossGaps(ctx, directly)
	}
	id, err := c.Upload(ctx, whole, whole.Size())
	if problem.Refused(err).Remedy.Cause == problem.RemoteNoChanges.Code {
		return directly(ctx) // boards up to 0.6.0 have no transfers, and must still get their upgrade
	}
	if err != nil {
		return err
	}
	defer c.Send(ctx, ReleaseTransfer, id)
	return c.AcrossGaps(ctx, func(ctx context.Context) error { return send(ctx, url.Values{uploadKey: {id}}, nil) })
}

// receiveFile registers a route for [Client.sendFile]. The handler reads the file from the request's body, and may close
// that to free the disk.
func (s *Server) receiveFile(at route, handle http.HandlerFunc) {
	s.handle(at, func(w http.ResponseWriter, r *http.Request) {
		id, all := r.URL.Query().Get(uploadKey), s.transfers
		if id == "" || all == nil {
			handle(w, r)
			return
		}
		file, err := all.Open(id)
		if err != nil {
			fail(w, err)
			return
		}
		defer file.Close()
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		all.supersede(id, cancel)
		r = r.WithContext(ctx)
		r.Body = file
		handle(w, r)
	})
}

// supersede ends the previous request for an upload, and records how to end this one. A client repeats a request only
// when it has lost the connection, which the board may not notice for hours behind an ssh host.
func (t *Transfers) supersede(id string, cancel func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	file := t.files[id]
	if file == nil {
		return
	}
	if file.cancelRequest != nil {
		file.cancelRequest()
	}
	file.cancelRequest = cancel
}
