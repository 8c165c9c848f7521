package fleet

import (
	"context"
	"fmt"
	"strings"

	"muster/integration/boards"
)

// OwnPage is where a board with the default profile shows its page.
const OwnPage = "http://127.0.0.1:7980/"

// PageShows wants all of these texts at a path of a board's page, and keeps what it has read in body.
func PageShows(b *boards.Board, path string, body *string, texts ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		var stderr string
		*body, stderr, _ = b.Exec(ctx, "busybox", "wget", "-qO-", OwnPage+path)
		for _, text := range texts {
			if !strings.Contains(*body, text) {
				return fmt.Errorf("/%s lacks %q: %s%s", path, text, *body, stderr)
			}
		}
		return nil
	}
}
