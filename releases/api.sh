#!/usr/bin/env bash
# Holds the exported Go names to those of the releases, with apidiff. See docs/dev/formats.md.
#   api.sh check          fails unless the incompatible changes are exactly those in each release's api-exceptions.txt
#   api.sh record COMMIT  writes COMMIT/api.tar.xz from the git history
set -euo pipefail
shopt -s failglob
export LC_ALL=C
cd "$(dirname "$0")/.."
root=$PWD
# Both sides must come from one version of Go, or a change in its standard library looks like a change in Muster. If
# that happens after an upgrade of Go, record every release again.
GOTOOLCHAIN=$(cat packaging/go-version)
export GOTOOLCHAIN
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

GOBIN=$work go install golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f

# Each package's export data is one file, named after its import path with "+" for "/".
record() {
	git rev-parse --verify "$1^{commit}" >/dev/null
	mkdir -p "$work/source" "$work/api" "releases/$1"
	touch "releases/$1/api-exceptions.txt"
	git archive "$1" | tar -x -C "$work/source"
	cd "$work/source"
	# Programs, internal packages and the test rigs promise nothing.
	packages=$(go list ./... | grep -Ev '^muster/(cmd|integration|packaging|releases|tools|bootstrap/sim)(/|$)|/internal(/|$)')
	for package in $packages; do
		"$work/apidiff" -w "$work/api/${package//\//+}" "$package"
	done
	tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -cJf "$root/releases/$1/api.tar.xz" -C "$work/api" .
}

check() {
	local failed=0
	mkdir "$work/now"
	for release in releases/*/; do
		release=$(basename "$release")
		mkdir "$work/$release"
		tar -xJf "releases/$release/api.tar.xz" -C "$work/$release"
		for old in "$work/$release"/*; do
			name=$(basename "$old")
			package=${name//+//}
			[ -e "$work/now/$name" ] || "$work/apidiff" -w "$work/now/$name" "$package"
			"$work/apidiff" -incompatible "$old" "$work/now/$name" | sed "s|^- |${package#muster/}: |"
		done >"$work/found"
		sed '/^#/d; /^$/d' "releases/$release/api-exceptions.txt" >"$work/accepted"
		if diff <(sort "$work/accepted") <(sort "$work/found") >"$work/difference"; then
			echo "ok  $release: no incompatible change but $(wc -l <"$work/accepted") listed exceptions"
		else
			echo "FAIL  programs written against $release; keep the old name or signature beside the new one:"
			sed -n 's/^> /  breaks: /p; s/^< /  listed as an exception, but no longer true: /p' "$work/difference"
			failed=1
		fi
	done
	return $failed
}

case "${1-} $#" in
"check 1") check ;;
"record 2") record "$2" ;;
*) echo "usage: $0 check | record COMMIT" >&2; exit 2 ;;
esac
