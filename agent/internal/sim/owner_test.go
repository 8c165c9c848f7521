package sim

import (
	"fmt"
	"strings"
	"testing"
)

// troubled is a sound fleet that one trouble befalls.
func troubled(t Trouble, voters int) Scenario {
	if t.Kind == MoveCard {
		voters = 1
	}
	return Scenario{Seed: uint64(t.Seat), Boards: voters + 2, Spare: 1, Voters: voters, Trouble: t}
}

// TestHintsEndEveryTrouble has an owner follow status and doctor on each board.
func TestHintsEndEveryTrouble(t *testing.T) {
	for _, kind := range troubleKinds {
		for _, doctor := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/doctor=%v", kind, doctor), func(t *testing.T) {
				t.Parallel()
				followed := 0
				for seat := range 6 {
					s := troubled(Trouble{Kind: kind, Voter: seat / 2, Seat: seat, Doctor: doctor}, 3+seat/5*2)
					r := play(s, plant{}, *show)
					if followed += r.Said[SaidRemedy]; r.Broken != "" {
						t.Fatalf("%s\n%s\n%s", r.Broken, goSyntax(s), strings.Join(r.Log, "\n"))
					}
				}
				if followed == 0 {
					t.Error("the trouble never needed its owner")
				}
			})
		}
	}
}
