#!/bin/sh
# vulncheck.sh PROGRAM…: fails if govulncheck finds a known vulnerability in one of the programs, unless
# vulnerabilities.txt beside this script explains why it does no harm. VULNDB names a folder of OSV files to use instead
# of the database at vuln.go.dev. Scenarios build releases too, and set VULNDB=none to stay off the internet.
set -eu
if [ "${VULNDB:-}" = none ]; then
	echo "vulncheck.sh: nothing was checked, because VULNDB=none. Do not publish these programs." >&2
	exit 0
fi
explained=$(dirname "$0")/vulnerabilities.txt

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

database=https://vuln.go.dev
if [ -n "${VULNDB:-}" ]; then
	# govulncheck takes an empty folder for a database without findings.
	if [ -z "$(find "$VULNDB/" -maxdepth 1 -name 'GO-*.json')" ]; then
		echo "vulncheck.sh: VULNDB=$VULNDB has no GO-*.json files. Name the folder data/osv of golang.org/x/vulndb." >&2
		exit 1
	fi
	# It also finds nothing if the folder is a symbolic link, and cuts its name at a # or a ?. A copy has neither problem.
	mkdir "$work/osv"
	(cd "$VULNDB" && cp GO-*.json "$work/osv")
	database=file://$work/osv
fi

# `go run` would hide the exit code that tells findings from a failure.
GOBIN=$work go install golang.org/x/vuln/cmd/govulncheck@v1.11.0

failed=
for program; do
	status=0
	"$work/govulncheck" -mode=binary -db "$database" "$program" >"$work/report" || status=$?
	findings=$(sed -n 's/^Vulnerability #[0-9]*: //p' "$work/report")
	if [ $status != 0 ] && { [ $status != 3 ] || [ -z "$findings" ]; }; then
		cat "$work/report" >&2
		echo "vulncheck.sh: govulncheck could not check $program. Without the internet, set VULNDB as" >&2
		echo "docs/dev/releasing.md describes." >&2
		exit 1
	fi
	unexplained=
	for id in $findings; do
		grep -Eq "^${id}[[:space:]]+[^[:space:]]" "$explained" || unexplained="$unexplained $id"
	done
	if [ -z "$unexplained" ]; then
		# shellcheck disable=SC2086 # joins the lines
		echo "govulncheck: $program:" ${findings:+only explained findings:} ${findings:-no known vulnerabilities}
		continue
	fi
	cat "$work/report" >&2
	echo "vulncheck.sh: $program has known vulnerabilities:$unexplained" >&2
	failed=yes
done
if [ -n "$failed" ]; then
	echo "Upgrade the module or packaging/go-version, or explain each finding in packaging/vulnerabilities.txt." >&2
	exit 1
fi
