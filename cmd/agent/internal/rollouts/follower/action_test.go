package follower

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"muster/cmd/agent/internal/exit"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
	"muster/internal/wholefile"
)

// TestActor_RunsEachActionOnce puts requests into the inbox as a faulty agent might.
func TestActor_RunsEachActionOnce(t *testing.T) {
	b := newBoard(t)
	b.must(os.Mkdir(filepath.Dir(signed.ActionRecordPath(b.RunDir)), 0o755))
	var ran []signed.Verb
	actor := Actor{ConfigDir: b.ConfigDir, RunDir: b.RunDir, Boot: "1",
		Do: func(_ context.Context, a signed.Action, progress func(string)) error {
			ran = append(ran, a.Verb)
			progress("Waiting")
			if a.Verb == signed.Leave {
				return exit.New(exit.Timeout, io.EOF, "try again")
			}
			if a.Verb == signed.Hostname {
				return fmt.Errorf("cannot set the host name: %w", syscall.ENOSPC)
			}
			return nil
		}}
	rename := signed.Action{Verb: signed.Hostname, Name: "shelf", Cluster: "lab",
		Target: signed.Target{Board: "a", Nonce: "n", Boot: "1"}}
	action := func(verb signed.Verb, boot string) signed.Action {
		return signed.Action{Verb: verb, Cluster: "lab", Target: signed.Target{Board: "a", Nonce: "n", Boot: boot}}
	}
	reboot := b.SignAction(action(signed.Reboot, "1"))
	for _, c := range []struct {
		name     string
		request  signed.Envelope
		code     int
		progress string
	}{
		{"a reboot", reboot, exit.Done, "Waiting"},
		{"the agent repeats it", reboot, exit.Done, "Waiting"},
		{"a command that fails", b.SignAction(action(signed.Leave, "1")), exit.Timeout, "Waiting"},
		{"a full disk", b.SignAction(rename), exit.Refused, "Waiting"},
		{"the reboot again", reboot, exit.Refused, ""},
		{"another boot or board", b.SignAction(action(signed.Reboot, "2")), exit.Refused, ""},
		{"another key", signedtest.NewOwner(t).SignAction(action(signed.Reboot, "1")), exit.Refused, ""},
		{"a reboot of all boards", b.Sign(signedtest.Reboot(9)), exit.Refused, ""},
		{"not for root", b.SignAction(action(signed.Yield, "1")), exit.Refused, ""},
	} {
		b.must(wholefile.WriteSealed(wholefile.Private(), filepath.Join(b.RunDir, signed.ActionInboxName), c.request))
		err := actor.Run(t.Context())
		var r signed.ActionRecord
		b.must(wholefile.ReadSealed(signed.ActionRecordPath(b.RunDir), &r))
		if got := r.Last; got.ID != c.request.ID() || !got.Ended || got.Code != c.code || got.Progress != c.progress {
			t.Errorf("%s: %+v, %v", c.name, got, err)
		}
	}
	if !slices.Equal(ran, []signed.Verb{signed.Reboot, signed.Leave, signed.Hostname}) {
		t.Errorf("root ran %v", ran)
	}
}

func TestActor_AWithdrawalInterruptsOnlyItsOwnReboot(t *testing.T) {
	b := newBoard(t)
	b.must(os.Mkdir(filepath.Dir(signed.ActionRecordPath(b.RunDir)), 0o755))
	put := func(name, nonce string) {
		b.must(wholefile.WriteSealed(wholefile.Private(), filepath.Join(b.RunDir, name), b.SignAction(signed.Action{
			Verb: signed.Reboot, Cluster: "lab", Target: signed.Target{Board: "a", Nonce: nonce, Boot: "1"}})))
	}
	put(signed.ActionWithdrawnName, "earlier")
	put(signed.ActionInboxName, "n")
	synctest.Test(t, func(t *testing.T) {
		waits := func(ctx context.Context) bool {
			select {
			case <-ctx.Done():
				return false
			case <-time.After(time.Second):
				return true
			}
		}
		b.must(Actor{ConfigDir: b.ConfigDir, RunDir: b.RunDir, Boot: "1",
			Do: func(ctx context.Context, _ signed.Action, _ func(string)) error {
				if !waits(ctx) {
					t.Error("the withdrawal of another request has interrupted the reboot")
				}
				if put(signed.ActionWithdrawnName, "n"); waits(ctx) {
					t.Error("the reboot still waits after its withdrawal")
				}
				return nil
			}}.Run(t.Context()))
	})
}
