package sim

import (
	"testing"
	"time"
)

// stores plays a scenario with several seeds, and returns the store at the end of each run.
func stores(t *testing.T, s Scenario) (all []store) {
	t.Helper()
	for seed := range uint64(4) {
		s.Seed = seed
		w := newWorld(s, plant{})
		if w.run(); w.result.Broken != "" {
			t.Fatalf("%s after %v\n%s", w.result.Broken, w.result.At, goSyntax(s))
		}
		all = append(all, w.store)
	}
	return all
}

// writing is a Burst or a Hoard on fast disks, with its times in seconds.
func writing(kind Kind, percent int, from, lasts time.Duration) Fault {
	return Fault{At: from * time.Second, Kind: kind, N: percent, Other: 1, For: lasts * time.Second}
}

func TestLooseFilesPauseOnlyASingleVoter(t *testing.T) {
	for voters, want := range map[int]int{1: 1, 3: 0, 5: 0} {
		for _, st := range stores(t, faulty(voters, voters, writing(Hoard, 2, 20, 41), writing(Burst, 1, 70, 90))) {
			if st.pauses != want || st.outages > 0 {
				t.Errorf("%d voters: %d pauses, want %d; %d alarms", voters, st.pauses, want, st.outages)
			}
			for member, size := range st.files {
				if size >= quota*8/10 {
					t.Errorf("%d voters: the file of %s still has %d bytes", voters, member, size)
				}
			}
		}
	}
}

func TestNoLeaderDefragmentsUnderNoSpace(t *testing.T) {
	// Two fifths of the quota are live data while one large write fills it.
	for _, voters := range []int{3, 5} {
		large := Fault{At: 62 * time.Second, Kind: Burst, N: 240, Other: 1, For: time.Millisecond}
		for _, st := range stores(t, faulty(voters, voters, writing(Hoard, 1, 20, 65), large)) {
			if st.outages != 1 || st.pauses != voters || st.stalls > 0 {
				t.Errorf("%d voters: %d alarms, %d pauses, %d on a leader", voters, st.outages, st.pauses, st.stalls)
			}
		}
	}
}
