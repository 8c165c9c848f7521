# shellcheck shell=sh disable=SC2154 # The script setup defines the variables.
# Installs PostgreSQL and Patroni from the system's packages, and hands them to muster-postgresql.service.

# shellcheck source=packaging/applications/postgresql/retire.sh
. "$package/postgresql/retire.sh"

config=/etc/patroni/config.yml

foreign_installation() {
  for found in "$config" /etc/postgresql/*/*/postgresql.conf /var/lib/postgresql/*/*/PG_VERSION; do
    [ -e "$found" ] || continue
    echo "a database of its own ($found)"
    return
  done
}

set_up() {
  # Patroni creates the database, so the package must not.
  echo 'create_main_cluster = false' | save /etc/postgresql-common/createcluster.d/patroni.conf 644 root
  install_packages patroni postgresql python3-etcd python3-idna avahi-daemon libnss-mdns

  step 'configuring Patroni'
  # The service writes the rest of the configuration.
  if [ ! -s $config ]; then
    agent cert issue "patroni-$name" --gateway --role /service/:rw --role /cards/postgresql/:rw --for postgres
    chown root /etc/patroni
    save $config 640 postgres agent env --format patroni --cert "patroni-$name"
  fi
  update
  systemctl --quiet enable --now patroni

  while progress=$(agent postgresql progress 2>&1) || progress="step $progress"; do
    case $progress in
    done*) return ;;
    stop*) stop "${progress#* }" ;;
    *) step "${progress#* }" ;;
    esac
    sleep 3
  done
}

# Neither Patroni nor PostgreSQL is restarted, because that would cause a failover.
update() {
  # The owner may have removed the database.
  [ -e $config ] || return 0
  retire_scripts
  # The service runs as postgres, and replaces files in these folders. Those of Patroni keep their owner, because
  # PostgreSQL refuses a key of its own user that a group may read.
  chown postgres /etc/patroni
  dumps=/var/backups/postgresql
  mkdir -p $dumps
  chmod o= $dumps
  [ "$(stat --format=%U $dumps)" != root ] || chown --recursive --no-dereference postgres:postgres $dumps
  install_file sbin/muster-postgresql /usr/local/sbin/muster-postgresql
  install_file systemd/patroni.service.d/muster.conf /etc/systemd/system/patroni.service.d/muster.conf
  reload_units
  remove_scripts
  systemctl --quiet enable --now muster-postgresql
}
