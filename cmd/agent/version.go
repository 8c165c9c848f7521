package main

import (
	"cmp"
	_ "embed"
	"strings"
)

// release is the newest release in this tree. packaging/version.sh reads the same file.
//
//go:embed VERSION
var release string

// The Makefile and packaging/build.sh set these from packaging/version.sh: -ldflags "-X main.version=1.2.3+5.gSHA".
var version, commit string

// buildVersion returns the version that the linker set, or the release after a plain go build.
func buildVersion() string { return cmp.Or(version, strings.TrimSpace(release)) }
