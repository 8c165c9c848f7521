package inspect

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/bugreport"
	"muster/internal/settings"
)

// reportArchive writes the files of a bug report. It scrubs each, because only dossiers come scrubbed. The first error
// sticks, and close returns it.
type reportArchive struct {
	zip    *gzip.Writer
	tar    *tar.Writer
	at     time.Time
	failed error
}

func newReportArchive(to io.Writer, at time.Time) *reportArchive {
	zip := gzip.NewWriter(to)
	return &reportArchive{zip: zip, tar: tar.NewWriter(zip), at: at.Truncate(time.Second)}
}

// board adds the parts that a dossier has.
func (r *reportArchive) board(b control.BoardSeen, d control.Dossier) {
	// Another board chooses its own name, which must not become a path.
	dir := "boards/" + regexp.MustCompile(`[^A-Za-z0-9_-]`).ReplaceAllString(b.Name+"-"+b.ID, "_") + "/"
	for _, part := range []struct {
		name     string
		document json.RawMessage
	}{{"status.json", d.Status}, {"state.json", d.State}, {"events.json", d.Events}} {
		if part.document != nil {
			r.json(dir+part.name, part.document)
		}
	}
	if d.Versions != nil {
		r.json(dir+"versions.json", d.Versions)
	}
	if d.Settings != nil {
		r.text(dir+"settings.txt", output.Printable(settings.Values(d.Settings).String()))
	}
	if d.GoroutineLeaks != "" {
		r.text(dir+"goroutineleak.txt", d.GoroutineLeaks)
	}
	r.log(dir+"log.jsonl", d.Log)
	r.log(dir+"previous.jsonl", d.PreviousLog)
}

func (r *reportArchive) log(name string, lines []json.RawMessage) {
	if lines == nil {
		return
	}
	var log bytes.Buffer
	for _, line := range lines {
		log.Write(append(bugreport.ScrubJSON(line), '\n'))
	}
	r.add(name, log.Bytes())
}

func (r *reportArchive) json(name string, document any) {
	text, err := json.MarshalIndent(document, "", "  ")
	r.failed = cmp.Or(r.failed, err)
	r.add(name, append(bugreport.ScrubJSON(text), '\n'))
}

func (r *reportArchive) text(name, text string) { r.add(name, []byte(bugreport.Scrub(text))) }

func (r *reportArchive) add(name string, content []byte) {
	if r.failed == nil {
		r.failed = r.tar.WriteHeader(&tar.Header{Name: "muster-report/" + name, Mode: 0o644, Size: int64(len(content)),
			ModTime: r.at})
	}
	if r.failed == nil {
		_, r.failed = r.tar.Write(content)
	}
}

func (r *reportArchive) close() error {
	for _, w := range []io.Closer{r.tar, r.zip} {
		if r.failed == nil {
			r.failed = w.Close()
		}
	}
	if r.failed != nil {
		return fmt.Errorf("cannot write the report: %w", r.failed)
	}
	return nil
}
