// Package firststart names the moments of a member's first start at which scenarios cut the power.
package firststart

import (
	"muster/integration/boards"
	"muster/integration/fleet"
)

// Attempts bounds how often a founding is begun until the power cut falls into the first start.
const Attempts = 10

// Moments of a first start at which the power is cut, in their order: each is over within milliseconds.
var Moments = []struct {
	Name string
	Seen func(*boards.Board) bool
}{
	{"the intent is on disk", func(b *boards.Board) bool {
		file, err := fleet.ReadFirstStart(b)
		return err == nil && file.UnderWay()
	}},
	{"etcd has made its database", func(b *boards.Board) bool { return fleet.Exists(b, fleet.Database) }},
	{"etcd has made its log", func(b *boards.Board) bool { return fleet.Exists(b, fleet.WAL) }},
}
