package control

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"strconv"
	"time"
)

// Transfer identifies a file that travels between a board and a client. Its size and checksum are known before the
// first byte is sent, so the receiver can continue after any gap in the connection, and verify the result.
type Transfer struct {
	ID     string `json:"id"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"` // in hexadecimal
}

// uploadProgress is the response to every request about an upload.
type uploadProgress struct {
	Received int64 `json:"received"`
}

// describeTransfer reads a file to its end.
func describeTransfer(id string, file io.Reader) (Transfer, error) {
	sum := sha256.New()
	size, err := io.Copy(sum, file)
	return Transfer{ID: id, Size: size, SHA256: hex.EncodeToString(sum.Sum(nil))}, err
}

// HandleTransfers serves [Client.Fetch] and [Client.Upload] with the board's files.
func (s *Server) HandleTransfers(all *Transfers) {
	s.transfers = all
	s.Handle(beginUpload, func(_ context.Context, t Transfer) (uploadProgress, error) {
		return uploadProgress{}, all.expect(t)
	})
	withFile := func(r route, serve func(http.ResponseWriter, *http.Request, *heldFile)) {
		s.handle(r, func(w http.ResponseWriter, r *http.Request) {
			file, err := all.use(r.PathValue("name"))
			if err != nil {
				fail(w, err)
				return
			}
			defer all.done(file)
			serve(w, r, file)
		})
	}
	withFile(getUpload.route, func(w http.ResponseWriter, _ *http.Request, file *heldFile) {
		reply(w, file.progress(), nil)
	})
	withFile(uploadFile, func(w http.ResponseWriter, r *http.Request, file *heldFile) {
		offset, err := strconv.ParseInt(r.URL.Query().Get("offset"), 10, 64)
		if err == nil {
			_, err = io.Copy(io.NewOffsetWriter(file, offset), r.Body)
		}
		// A client that is still sending may see a broken pipe instead of this error, and then gets it with its next
		// request.
		reply(w, file.progress(), err)
	})
	withFile(downloadFile, func(w http.ResponseWriter, r *http.Request, file *heldFile) {
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(file, 0, file.Size))
	})
	s.Accept(ReleaseTransfer, func(_ context.Context, id string) error {
		all.Release(id)
		return nil
	})
}
