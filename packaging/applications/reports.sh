# shellcheck shell=sh disable=SC2154 # The script setup defines the variables.
# Tells the owner how the setup is going: every step in etcd and the journal, and trouble in the board's status too.

# report WORDS stores the board's progress. The key has the board's ID, because its name may be shared, or change.
report() {
  board=$(status 'print(status["board"]["id"])' 2>/dev/null) && put "progress/$board" "$name: $1"
}

announce() {
  [ "$1" != "${reported:-}" ] || return 0
  echo "$1" >&3
  # The error of the last try stays in sight.
  if report "setting up $application: $1$(sed '1s/^/\nthe last try failed: /' "$runtime/error" 2>/dev/null)"; then
    reported=$1
  fi
}

# step WORDS reports the step that starts.
step() {
  rm -f "$runtime/stopped"
  announce "$1"
}

# stop REASON reports that the setup cannot continue without the owner.
stop() {
  echo "$1" >"$runtime/stopped"
  announce "stopped, because $1"
}

report_failure() {
  printf '%s\n' "$1"
  printf '%s\n' "$1" | tail -n 3 >"$runtime/error"
  # One or two failures are usual, for example while another program holds apt's lock.
  if [ "$(systemctl show --value --property=NRestarts muster-setup)" -ge 2 ]; then
    cp "$runtime/error" "$runtime/failing"
  fi
  # A finished setup keeps its last report, which scripts wait for.
  [ -e "$finished" ] || report "failed, and tries again: $(cat "$runtime/error")"
}
