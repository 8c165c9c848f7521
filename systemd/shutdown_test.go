package systemd

import (
	"os"
	"strings"
	"testing"
)

func TestEitherMarkerStartsTheRebootUnit(t *testing.T) {
	unit, err := os.ReadFile("muster-reboot.service")
	for _, marker := range RebootMarkers() {
		if !strings.Contains(string(unit), "\nConditionPathExists=|"+marker+"\n") {
			t.Errorf("the unit does not start for %s (%v)", marker, err)
		}
	}
}
