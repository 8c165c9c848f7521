package exit

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
	"muster/internal/wording"
)

// Doctor's finding and a command's hint come from the same entry.
func TestRemoteFailuresHaveCauses(t *testing.T) {
	for err, want := range map[error]string{
		fmt.Errorf("pi-1: %w", remote.ErrSecret): "remote/secret",
		&remote.NotFoundError{}:                  "remote/not-found",
		errors.New("another error"):              "",
	} {
		r := RemoteRemedy(err)
		if strings.TrimSuffix(r.Cause, "-macos") != want || !reflect.DeepEqual(Of(err).Hint, r) {
			t.Errorf("%v: cause %q and hint %q, want cause %q and hint %q", err, r.Cause, Of(err).Hint, want, r)
		}
	}
}

func TestAProblemLeadsToItsOwnBoard(t *testing.T) {
	laptop := wording.Reader{Profile: "lab.yaml", Speaker: "pi-1",
		Boards: []wording.Board{{ID: "1", Name: "pi-1", Address: "10.0.0.1"}, {ID: "2", Name: "pi-2", Address: "10.0.0.2"}}}
	stuck := problem.Of(problem.RootSilent.Err("it is stuck"))
	for want, p := range map[string]problem.Problem{
		"pi-2: it is stuck; run `ssh -t 10.0.0.2 sudo systemctl status":    stuck.ReportedBy("pi-2"),
		"pi-1, pi-2: it is stuck; run `ssh -t BOARD sudo systemctl status": stuck.ReportedBy("pi-1", "pi-2"),
		"it is stuck; run `ssh -t 10.0.0.1 sudo systemctl status":          stuck,
		"pi-2: this board is full; free up space on the board's disk":      problem.PackageNotStored.Refuses("this board is full").ReportedBy("pi-2"),
	} {
		var b strings.Builder
		if (&Failure{Problems: []problem.Problem{p}}).Print(&b, laptop); !strings.HasPrefix(b.String(), want) {
			t.Errorf("got %s\nwant %s", &b, want)
		}
	}
}
