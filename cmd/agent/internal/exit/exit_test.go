package exit

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"muster/cmd/agent/internal/remote"
)

// Doctor's finding and a command's hint come from the same entry.
func TestRemoteFailuresHaveCauses(t *testing.T) {
	for err, want := range map[error]string{
		fmt.Errorf("pi-1: %w", remote.ErrSecret): "remote/secret",
		fmt.Errorf("pi-1: %w", remote.ErrOlder):  "remote/older-version",
		&remote.NotFoundError{}:                  "remote/not-found",
		errors.New("another error"):              "",
	} {
		r := RemoteRemedy(err)
		if strings.TrimSuffix(r.Cause(), "-macos") != want || Of(err).Hint != r {
			t.Errorf("%v: cause %q and hint %q, want cause %q and hint %q", err, r.Cause(), Of(err).Hint, want, r)
		}
	}
}
