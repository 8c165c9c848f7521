package control

import (
	"context"
	"fmt"
	"io"
	"net/http"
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

// failedTrailer is the HTTP trailer that carries the error if a snapshot could not be sent completely.
const failedTrailer = "Muster-Failed"

// HandleReadSnapshot serves [Client.ReadSnapshot].
func (s *Server) HandleReadSnapshot(read func(ctx context.Context, name string, to io.Writer) error) {
	s.handle(readSnapshot, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Trailer", failedTrailer)
		w.WriteHeader(http.StatusOK)
		if err := read(r.Context(), r.PathValue("name"), w); err != nil {
			w.Header().Set(failedTrailer, err.Error())
		}
	})
}

// ReadSnapshot downloads one of this board's snapshots, in etcd's own file format.
func (c *Client) ReadSnapshot(ctx context.Context, name string, to io.Writer) error {
	resp, err := c.request(ctx, readSnapshot, byName.write(name), nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if _, err := io.Copy(to, resp.Body); err != nil {
		return fmt.Errorf("cannot copy snapshot %s: %w", name, err)
	}
	if why := strings.TrimSpace(resp.Trailer.Get(failedTrailer)); why != "" {
		return fromBoard(resp, fmt.Errorf("the agent could not send the snapshot: %s", why))
	}
	return nil
}
