package decision

import (
	"testing"
)

func TestBoardDeclinesAQuotaBelowItsData(t *testing.T) {
	for size, want := range map[int64]bool{0: false, 15 << 20: false, 16 << 20: true} {
		d := Decide(given("v1", wants(edition), func(c *scene) { c.Fit.Quota, c.State.Space.Size = 16<<20, size }))
		if got := d.Store != nil && d.Store.Declines(); got != want {
			t.Errorf("with %d bytes it declines: %v", size, got)
		}
	}
}
