package exit

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"muster/cmd/agent/internal/remote"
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
		if strings.TrimSuffix(r.Cause(), "-macos") != want || Of(err).Hint != r {
			t.Errorf("%v: cause %q and hint %q, want cause %q and hint %q", err, r.Cause(), Of(err).Hint, want, r)
		}
	}
}

// A line about another board must not send the owner to the board that has answered.
func TestALineLeadsToItsOwnBoard(t *testing.T) {
	reader := wording.Reader{Profile: "lab.yaml", Speaker: "pi-1",
		Boards: []wording.Board{{ID: "1", Name: "pi-1", Address: "10.0.0.1"}, {ID: "2", Name: "pi-2", Address: "10.0.0.2"}}}
	const trouble = ": this board is stuck; run `systemctl status muster` to see why"
	for subject, want := range map[string]string{
		"pi-2":       "pi-2 is stuck; run `ssh 10.0.0.2 sudo systemctl status muster` to see why (needs a login on pi-2)",
		"pi-1, pi-2": "run `ssh BOARD sudo systemctl status muster`",
		"etcd.quota": "pi-1 is stuck; run `ssh 10.0.0.1 sudo",
	} {
		var out strings.Builder
		(&Failure{Lines: []string{subject + trouble}}).Print(&out, reader)
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %swant %s", out.String(), want)
		}
	}
}
