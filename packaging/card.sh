#!/bin/sh
# card.sh PACKAGE FOLDER: writes the two files that an owner copies to a card's boot partition.
set -eu

mkdir -p "$2"
cp "$1" "$2/muster.deb"
hash=$(sha256sum <"$2/muster.deb")
sed "s/@SHA256@/${hash%% *}/" "$(dirname "$0")/vendor-data" >"$2/vendor-data"
