# shellcheck shell=sh disable=SC2154 # The script setup defines the variables.
# Writes an application's files.

flush() { sync --file-system / /var; }

# save FILE MODE GROUP [COMMAND...] replaces FILE, whole and durably, with the output of COMMAND or else with standard
# input. If COMMAND fails or there is nothing to save, the old file stays. A pipe would hide the failure.
save() (
  file=$1 mode=$2 group=$3
  shift 3
  [ $# != 0 ] || set -- cat
  mkdir -p "${file%/*}" && install --mode="$mode" --group="$group" /dev/null "$file.tmp" && "$@" >"$file.tmp" &&
    [ -s "$file.tmp" ] && sync "$file.tmp" && mv "$file.tmp" "$file" && sync "${file%/*}" && exit
  rm -f "$file.tmp"
  echo "could not write $file" >&2
  exit 1
)

# Releases up to 0.6.0 wrote PostgreSQL's data directory into some files, and recorded them with a placeholder.
hash_of() { sed 's,/var/lib/postgresql/[0-9]*/patroni,@DATA@,g' "$1" | sha256sum | cut -d ' ' -f 1; }

# is_unedited FILE succeeds if any version of the setup has written exactly this file.
is_unedited() { grep -qsxF "$(hash_of "$1")  $1" "$state/written" "$package/$application/released.sha256"; }

# install_file SOURCE FILE copies one of the application's files, unless the owner has edited the copy. The record lets
# any other version of Muster replace it.
install_file() {
  source=$package/$application/$1
  ! cmp -s "$source" "$2" || return 0
  [ ! -e "$2" ] || is_unedited "$2" || return 0
  # The empty line ends one that a power cut has left unfinished.
  printf '\n%s  %s\n' "$(hash_of "$source")" "$2" >>"$state/written"
  sync "$state/written" "$state"
  touch "$runtime/changed"
  save "$2" "$(stat --format=%a "$source")" root cat "$source"
}

reload_units() {
  [ -e "$runtime/changed" ] || return 0
  systemctl daemon-reload
  rm "$runtime/changed"
}
