#!/bin/sh
# version.sh [commit]: prints the version of the tree in the current directory, or its commit.
#
# The commit that changes cmd/agent/VERSION is the release; N commits later the version is RELEASE+N.gSHA. Debian then
# sorts the commits of a branch in the order in which they were made:
#
#	0~dev.N+gSHA < 1.2.3~rc.1 < 1.2.3 < 1.2.3+5.gSHA < 1.2.4
#
# Tags are ignored, so that every clone agrees. A tree without history has the release's version.
set -eu

file=cmd/agent/VERSION
# Debian reads what follows the last "-" as its own revision.
version=$(tr - '~' <$file)

# git archive substitutes the commit here (.gitattributes).
# shellcheck disable=SC2016
commit='$Format:%H$'
case $commit in *Format*) commit= ;; esac

# Without the test for .git, an archive unpacked inside another repository would take that repository's commit.
if [ -e .git ] && commit=$(git rev-parse --verify HEAD); then
	dirty=
	git --no-optional-locks diff --quiet HEAD || dirty=dirty
	release=$(git rev-list -1 HEAD -- $file)
	since=$(git rev-list --count "${release:+$release..}HEAD")
	# The oldest commit of a shallow clone appears to add the file: it need not be the release, and N may be too small.
	if [ "$since" != 0 ] || [ -n "$dirty" ] || grep -qsx "$release" "$(git rev-parse --git-path shallow)"; then
		version="$version+$since.g$(printf %.12s "$commit")${dirty:++dirty}"
	fi
	commit=$commit${dirty:+-dirty}
fi

if [ "${1:-}" = commit ]; then echo "$commit"; else echo "$version"; fi
