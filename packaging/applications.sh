#!/bin/sh
# applications.sh FOLDER: writes FOLDER/NAME/user-data, which selects that application on a card that is prepared by hand.
set -eu

from=$(dirname "$0")/applications
for setup in "$from"/*/setup.sh; do
	name=$(basename "${setup%/*}")
	mkdir -p "$1/$name"
	sed "s/@APPLICATION@/$name/g" "$from/user-data" >"$1/$name/user-data"
done
