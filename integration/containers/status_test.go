package containers

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/atonce"
	"muster/integration/outside"
)

func view(ctx context.Context, b *Board) (outside.Status, error) {
	// The socket costs far less than the command, which also explains an agent that does not answer.
	if init := b.init(); init != 0 {
		quick, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		if s, err := outside.Ask(quick, fmt.Sprintf("/proc/%d/root/run/muster/agent.sock", init)); err == nil {
			return s, nil
		}
	}
	stdout, stderr, code := b.Exec(ctx, "agent", "status", "-o", "json")
	if code != 0 {
		return outside.Status{}, fmt.Errorf("board %d: status: exit %d: %s", b.Index, code, strings.TrimSpace(stderr))
	}
	s, err := outside.Parse(stdout)
	if err != nil {
		return s, fmt.Errorf("board %d: %w", b.Index, err)
	}
	return s, nil
}

// views asks several boards at once. The order is that of on.
func views(ctx context.Context, on []*Board) ([]outside.Status, error) {
	return atonce.Ask(on, func(b *Board) (outside.Status, error) { return view(ctx, b) })
}

// await waits until the boards meet all conditions, and returns what they said.
func await(t testing.TB, what string, on []*Board, want ...outside.Condition) []outside.Status {
	t.Helper()
	return outside.Await(t, what, limit, func(ctx context.Context) ([]outside.Status, error) { return views(ctx, on) },
		want...)
}

// awaitPlaces waits until these boards are all in their places: in one cluster with quorum, so many of them voters,
// the others standbys, and every member a healthy voter. It returns what they said.
func awaitPlaces(t testing.TB, what string, voters int, on ...*Board) []outside.Status {
	t.Helper()
	return await(t, what, on, outside.Settled(voters, len(on)-voters))
}

// shows is a property of the service as systemd knows it.
func shows(ctx context.Context, b *Board, property string) string {
	out, _, _ := b.Exec(ctx, "systemctl", "show", "--value", "--property="+property, "muster.service")
	return strings.TrimSpace(out)
}

// mustShow wants properties of the service to have these values.
func mustShow(t testing.TB, b *Board, want map[string]string) {
	t.Helper()
	for property, value := range want {
		if got := shows(t.Context(), b, property); got != value {
			t.Errorf("board %d: %s=%s, want %s", b.Index, property, got, value)
		}
	}
}

// each does one thing on several boards at once, which must succeed on all.
func each(t testing.TB, on []*Board, do func(*Board) error) {
	t.Helper()
	if _, err := atonce.Ask(on, func(b *Board) (struct{}, error) { return struct{}{}, do(b) }); err != nil {
		t.Fatal(err)
	}
}

// fails wants a command on the board to end with a code, and each of the words in what it says on stderr.
func fails(t testing.TB, b *Board, want int, words []string, name string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	_, stderr, code := b.Exec(ctx, name, args...)
	if code != want {
		t.Errorf("board %d: %s %s: exit %d, want %d: %s", b.Index, name, strings.Join(args, " "), code, want, stderr)
	}
	for _, word := range words {
		if !strings.Contains(stderr, word) {
			t.Errorf("board %d: %s %s: no %q in %q", b.Index, name, strings.Join(args, " "), word, stderr)
		}
	}
}
