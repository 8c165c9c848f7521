// Package packaging gives the program the file that it writes to a card. It is embedded here because go:embed cannot
// reach into another folder. Like cmd, this package is not meant for other programs.
//
// Its tests read what build.sh makes.
package packaging

import (
	_ "embed"
	"strings"
)

//go:embed vendor-data
var vendorData string

// VendorData returns the hook that installs the package with this hash, as card.sh writes it.
func VendorData(hash string) string { return strings.Replace(vendorData, "@SHA256@", hash, 1) }
