// Package packaging gives the program the files that it writes to a card. They are embedded here because go:embed
// cannot reach into another folder. Like cmd, this package is not meant for other programs.
//
// Its tests read what build.sh makes.
package packaging

import "embed"

// CardFiles holds the sources that card.sh and applications.sh put together.
//
//go:embed vendor-data applications/user-data applications/*.sh applications/muster-replica
var CardFiles embed.FS
