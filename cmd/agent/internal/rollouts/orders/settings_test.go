package orders

import (
	"context"
	"testing"

	"muster/agent/control"
)

func TestOneLateReadIsNoLostQuorum(t *testing.T) {
	for late, refused := range map[int]bool{0: false, 1: false, 2: true} {
		_, err := statusWithMembers(t.Context(), func(context.Context) (s control.Status, err error) {
			if late--; late < 0 {
				s.Members = []control.Member{{}}
			}
			return s, nil
		})
		if (err != nil) != refused {
			t.Errorf("refused: %v, want %v", err, refused)
		}
	}
}
