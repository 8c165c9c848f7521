package hardware

import (
	"testing"

	"muster/bootstrap"
)

func TestNameplate(t *testing.T) {
	const burntIn, drawn = "dc:a6:32:01:02:03", "02:a6:32:01:02:03"
	for _, c := range []struct{ tree, dmi, serial, mac, model, number string }{
		{"Raspberry Pi 4 Model B Rev 1.4\x00", "other", "10000000abcd\x00", burntIn, "Raspberry Pi 4 Model B", burntIn},
		{"Radxa ROCK 5B\x00", "", "10000000abcd\x00", drawn, "Radxa ROCK 5B", "10000000abcd"},
		{"", "NUC7i3\n", "00000000", drawn, "NUC7i3", drawn},
		{dmi: "To Be Filled By O.E.M.\n"},
	} {
		got := Nameplate(writeTree(t, map[string]string{"sys/firmware/devicetree/base/model": c.tree,
			"sys/class/dmi/id/product_name": c.dmi, "proc/device-tree/serial-number": c.serial,
			"sys/class/net/eth0/address": c.mac, "sys/class/net/eth0/addr_assign_type": "0",
			"sys/class/net/eth0/device/uevent": ""}))
		if got != (bootstrap.Nameplate{Model: c.model, Number: c.number}) {
			t.Errorf("%q: got %+v", c, got)
		}
	}
}
