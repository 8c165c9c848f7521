# shellcheck shell=sh disable=SC2154 # The scripts setup and setup.sh define the variables.
# Starts Patroni for the first time, so that exactly one board creates the database and the others copy it.

# Patroni stores the database's identifier after initdb. A copy has backup_label until it is whole and has started.
has_database() {
  identifier=$(agent etcdctl get --print-value-only /service/main/initialize) || exit
  [ ! -e "$data/backup_label" ] &&
    "$bin/pg_controldata" "$data" 2>/dev/null | grep -qx "Database system identifier: *$identifier"
}
has_key() { printf '%s\n' "$keys" | grep -q "^/service/main/$1"; }
txn() { printf '%s\n\n%s\n\n\n' "$1" "$2" | agent etcdctl txn; }
kill_patroni() { systemctl kill --signal=KILL patroni 2>/dev/null || true; systemctl stop patroni; }

# PostgreSQL cannot start on a copy from another major version. The primary is asked first, because older cards do not
# record their version.
has_fleet_version() {
  if wanted=$(get postgresql/service | PGSERVICEFILE=/dev/stdin psql 'service=main connect_timeout=5' -XAtc \
    "SELECT current_setting('server_version_num')::int / 10000" 2>/dev/null); then
    [ "$(get postgresql/version)" = "$wanted" ] || put postgresql/version "$wanted" || exit
  else
    wanted=$(get postgresql/version) || exit
  fi
  [ "$wanted" = "$version" ]
}

# While Patroni runs initdb, its key initialize is empty and has no lease, so a power cut would block all boards for
# good. So only the holder of a lease starts Patroni without a database, and may delete an empty key.
lease=
start_patroni() {
  until systemctl --quiet is-active patroni || has_database; do
    keys=$(agent etcdctl get --prefix --keys-only /service/main/)
    if [ -e "$data" ]; then
      # Without the key, only a lack of pg_control says that the data is unfinished. Patroni writes the key again.
      if ! has_key initialize && [ -s "$data/global/pg_control" ]; then break; fi
      has_database && break
      mv --no-target-directory --backup=numbered "$data" "$data.unfinished"
      flush
    fi
    has_key leader && has_fleet_version && break
    founder=$(get postgresql/founder)
    if has_key leader && [ -n "$wanted" ]; then
      stop "this card has PostgreSQL $version and the fleet has $wanted. Flash it with the primary's image"
      sleep 30
    elif has_key leader; then
      step 'waiting for the primary to report its version'
    elif [ -n "$identifier" ] || has_key config; then
      # The other boards read these words when they choose a primary after a recovery.
      stop 'it is waiting for a board that has the database. If all are lost, see "Restore a dump" in the recipe'
    elif [ -n "$founder" ] || has_key members/; then
      step "waiting for ${founder:-another board} to create the database"
    else
      offered=$(agent etcdctl lease grant 30 | cut -d ' ' -f 2 | grep .)
      if txn 'create("/cards/postgresql/founder") = "0"' "put --lease=$offered /cards/postgresql/founder $name" |
        grep -q SUCCESS; then
        lease=$offered
        # Patroni must end before the lease does, or two boards could each create a database.
        trap kill_patroni EXIT
        txn 'value("/service/main/initialize") = ""' 'del /service/main/initialize' >/dev/null
        put postgresql/version "$version"
        break
      fi
    fi
    sleep 3
  done
  step 'starting Patroni'
  systemctl start patroni muster-addresses muster-postgresql
}

patroni_log() { journalctl --boot --identifier=patroni --output=cat "$@"; }

await_database() {
  start_patroni
  until has_database && pg_isready --quiet; do
    # A Patroni that systemd starts again would find what the first has left unfinished.
    if ! systemctl --quiet is-active patroni || [ "$(systemctl show --value --property=NRestarts patroni)" != 0 ]; then
      kill_patroni
      patroni_log --lines=3
      exit 1
    fi
    if [ -n "$lease" ]; then
      agent etcdctl lease keep-alive --once "$lease" >/dev/null
    elif [ ! -e "$data" ]; then
      # The primary may be gone before the copy has begun, or have been only a key in a restored snapshot.
      keys=$(agent etcdctl get --prefix --keys-only /service/main/)
      if ! has_key leader; then
        kill_patroni
        start_patroni
        continue
      fi
    fi
    step "starting Patroni$(patroni_log --lines=200 | sed -n '/INFO: Lock owner/d; s/.* INFO:/:/p' | tail -n 1)"
    sleep 3
  done
  trap - EXIT
}
