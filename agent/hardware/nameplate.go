package hardware

import (
	"path/filepath"
	"strings"

	"muster/bootstrap"
)

// Nameplate reads what tells a person which board this is; root is as for [Read]. What is unreadable stays empty. The
// MAC address goes before the serial number, because routers and labels show it, unless it may change at each boot.
func Nameplate(root string) (n bootstrap.Nameplate) {
	for _, path := range []string{"sys/firmware/devicetree/base/model", "sys/class/dmi/id/product_name"} {
		if raw, _ := readOptional(filepath.Join(root, path)); n.Model == "" {
			// Firmware has the same placeholders as for serial numbers. The revision is not worth its room in the
			// gossip metadata.
			n.Model, _, _ = strings.Cut(usefulSerial(raw), " Rev ")
		}
	}
	n.Number, _ = readSerial(root)
	nics, _ := readNICs(root)
	if macs := pickMACs(nics); len(macs) > 0 && (macs[0].weight == Strong || n.Number == "") {
		n.Number = macs[0].mac
	}
	return n
}
