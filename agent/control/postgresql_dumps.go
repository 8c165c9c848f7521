package control

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// DumpProgress says how far a fresh dump has got. The board offers it as one file, or in several parts if its disk
// cannot spare the room for all of it.
type DumpProgress struct {
	Size int64 `json:"size"` // of what has been dumped so far, after compression
	// Replica is true if the primary did not answer, so that the dump comes from the board's own replica.
	Replica bool `json:"replica"`
	// Part is nil until the part that was asked for is ready. The board begins the next one once it has been fetched.
	Part *Transfer `json:"part"`
	Last bool      `json:"last"`
}

// Loading names the dump that a command loads.
type Loading struct {
	SHA256  string   `json:"sha256"`  // of the file
	Version int      `json:"version"` // PostgreSQL's major version; 0 if it is unknown
	Gone    []string `json:"gone"`    // the offline boards that the owner has declared lost
	// Upload is the ID of the uploaded file, in the request that starts the load.
	Upload string `json:"upload"`
	// Follows is true once the command knows that its load has begun.
	Follows bool `json:"follows"`
	// Timeout limits the wait for a primary.
	Timeout time.Duration `json:"timeout"`
}

// LoadState says what a load would do, or how far it has got.
type LoadState struct {
	// Absent is true if the board has no PostgreSQL, and is not going to set it up.
	Absent bool `json:"absent"`
	// Waiting says what has to end before the board knows more.
	Waiting string `json:"waiting"`
	// Creates is true if no board has a database yet.
	Creates bool `json:"creates"`
	// Database is the system identifier that etcd's keys name, or "".
	Database string `json:"database"`
	// Unfinished is true if an earlier load has stopped halfway. Databases are those that the load replaces.
	Unfinished bool     `json:"unfinished"`
	Databases  []string `json:"databases"`

	// Started is true while this board loads that dump, and for a while afterwards unless a command has seen the
	// result. The fields above are then not set, except for Waiting.
	Started bool   `json:"started"`
	Percent int    `json:"percent"`
	Done    bool   `json:"done"`
	Failure string `json:"failure"`
}

// Dumper is an Agent that dumps and loads PostgreSQL. Both can take longer than a connection lasts, so they run in the
// background, and every request is safe to repeat.
type Dumper interface {
	// StartDump takes an ID that the client has chosen.
	StartDump(ctx context.Context, id string) error
	// DumpProgress takes the number of a part, from 0. It waits briefly for that part.
	DumpProgress(ctx context.Context, id string, part int) (DumpProgress, error)
	EndDump(id string)
	// Load only checks, unless the request names an upload.
	Load(context.Context, Loading) (LoadState, error)
	// ForgetLoad says that a command has seen the result of the load of the dump with that checksum.
	ForgetLoad(checksum string)
	NoteDumpExport(context.Context, DumpExport) error
}

// DumpExport records that a dump has been copied to a place outside the boards.
type DumpExport struct {
	// Made is false if the request only changes the deadline.
	Made      bool          `json:"made"`
	WarnAfter time.Duration `json:"warn_after"` // as in [Export]
}

const (
	dumpsPath      = "/v1/postgresql/dumps"
	dumpExportPath = "/v1/postgresql/export"
	loadPath       = "/v1/postgresql/load"
)

func handleDumps(mux *http.ServeMux, d Dumper) {
	mux.HandleFunc("PUT "+dumpsPath+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		reply(w, struct{}{}, d.StartDump(r.Context(), r.PathValue("name")))
	})
	mux.HandleFunc("GET "+dumpsPath+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		part, _ := strconv.Atoi(r.URL.Query().Get("part")) // the default is the first
		progress, err := d.DumpProgress(r.Context(), r.PathValue("name"), part)
		reply(w, progress, err)
	})
	mux.HandleFunc("DELETE "+dumpsPath+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		d.EndDump(r.PathValue("name"))
		reply(w, struct{}{}, nil)
	})
	receive(mux, dumpExportPath, maxRequest, func(ctx context.Context, w http.ResponseWriter, e DumpExport) {
		reply(w, struct{}{}, d.NoteDumpExport(ctx, e))
	})
	accept(mux, loadPath, maxRequest, d.Load)
	mux.HandleFunc("GET "+loadPath+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		version, _ := strconv.Atoi(r.URL.Query().Get("version")) // the default is unknown
		state, err := d.Load(r.Context(), Loading{SHA256: r.PathValue("name"), Version: version, Gone: r.URL.Query()["gone"],
			Follows: r.URL.Query().Get("follows") == "true"})
		reply(w, state, err)
	})
	mux.HandleFunc("DELETE "+loadPath+"/{name}", func(w http.ResponseWriter, r *http.Request) {
		d.ForgetLoad(r.PathValue("name"))
		reply(w, struct{}{}, nil)
	})
}

// StartDump begins a fresh dump under a random ID of the caller's.
func (c *Client) StartDump(ctx context.Context, id string) error {
	_, err := call[struct{}](ctx, c, http.MethodPut, dumpsPath+"/"+id, nil)
	return err
}

// DumpProgress fails if the dump has failed.
func (c *Client) DumpProgress(ctx context.Context, id string, part int) (DumpProgress, error) {
	return call[DumpProgress](ctx, c, http.MethodGet, dumpsPath+"/"+id+"?part="+strconv.Itoa(part), nil)
}

// EndDump frees the board's end of a dump, even if ctx has ended. The board also does that by itself after a while.
func (c *Client) EndDump(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTime)
	defer cancel()
	_, err := call[struct{}](ctx, c, http.MethodDelete, dumpsPath+"/"+id, nil)
	return err
}

// NoteDumpExport tells the fleet that a dump has been exported.
func (c *Client) NoteDumpExport(ctx context.Context, e DumpExport) error {
	_, err := submit[struct{}](ctx, c, dumpExportPath, e)
	return err
}

// LoadState changes nothing. The error wraps ErrRefused if the load would be refused.
func (c *Client) LoadState(ctx context.Context, l Loading) (LoadState, error) {
	query := url.Values{"version": {strconv.Itoa(l.Version)}, "gone": l.Gone, "follows": {strconv.FormatBool(l.Follows)}}
	return call[LoadState](ctx, c, http.MethodGet, loadPath+"/"+l.SHA256+"?"+query.Encode(), nil)
}

// StartLoad begins the load of an uploaded dump.
func (c *Client) StartLoad(ctx context.Context, l Loading) (LoadState, error) {
	return submit[LoadState](ctx, c, loadPath, l)
}

// ForgetLoad lets the next command start anew, instead of reporting the result that this one has seen.
func (c *Client) ForgetLoad(ctx context.Context, l Loading) error {
	_, err := call[struct{}](ctx, c, http.MethodDelete, loadPath+"/"+l.SHA256, nil)
	return err
}
