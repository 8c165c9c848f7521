# Patroni creates the database, so the package must not.
mkdir -p /etc/postgresql-common/createcluster.d
echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/patroni.conf
install_packages patroni postgresql python3-etcd python3-idna avahi-daemon libnss-mdns
# No boot may start Patroni on a database that a power cut left unfinished.
systemctl --quiet disable patroni

agent cert issue "patroni-$name" --gateway --role /service/:rw --for postgres
etcd=$(agent env --format patroni --cert "patroni-$name")
superuser=$(secret postgresql/superuser)
replicator=$(secret postgresql/replicator)
api=$(secret postgresql/api)
version=$(ls -v /usr/lib/postgresql | tail -n 1)
bin=/usr/lib/postgresql/$version/bin data=/var/lib/postgresql/$version/patroni

install --group=postgres --mode=640 /dev/null /etc/patroni/config.yml
cat >/etc/patroni/config.yml <<END
scope: main
name: "$name"
$etcd
restapi:
  listen: 0.0.0.0:8008
  connect_address: $name.local:8008
  authentication: {username: patroni, password: "$api"}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: $name.local:5432
  data_dir: $data
  bin_dir: $bin
  use_unix_socket: true
  authentication:
    superuser: {username: postgres, password: "$superuser"}
    replication: {username: replicator, password: "$replicator"}
  pg_hba:
    - local all all peer
    - local replication replicator scram-sha-256
    - host all all samenet scram-sha-256
    - host replication replicator samenet scram-sha-256
bootstrap:
  initdb: [encoding: UTF8, locale: C.UTF-8, data-checksums]
  dcs:
    postgresql: {use_pg_rewind: true}
END
mkdir -p /etc/systemd/system/patroni.service.d
cat >/etc/systemd/system/patroni.service.d/muster.conf <<END
[Unit]
Wants=muster-quorum.target
After=muster-quorum.target
[Service]
RestartSec=5
END
systemctl daemon-reload

# Patroni stores the database's identifier after initdb, and a copy gets it last.
has_database() {
  identifier=$(agent etcdctl get --print-value-only /service/main/initialize) || exit
  "$bin/pg_controldata" "$data" 2>/dev/null | grep -qx "Database system identifier: *$identifier"
}
if [ -e "$data" ] && ! systemctl --quiet is-active patroni && ! has_database; then
  mv --no-target-directory --backup=numbered "$data" "$data.unfinished"
fi
systemctl start patroni
until has_database && pg_isready --quiet; do
  systemctl --quiet is-active patroni || { journalctl --identifier=patroni --output=cat --lines=3; exit 1; }
  sleep 3
done
sync
systemctl --quiet enable patroni

# A connection service file for clients. Boards may overwrite each other's, so each checks its result.
put "postgresql/hosts/$name" "$name.local"
while :; do
  hosts=$(agent etcdctl get --prefix --print-value-only /cards/postgresql/hosts/)
  service=$(printf '%s\n' '[main]' "host=$(echo "$hosts" | paste -sd,)" user=postgres "password=$superuser" \
    target_session_attrs=read-write connect_timeout=3)
  [ "$(get postgresql/service)" != "$service" ] || break
  put postgresql/service "$service"
done
