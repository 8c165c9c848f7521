package agent

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/regular"
)

// setupReports is where root's scripts for an application keep one file for each problem, for as long as it lasts.
const setupReports = "/run/muster-setup"

const (
	detailRead  = 16 << 10 // bytes
	detailShown = 600      // characters
)

// setupProblems returns a warning for each known file in dir. The most urgent comes first, because a board shares only
// one with the others.
func setupProblems(dir string) (all []problem.Problem) {
	for _, report := range []struct {
		file string
		kind *problem.Kind
	}{
		{"stopped", problem.SetupStopped},
		{"failing", problem.SetupFailing},
		{"edited", problem.SetupEdited},
	} {
		path := filepath.Join(dir, report.file)
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil { // the folder is closed, so any of the files may be there
			return []problem.Problem{problem.SetupFailing.Found("cannot read the reports of the application's setup: " +
				err.Error())}
		}
		detail, err := readDetail(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue // the problem has just ended
		} else if err != nil {
			detail = "cannot read the details: " + err.Error()
		}
		if detail = displayable(detail); detail != "" {
			detail = ": " + detail
		}
		all = append(all, report.kind.Found(report.kind.Brief+detail))
	}
	return all
}

func readDetail(path string) (string, error) {
	f, err := regular.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, detailRead))
	return string(text), err
}

// displayable turns a script's text into one short, printable line. A long text loses its middle, because programs
// such as apt give the cause last.
func displayable(detail string) string {
	line := []rune(strings.Join(strings.Fields(detail), " "))
	if len(line) > detailShown {
		return quote.Text(string(line[:detailShown/2]) + "…" + string(line[len(line)-detailShown/2:]))
	}
	return quote.Text(string(line))
}
