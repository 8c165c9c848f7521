#!/bin/sh
# applications.sh FOLDER: writes FOLDER/NAME/user-data for each application: its steps inside the common file.
# PostgreSQL's folder also gets the script that copies a dump to another computer, and muster-replica for older cards.
set -eu

from=$(dirname "$0")/applications
for steps in "$from"/*.sh; do
	name=$(basename "$steps" .sh)
	mkdir -p "$1/$name"
	{
		sed '/@STEPS@/,$d' "$from/user-data"
		sed -e "/^@MUSTER-REPLICA@\$/{r $from/muster-replica" -e 'd;}' "$steps" | sed 's/^./    &/'
		sed '1,/@STEPS@/d' "$from/user-data"
	} | sed "s/@APPLICATION@/$name/g" >"$1/$name/user-data"
done
install -m 755 "$from/copy-dump" "$from/muster-replica" "$1/postgresql"
