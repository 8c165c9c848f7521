#!/bin/sh
# picture.sh AGENT FILE: runs the demo until its fleet is founded, and draws its last lines as an SVG.
set -eu

printed=$("$1" demo --exit-after-ready)
printf '$ agent demo --exit-after-ready | tail\n%s\n' "$(printf '%s\n' "$printed" | tail)" | fold -s -w 110 |
	sed 's/&/\&amp;/g; s/</\&lt;/g' | awk '
{ line[NR] = $0 }
END {
	printf "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 900 %d\"", 18 * NR + 24
	print " font-family=\"monospace\" font-size=\"13\">"
	print "<rect width=\"100%\" height=\"100%\" rx=\"6\" fill=\"#161b22\"/>"
	for (i = 1; i <= NR; i++)
		printf "<text x=\"16\" y=\"%d\" fill=\"%s\" xml:space=\"preserve\">%s</text>\n", 18 * i + 7,
			i == 1 ? "#7ee787" : "#e6edf3", line[i]
	print "</svg>"
}' >"$2"
