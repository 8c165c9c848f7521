# shellcheck shell=sh disable=SC2154 # The script setup defines the variables.
# Sets up PostgreSQL under Patroni, with the system's packages.

# shellcheck source=packaging/applications/postgresql/config.sh
. "$package/postgresql/config.sh"
# shellcheck source=packaging/applications/postgresql/first_start.sh
. "$package/postgresql/first_start.sh"

foreign_installation() {
  for found in "$config" /etc/postgresql/*/*/postgresql.conf /var/lib/postgresql/*/*/PG_VERSION; do
    [ -e "$found" ] || continue
    echo "a database of its own ($found)"
    return
  done
}

use_version() {
  version=$1
  bin=/usr/lib/postgresql/$version/bin
  data=/var/lib/postgresql/$version/patroni
}

install_files() {
  install --directory --group=postgres --mode=2750 /var/backups/postgresql
  update_files
}

set_up() {
  # Patroni creates the database, so the package must not.
  echo 'create_main_cluster = false' | save /etc/postgresql-common/createcluster.d/patroni.conf 644 root
  install_packages patroni postgresql python3-etcd python3-idna avahi-daemon libnss-mdns

  step 'configuring Patroni'
  # No boot may start Patroni on a database that a power cut left unfinished.
  systemctl --quiet disable patroni
  agent cert issue "patroni-$name" --gateway --role /service/:rw --for postgres
  use_version "$(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 -printf '%f\n' | sort -V | tail -n 1)"
  write_config "$config"
  install_files

  await_database
  flush
  systemctl --quiet enable --now patroni muster-addresses muster-postgresql muster-replica muster-dump.timer
  until get postgresql/service | grep -q .; do
    step 'waiting for the primary to store the service file'
    sleep 3
  done
}

# enable_if_new UNIT TARGET enables a unit that is about to be written. One that exists stays as the owner has left it.
enable_if_new() {
  [ ! -e "/etc/systemd/system/$1" ] || return 0
  mkdir -p "/etc/systemd/system/$2.wants"
  ln --symbolic --force "/etc/systemd/system/$1" "/etc/systemd/system/$2.wants/$1"
  flush
}

# if_enabled COMMAND UNIT
if_enabled() { ! systemctl --quiet is-enabled "$2" || systemctl "$1" "$2"; }

# Neither Patroni nor PostgreSQL is restarted, because that would cause a failover.
update() {
  # The owner may have removed the database.
  [ -e "$config" ] || return 0
  use_version "$(sed -n 's,.*/usr/lib/postgresql/\([0-9]*\)/bin.*,\1,p' "$config" | head -n 1)"
  if [ -z "$version" ]; then
    echo "cannot tell PostgreSQL's version, because bin_dir in $config is not /usr/lib/postgresql/VERSION/bin"
    exit 1
  fi
  for unit in muster-addresses muster-postgresql muster-replica; do enable_if_new $unit.service multi-user.target; done
  enable_if_new muster-dump.timer timers.target
  install_files
  update_config

  [ -e "$runtime/changed" ] || return 0
  if_enabled restart muster-addresses.service
  # This one also has Patroni read its configuration again.
  if_enabled restart muster-postgresql.service
  # These two start their scripts afresh each time, and may be in the middle of their work.
  if_enabled start muster-replica.service
  if_enabled start muster-dump.timer
  rm "$runtime/changed"
}
