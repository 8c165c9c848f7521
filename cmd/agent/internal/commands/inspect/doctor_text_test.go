package inspect

import (
	"strings"
	"testing"
)

func TestDoctorNamesNoFleetBeforeAJoin(t *testing.T) {
	var d diagnosis
	d.Boards, d.From = 1, "pi-1"
	if text := d.summary(); !strings.HasPrefix(text, "Checked 1 board from pi-1. ") {
		t.Error(text)
	}
}
