package release

import "testing"

func TestTooOld(t *testing.T) {
	for want, versions := range map[bool][]string{
		true: {"dev", "0~dev.5+gfa232c7", "0.0.1", "0.1.0+300.gabc", "0.4", "0.4.0", "0.4.0+7.gabc+dirty", "0.4.12",
			"0.5.0~rc.1", "0.5.0", "0.5.0+225.gabc", "0.5.1", "0.6.0~rc.1"},
		false: {"", Oldest, "0.6.0+12.gabc", "0.6.0+0.gabc+dirty", "0.6.1~rc.1", "0.7.0~rc.1", "0.9", "0.10.0", "0.50.0",
			"1.0", "1:0.1", "10.5.0", "01dedfe", "test"},
	} {
		for _, version := range versions {
			if TooOld(version) != want {
				t.Errorf("TooOld(%q) is not %t", version, want)
			}
		}
	}
}
