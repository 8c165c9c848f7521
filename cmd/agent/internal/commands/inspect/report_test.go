package inspect

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

func TestReportLeavesFilesAlone(t *testing.T) {
	dir := t.TempDir()
	kept, link, fresh := filepath.Join(dir, "kept"), filepath.Join(dir, "link"), filepath.Join(dir, "fresh")
	if err := os.WriteFile(kept, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(fresh, link); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]int{kept: exit.Failed, link: exit.Failed, dir: exit.Failed, fresh: exit.NoAgent,
		filepath.Join(dir, "no", "such"): exit.Failed, "": exit.BadUsage, "-": exit.NoAgent} {
		if code, out, errs := newTestApp(t).Do(t, "report", path); code != want || out != "" {
			t.Errorf("%q: exit %d, want %d: %s%s", path, code, want, out, errs)
		}
	}
	text, _ := os.ReadFile(kept)
	if _, err := os.Stat(fresh); string(text) != "mine" || err == nil {
		t.Errorf("kept holds %q, and fresh: %v", text, err)
	}
}

func TestReportKeepsWhatASilentBoardToldDoctor(t *testing.T) {
	a := newTestApp(t)
	reports := control.Reports{Boards: []control.Report{{Board: "2",
		Events: []control.Event{{Text: "copy to smb://me:MARKED@nas failed"}}}}}
	board := control.BoardSeen{ID: "2", Name: "../second", Alive: true}
	part := groupOf(a).fetchPart(t.Context(), board, reports)
	if !strings.HasPrefix(part.gap, "did not respond") {
		t.Error(part.gap)
	}
	var packed, events bytes.Buffer
	archive := newReportArchive(&packed, time.Now())
	archive.board(board, part.Dossier)
	if err := archive.close(); err != nil {
		t.Fatal(err)
	}
	zip, err := gzip.NewReader(&packed)
	if err != nil {
		t.Fatal(err)
	}
	r := tar.NewReader(zip)
	if h, err := r.Next(); err != nil || h.Name != "muster-report/boards/___second-2/events.json" {
		t.Fatalf("%+v, %v", h, err)
	}
	if _, err := events.ReadFrom(r); err != nil || !strings.Contains(events.String(), "smb://(omitted)@nas failed") {
		t.Errorf("%s, %v", &events, err)
	}
}

func TestReportDoesNotCountBoardsThatLeft(t *testing.T) {
	a, s := newTestApp(t), agenttest.Healthy()
	s.Boards = []control.BoardSeen{{ID: "1", Name: "gone"}, {ID: "2", Name: "off", Left: true},
		{ID: "3", Name: "idle", Left: true, Alive: true}}
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}})
	code, _, errs := a.Do(t, "report", "-")
	if want := "complete for 0 of 1 board\n  gone: is offline\n  off: has left the fleet, and is not counted\n" +
		"  idle: has left the fleet, and is not counted\n"; code != exit.Done || errs != want {
		t.Errorf("exit %d: %s", code, errs)
	}
}

func TestReportNamesNoApplication(t *testing.T) {
	a, s := newTestApp(t), agenttest.Healthy()
	for pad := range 80 { // the text files break their lines at every place
		s.Board.Warnings = append(s.Board.Warnings,
			strings.Repeat("x", pad)+" "+problem.RepeatOperation.Remedy("cert revoke MARKED-app").String())
	}
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{s}, BoardReports: control.Reports{
		Boards: []control.Report{{Name: "pi", Clock: agenttest.Now}},
		Certificates: []control.Certificate{{Name: "MARKED-ends", Until: new(agenttest.Now.Add(time.Hour))},
			{Name: "MARKED-former", Former: true}}}})
	_, packed, errs := a.Do(t, "report", "-")
	zip, err := gzip.NewReader(strings.NewReader(packed))
	if err != nil {
		t.Fatal(err, errs)
	}
	all, err := io.ReadAll(zip)
	for _, kept := range []string{"cert revoke", "not renewed automatically", "old secret"} {
		if err != nil || !bytes.Contains(all, []byte(kept)) {
			t.Errorf("%q is missing: %v", kept, err)
		}
	}
	if n := bytes.Count(all, []byte("MARKED")); n > 0 {
		t.Errorf("the report names an application %d times", n)
	}
}
