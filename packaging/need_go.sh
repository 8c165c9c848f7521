#!/bin/sh
# need_go.sh [GO]: run at the top of the tree, fails with advice if this Go cannot build Muster. From 1.21 on, Go
# downloads the version that go.mod or GOTOOLCHAIN names. An older one only complains about the syntax of go.mod.
set -eu
go=${1:-go}

if path=$(command -v "$go"); then
	if ! about=$("$go" version); then
		echo "Cannot run Go${GOTOOLCHAIN:+ with GOTOOLCHAIN=$GOTOOLCHAIN}. If it could not be downloaded, check the network, or" >&2
		echo "add RELEASE_GO=local to the make command. That uses this machine's Go, which may have known vulnerabilities." >&2
		exit 1
	fi
	version=$(echo "$about" | sed -n 's/^go version \(go[^ ]*\).*/\1/p')
	minor=$(echo "$version" | sed -n 's/^go1\.\([0-9][0-9]*\).*/\1/p')
	# A version that cannot be read, such as that of a development build, may well work.
	if [ -z "$minor" ] || [ "$minor" -ge 21 ]; then exit 0; fi
	found="$path is $version"
else
	found="$go was not found"
fi

{
	echo "Building Muster needs Go $(sed -n 's/^go \([0-9]*\.[0-9]*\).*/\1/p' go.mod) or later, but $found."
	echo "Install it from https://go.dev/doc/install, and put its folder first in PATH:"
	echo "  export PATH=/usr/local/go/bin:\$PATH"
} >&2
exit 1
