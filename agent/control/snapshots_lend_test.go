package control

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"
)

type fakeBorrower struct{ *fake }

func (f fakeBorrower) BorrowSnapshot(_ context.Context, file io.Reader) (Snapshot, error) {
	text, err := io.ReadAll(file)
	f.asked = append(f.asked, "borrow "+string(text))
	return Snapshot{}, err
}

// TestLendSnapshot: only a lent file is borrowed, and an agent that cannot borrow imports it.
func TestLendSnapshot(t *testing.T) {
	a := &fake{}
	newer, older := serve(t, Handler(fakeBorrower{a})), serve(t, Handler(a))
	for _, send := range []func(context.Context, io.Reader) (Snapshot, error){newer.LendSnapshot, newer.ImportSnapshot,
		older.LendSnapshot} {
		if _, err := send(t.Context(), strings.NewReader("bytes")); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"borrow bytes", "import bytes", "import bytes"}; !slices.Equal(a.asked, want) {
		t.Errorf("the agent heard %q, want %q", a.asked, want)
	}
}
