// Package history has the scenarios in which a board returns with an older or re-flashed card, or with writes that the
// cluster lacks.
package history
