package remote

import (
	"errors"
	"strings"
	"testing"

	"muster/agent/control"
)

// requesting is a new run of a command that requests changes.
func (l *lab) requesting(board string) (*Fleet, *control.Client) {
	f := l.command(board)
	f.config.Changes = true
	return f, control.NewRemoteClient(f)
}

func (l *lab) mustHaveRequested(boards string) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if got := strings.Join(l.requests, " "); got != boards {
		l.t.Errorf("the requests went to %q, want %q", got, boards)
	}
	l.requests = nil
}

func twoBoards(t *testing.T, older string) *lab {
	l := newLab(t)
	l.older = older
	l.start("one", "127.0.34.1")
	l.start("two", "127.0.34.2")
	l.mustReach(l.command("127.0.34.1"), "one", "")
	return l
}

func TestARequestIsSentOnce(t *testing.T) {
	l := twoBoards(t, "")
	l.mu.Lock()
	l.hangsUp = true
	l.mu.Unlock()
	if _, client := l.requesting(""); !errors.Is(client.Command(t.Context(), control.Rotate), control.ErrLost) {
		t.Error("a request without an answer is not called lost")
	}
	l.mustHaveRequested("one")
}

func TestRequestsStayWithTheFirstBoard(t *testing.T) {
	l := twoBoards(t, "")
	f, client := l.requesting("")
	l.mustReach(f, "one", "")
	l.stop("one")
	l.mustReach(f, "two", "asking two")
	if err := client.Command(t.Context(), control.Rotate); !errors.As(err, new(*StandInError)) {
		t.Errorf("while that board is off: %v", err)
	}
	l.start("one", "127.0.34.3")
	if err := client.Command(t.Context(), control.Rotate); err != nil {
		t.Errorf("at its new address: %v", err)
	}
	l.mustHaveRequested("one")
}

func TestOnlyFleetVerbsTakeAStandIn(t *testing.T) {
	l := twoBoards(t, "")
	l.stop("one")
	for bound, want := range map[bool]string{true: "", false: "two"} {
		f, client := l.requesting("127.0.34.1")
		f.config.Bound = bound
		if err := client.Command(t.Context(), control.Rotate); errors.As(err, new(*StandInError)) != bound {
			t.Errorf("bound %t: %v", bound, err)
		}
		l.mustHaveRequested(want)
	}
}

func TestAnOlderBoardGetsNoRequest(t *testing.T) {
	l := twoBoards(t, "one")
	if _, client := l.requesting(""); client.Command(t.Context(), control.Rotate) != nil {
		t.Error("no newer board was chosen")
	}
	l.mustHaveRequested("two")
	for _, named := range []string{"127.0.34.1", ""} {
		_, client := l.requesting(named)
		if err := client.Command(t.Context(), control.Rotate); !errors.Is(err, control.ErrRefused) ||
			!strings.Contains(err.Error(), "one runs Muster 0.5.0") {
			t.Errorf("--board %q: %v", named, err)
		}
		l.stop("two")
	}
	l.mustHaveRequested("")
}

func TestAnAvoidedBoardGetsNothing(t *testing.T) {
	l := twoBoards(t, "")
	f, client := l.requesting("127.0.34.1")
	l.mustReach(f, "one", "")
	if err := errors.Join(f.Distrust(t.Context(), []string{"id-one"}), client.Command(t.Context(), control.Rotate)); err != nil {
		t.Fatal(err)
	}
	l.mustHaveRequested("two")
	l.stop("two")
	if s, err := client.Status(t.Context()); !errors.Is(err, control.ErrNoAgent) {
		t.Errorf("%q has answered: %v", s.Board.Name, err)
	}
}
