package control

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Export records that a snapshot has been copied to a place outside the boards. The zero value means that no more
// exports are expected.
type Export struct {
	Cluster  string `json:"cluster"`
	Revision int64  `json:"revision"`
	// WarnAfter is the time after which the fleet warns if there has been no further export. 0 means that it never
	// warns.
	WarnAfter time.Duration `json:"warn_after"`
}

// NoMoreExports is a value of WarnAfter. It means that the operator has turned the deadline off, so that the next
// export counts as a first one.
const NoMoreExports time.Duration = -1

// Exporter is an Agent that can export snapshots.
type Exporter interface {
	ReadSnapshot(ctx context.Context, name string, to io.Writer) error
	NoteExport(context.Context, Export) error
}

const (
	exportPath = "/v1/export"
	// failedTrailer is the HTTP trailer that carries the error if a snapshot could not be sent completely.
	failedTrailer = "Muster-Failed"
)

func handleExport(mux *http.ServeMux, e Exporter) {
	mux.HandleFunc("GET "+snapshotsPath+"/{name}/file", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Trailer", failedTrailer)
		w.WriteHeader(http.StatusOK)
		if err := e.ReadSnapshot(r.Context(), r.PathValue("name"), w); err != nil {
			w.Header().Set(failedTrailer, err.Error())
		}
	})
	receive(mux, exportPath, maxRequest, func(ctx context.Context, w http.ResponseWriter, done Export) {
		reply(w, struct{}{}, e.NoteExport(ctx, done))
	})
}

// ReadSnapshot downloads one of this board's snapshots, in etcd's own file format.
func (c *Client) ReadSnapshot(ctx context.Context, name string, to io.Writer) error {
	resp, err := c.withoutTimeout().do(ctx, http.MethodGet, snapshotsPath+"/"+url.PathEscape(name)+"/file", nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fromBoard(resp, fmt.Errorf("cannot get snapshot %s from the agent: %s", name, resp.Status))
	}
	if _, err := io.Copy(to, resp.Body); err != nil {
		return fmt.Errorf("cannot copy snapshot %s: %w", name, err)
	}
	if why := strings.TrimSpace(resp.Trailer.Get(failedTrailer)); why != "" {
		return fromBoard(resp, fmt.Errorf("the agent could not send the snapshot: %s", why))
	}
	return nil
}

// NoteExport tells the fleet that a snapshot has been exported.
func (c *Client) NoteExport(ctx context.Context, e Export) error {
	_, err := submit[struct{}](ctx, c, exportPath, e)
	return err
}
