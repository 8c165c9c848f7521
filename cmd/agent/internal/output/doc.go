// Package output formats what commands and the demo print, so that it looks the same everywhere. It provides colours,
// wrapping, repainting, tables, JSON and one-line descriptions of a board's status. It also escapes control characters,
// because text from clients and other boards is not safe to show on a terminal.
package output
