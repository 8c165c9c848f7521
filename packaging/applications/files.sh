# shellcheck shell=sh disable=SC2154 # The script setup defines the variables.
# Writes an application's files, and keeps them up to date.
#
# The board runs copies of the package's files. So the application keeps working if Muster is rolled back or removed,
# and the owner can edit them. A copy counts as unedited if its hash is that of any version that the setup has written.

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

# PostgreSQL's data directory is the only part of these files that differs between boards.
hash_of() { sed 's,/var/lib/postgresql/[0-9]*/patroni,@DATA@,g' "$1" | sha256sum | cut -d ' ' -f 1; }
render() { sed "s,@DATA@,${data:-},g" "$1"; }

# These take a hash and a path.
is_recorded() { grep -qsxF "$1  $2" "$state/written"; }
is_released() { grep -qxF "$1  $2" "$package/$application/released.sha256"; }
record() {
  is_recorded "$@" && return
  # The empty line ends one that a power cut has left unfinished.
  printf '\n%s  %s\n' "$1" "$2" >>"$state/written"
  sync "$state/written" "$state"
}

# report_if_edited FILE warns until the owner has dealt with FILE.new.
report_if_edited() { [ ! -e "$1.new" ] || echo "$1" >>"$runtime/edited"; }

# update_file SOURCE FILE
update_file() {
  mode=644
  [ ! -x "$1" ] || mode=755
  wanted=$(hash_of "$1")
  present=
  [ ! -e "$2" ] || present=$(hash_of "$2")

  if render "$1" | cmp -s - "$2"; then
    record "$wanted" "$2"
    rm -f "$2.new"
  elif [ -z "$present" ] || is_recorded "$present" "$2" || is_released "$present" "$2"; then
    record "$wanted" "$2"
    touch "$runtime/changed"
    save "$2" $mode root render "$1"
    rm -f "$2.new"
  elif ! is_recorded "$wanted" "$2"; then
    # Each version is offered once, so that the owner can decline it.
    save "$2.new" $mode root render "$1"
    record "$wanted" "$2"
  fi
  report_if_edited "$2"
}

# update_files updates all files of the application. Programs come before the units that start them.
update_files() {
  rm -f "$runtime/edited"
  for pair in "lib /usr/local/lib/muster-$application" 'sbin /usr/local/sbin' 'systemd /etc/systemd/system'; do
    from=$package/$application/${pair% *}
    [ -d "$from" ] || continue
    # dpkg's temporary files are there if the package is being upgraded.
    for path in $(find "$from" -type f ! -name '*.dpkg-*' -printf '%P\n' | sort); do
      update_file "$from/$path" "${pair#* }/$path"
    done
  done
  [ ! -e "$runtime/changed" ] || systemctl daemon-reload
}
