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

// Export says that a snapshot has left the boards. The zero value says that no more exports are to be expected.
type Export struct {
	Cluster   string        `json:"cluster"`
	Revision  int64         `json:"revision"`
	WarnAfter time.Duration `json:"warn_after"` // the fleet warns if no further export follows within it; 0: never
}

// NoMoreExports as WarnAfter says that the owner has declined a deadline, so that the next export counts as a first one.
// Versions up to 0.4.0 treat it like 0, and pass it on unchanged when they hear it from another board.
const NoMoreExports time.Duration = -1

// Exporter is an Agent that supports exports of snapshots.
type Exporter interface {
	ReadSnapshot(ctx context.Context, name string, to io.Writer) error
	NoteExport(context.Context, Export) error
}

const (
	exportPath = "/v1/export"
	// failedTrailer carries the error that has cut a snapshot short.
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
	receive(mux, exportPath, maxOrder, func(ctx context.Context, w http.ResponseWriter, done Export) {
		reply(w, struct{}{}, e.NoteExport(ctx, done))
	})
}

// ReadSnapshot writes a snapshot of this board as etcd's own file.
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

// NoteExport tells the fleet of an export.
func (c *Client) NoteExport(ctx context.Context, e Export) error {
	_, err := submit[struct{}](ctx, c, exportPath, e)
	return err
}
