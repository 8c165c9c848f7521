package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/integration/boards"
)

// SlowLogin replaces etcdctl's 2 s for connecting, which include the login. etcd hashes passwords slowly on purpose.
const SlowLogin = "--dial-timeout=30s"

// Insist runs a command until it succeeds: etcd refuses changes of members for some seconds after each one.
func (f *Fleet) Insist(on *boards.Board, command string) {
	f.T.Helper()
	f.Eventually(command, func(ctx context.Context) error {
		if out, stderr, code := on.Exec(ctx, "sh", "-c", `eval "$(agent env)" && `+command); code != 0 {
			return fmt.Errorf("exit %d: %s%s", code, out, stderr)
		}
		return nil
	})
}

// AwaitOutput runs a verb until it prints all the given texts, whatever its exit code and its line breaks.
func (f *Fleet) AwaitOutput(b *boards.Board, verb string, want ...string) {
	f.T.Helper()
	f.Eventually(b.Hostname+": agent "+verb, func(ctx context.Context) error {
		out, errs, _ := b.Exec(ctx, "agent", strings.Fields(verb)...)
		for _, text := range want {
			if !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
				return fmt.Errorf("no %q in:\n%s%s", text, out, errs)
			}
		}
		return nil
	})
}

// AwaitAnswer runs the agent on a board until it ends with that exit code and says all of these words.
func (f *Fleet) AwaitAnswer(b *boards.Board, command string, exit int, words ...string) (said string) {
	f.T.Helper()
	f.Eventually("agent "+command, func(ctx context.Context) error {
		out, stderr, code := b.Run(ctx, strings.Fields(command)...)
		said = Unwrapped(out + stderr)
		if code != exit || slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(said, word) }) {
			return fmt.Errorf("exit %d, want %d and %q:\n%s%s", code, exit, words, out, stderr)
		}
		return nil
	})
	return said
}

// MustRefuse wants a command to end with this exit code and a line that says why.
func (f *Fleet) MustRefuse(b *boards.Board, want int, name string, args ...string) {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), Patience)
	defer cancel()
	_, stderr, code := b.Exec(ctx, name, args...)
	if code != want || !strings.HasPrefix(stderr, name+": ") {
		f.T.Errorf("board %d: %s %s: exit %d, %q; want %d and why", b.Index, name, strings.Join(args, " "), code,
			stderr, want)
	}
}

// ChangeSecret runs a command that changes the secret, and waits until the command has seen it carried out.
func (f *Fleet) ChangeSecret(b *boards.Board, args ...string) {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), 3*time.Minute)
	defer cancel()
	if stdout, stderr, code := b.Run(ctx, args...); code != 0 {
		f.T.Fatalf("board %d: agent %s: exit %d: %s%s", b.Index, strings.Join(args, " "), code, stdout, stderr)
	}
}

// MayRecover waits until a board would accept a request to recover, and returns what it says. Right after the quorum is
// lost it does not: a quorum has answered a moment ago.
func (f *Fleet) MayRecover(b *boards.Board, args ...string) (said string) {
	f.T.Helper()
	f.Eventually("the request would be accepted", func(ctx context.Context) error {
		out, why, code := b.Exec(ctx, "agent", append([]string{"recover", "--check"}, args...)...)
		if said = out; code != 0 {
			return errors.New(why)
		}
		return nil
	})
	return said
}

// Forgets is a probe that has a board forget another one.
func Forgets(via *boards.Board, name string) func(context.Context) error {
	return func(ctx context.Context) error {
		if _, stderr, code := via.Run(ctx, "forget", name); code != 0 {
			return fmt.Errorf("exit %d: %s", code, stderr)
		}
		return nil
	}
}

// SnapshotsOf returns the versions of etcd that wrote the snapshots on a board, the newest first.
func (f *Fleet) SnapshotsOf(b *boards.Board) (versions []string) {
	f.T.Helper()
	var list struct{ Here []struct{ Etcd string } }
	if err := json.Unmarshal([]byte(f.Must(b, "agent", "snapshot", "list", "-o", "json")), &list); err != nil {
		f.T.Fatal(err)
	}
	for _, s := range list.Here {
		versions = append(versions, s.Etcd)
	}
	return versions
}

// BoardNameOf is the name that a board reports in its status.
func (f *Fleet) BoardNameOf(b *boards.Board) string {
	return f.Await("it answers", []*boards.Board{b})[0].Board.Name
}
