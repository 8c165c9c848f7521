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

// Transferrer is an Agent that takes part in transfers.
type Transferrer interface {
	Transfers() *Transfers
}

const transfersPath = "/v1/transfers"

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

func handleTransfers(mux *http.ServeMux, all *Transfers) {
	accept(mux, transfersPath, maxRequest, func(_ context.Context, t Transfer) (uploadProgress, error) {
		return uploadProgress{}, all.expect(t)
	})
	handle := func(method, suffix string, serve func(http.ResponseWriter, *http.Request, *heldFile)) {
		mux.HandleFunc(method+" "+transfersPath+"/{name}"+suffix, func(w http.ResponseWriter, r *http.Request) {
			file, err := all.use(r.PathValue("name"))
			if err != nil {
				reply(w, nil, err)
				return
			}
			defer all.done(file)
			serve(w, r, file)
		})
	}
	handle(http.MethodGet, "", func(w http.ResponseWriter, _ *http.Request, file *heldFile) {
		reply(w, file.progress(), nil)
	})
	handle(http.MethodPut, "/file", func(w http.ResponseWriter, r *http.Request, file *heldFile) {
		offset, err := strconv.ParseInt(r.URL.Query().Get("offset"), 10, 64)
		if err == nil {
			_, err = io.Copy(io.NewOffsetWriter(file, offset), r.Body)
		}
		// A client that is still sending may see a broken pipe instead of this error, and then gets it with its next
		// request.
		reply(w, file.progress(), err)
	})
	handle(http.MethodGet, "/file", func(w http.ResponseWriter, r *http.Request, file *heldFile) {
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(file, 0, file.Size))
	})
	mux.HandleFunc("DELETE "+transfersPath+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		all.Release(r.PathValue("name"))
		reply(w, struct{}{}, nil)
	})
}
