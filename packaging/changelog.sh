#!/bin/sh
# changelog.sh VERSION MAINTAINER: prints the list items of the newest release in CHANGELOG.md as the Debian changelog
# of that version, dated SOURCE_DATE_EPOCH. The lists may be numbered. A subheading becomes an item, with its list
# below it.
set -eu

echo "muster ($1) stable; urgency=medium"
echo
awk '
function flush(    n, words, i, line, link) {
	# The package lacks the pages that links lead to.
	while (match(item, /\[[^]]*\]\([^)]*\)/)) {
		link = substr(item, RSTART, RLENGTH)
		item = substr(item, 1, RSTART - 1) substr(link, 2, index(link, "]") - 2) substr(item, RSTART + RLENGTH)
	}
	gsub(/\*\*/, "", item)
	n = split(item, words, " ")
	line = bullet words[1]
	for (i = 2; i <= n; i++) {
		if (length(line " " words[i]) > 78) {
			print line
			line = substr("      ", 1, length(bullet)) words[i]
		} else
			line = line " " words[i]
	}
	if (n) print line
	item = ""
}
/^  / && item != "" { item = item $0; next }
{ flush() }
/^## / && ++release > 1 { exit }
release && /^### / { bullet = "  * "; item = substr($0, 5) ":"; nested = 1 }
release && /^(-|[0-9]+\.) / { bullet = nested ? "    - " : "  * "; item = substr($0, length($1) + 2) }
END { flush() }
' CHANGELOG.md
echo
echo " -- $2  $(date -u -R -d "@$SOURCE_DATE_EPOCH")"
