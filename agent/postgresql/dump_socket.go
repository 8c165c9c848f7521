package postgresql

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/wake"
	"muster/agent/postgresql/decision"
	"muster/internal/linux"
)

const (
	// failedTrailer has the error of a dump that has already begun.
	failedTrailer = "Muster-Failed"
	replicaHeader = "Muster-Replica"
)

func handleDumps(mux *http.ServeMux, s *shared, log zerolog.Logger) {
	route := func(pattern string, do func(http.ResponseWriter, *http.Request) error) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := do(w, r); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
			}
		})
	}
	route("GET "+dumpPath, func(w http.ResponseWriter, r *http.Request) error {
		local, primary := s.targets()
		// Only the primary is sure to have the last commit. But a fleet without one needs its backup most.
		d, err := prepareDump(r.Context(), primary, s.origin())
		if err != nil && local != primary {
			d, err = prepareDump(r.Context(), local, s.origin())
		}
		if err == nil {
			sendDump(r.Context(), w, d)
		}
		return err
	})
	route("GET "+dailyDumpPath, func(w http.ResponseWriter, r *http.Request) error {
		if !s.current().Daily.TooLarge {
			http.ServeFile(w, r, dumpFolder(dumpsDir).path(newestDump))
			return nil
		}
		local, _ := s.targets()
		d, err := prepareDump(r.Context(), local, s.origin())
		if err == nil {
			sendDump(r.Context(), w, d)
		}
		return err
	})
	route("GET "+loadPath, func(w http.ResponseWriter, r *http.Request) error {
		_, primary := s.targets()
		contents, err := readContents(r.Context(), primary)
		if err != nil {
			return err
		}
		return json.NewEncoder(w).Encode(contents)
	})
	route("PUT "+loadPath, func(_ http.ResponseWriter, r *http.Request) error {
		_, primary := s.targets()
		defer s.wake.Send()
		ctx, end := context.WithCancelCause(r.Context())
		defer end(nil)
		go func() { // a primary without power does not close its connections
			for wake.Sleep(ctx, time.Second) {
				if _, now := s.targets(); now.settings != "" && now.settings != primary.settings {
					end(errors.New("another board has become PostgreSQL's primary"))
				}
			}
		}()
		err := load(ctx, primary, r.Body)
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		log.Info().AnErr("error", err).Msg("the load of a dump has ended")
		return err
	})
}

func sendDump(ctx context.Context, w http.ResponseWriter, d dump) {
	w.Header().Set("Trailer", failedTrailer)
	if d.replica {
		w.Header().Set(replicaHeader, "true")
	}
	w.WriteHeader(http.StatusOK)
	pieces := bufio.NewWriterSize(w, 64<<10)
	_, err := d.write(ctx, pieces)
	if err := errors.Join(err, pieces.Flush()); err != nil {
		w.Header().Set(failedTrailer, err.Error())
	}
}

// Dump is one that the service is sending. Reading it ends with io.EOF only if it is whole.
type Dump struct {
	response *http.Response
	// Replica is true if the primary did not answer, so that the dump comes from this board's replica.
	Replica bool
}

func (d Dump) Read(p []byte) (int, error) {
	n, err := d.response.Body.Read(p)
	if why := d.response.Trailer.Get(failedTrailer); err == io.EOF && why != "" {
		return n, errors.New(why)
	}
	if err != nil && err != io.EOF {
		return n, fmt.Errorf("the service muster-postgresql has stopped sending: %w", err)
	}
	return n, err
}

// Close ends the dump.
func (d Dump) Close() error { return d.response.Body.Close() }

// Dump begins a fresh dump.
func (c Client) Dump(ctx context.Context) (Dump, error) { return c.dump(ctx, dumpPath) }

// DailyDump opens the dump that [State.Daily] describes.
func (c Client) DailyDump(ctx context.Context) (io.ReadCloser, error) {
	return c.dump(ctx, dailyDumpPath)
}

func (c Client) dump(ctx context.Context, path string) (Dump, error) {
	response, err := c.send(ctx, http.MethodGet, path, nil)
	if err != nil {
		return Dump{}, err
	}
	return Dump{response, response.Header.Get(replicaHeader) != ""}, nil
}

// leastPart is the size of a part on a disk that has nothing to spare, and so needs a dump most.
const leastPart = 16 << 20

// SpoolPart writes as much of a dump as the disk can spare to a file without a name. last is true if that was all.
func SpoolPart(dump io.Reader, dir string) (file *os.File, last bool, err error) {
	disk, err := diskOf(dir)
	if err != nil {
		return nil, false, err
	}
	if file, err = os.CreateTemp(dir, ".dump-"); err != nil {
		return nil, false, err
	}
	size := max(disk.Spare(), leastPart)
	pieces := inPieces(file, func() error { return linux.SyncData(file) }, size)
	if err = os.Remove(file.Name()); err == nil {
		_, err = io.CopyN(pieces, dump, size)
	}
	if last = err == io.EOF; last || err == nil {
		err = pieces.Flush()
	}
	if err != nil {
		file.Close()
		return nil, false, err
	}
	return file, last, nil
}

// Contents says what the primary has.
func (c Client) Contents(ctx context.Context) (contents decision.Contents, err error) {
	response, err := c.send(ctx, http.MethodGet, loadPath, nil)
	if err != nil {
		return contents, err
	}
	defer response.Body.Close()
	return contents, json.NewDecoder(http.MaxBytesReader(nil, response.Body, 1<<20)).Decode(&contents)
}

// Load loads a dump into the primary, unless [decision.Contents.Refusal] objects.
func (c Client) Load(ctx context.Context, dump io.Reader) error {
	response, err := c.send(ctx, http.MethodPut, loadPath, io.NopCloser(dump))
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// failure returns the error in a response.
func failure(response *http.Response) error {
	defer response.Body.Close()
	why, _ := io.ReadAll(io.LimitReader(response.Body, 4<<10)) // what has arrived is all there is to say
	return errors.New(strings.TrimSpace(string(why)))
}
