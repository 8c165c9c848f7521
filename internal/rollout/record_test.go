package rollout

import (
	"testing"
)

func TestMetadataRoundTrip(t *testing.T) {
	for _, m := range []Metadata{{Settings: "abcd"}, {Settings: "abcd", Journal: "e-_h"},
		{Settings: "abcd", SignedRequests: "ijkl"}} {
		if got := ParseMetadata(m.String()); got != m {
			t.Errorf("%+v came back as %+v", m, got)
		}
		for _, m.Step = range steps() {
			for _, m.Kind = range kinds() {
				for _, m.Claimed = range []bool{false, true} {
					if got := ParseMetadata(m.String()); got != m {
						t.Errorf("%+v came back as %+v", m, got)
					}
				}
			}
		}
	}
	// Other versions read these letters.
	if got := (Metadata{"abcd", "efgh", "", StepBack, Reboot, true, ""}).String(); got != "abcd.efgh..gc.c" {
		t.Errorf("encoded as %q", got)
	}
	for _, text := range []string{"abcd...zz", "abcd...!!..more", Metadata{Step: StepHalted, Kind: "novel"}.String()} {
		if !ParseMetadata(text).Step.Holds() {
			t.Errorf("%q, of a newer version, does not count as a trial", text)
		}
	}
}
