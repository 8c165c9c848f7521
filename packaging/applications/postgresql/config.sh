# shellcheck shell=sh disable=SC2154 # The scripts setup and setup.sh define the variables.
# Writes Patroni's configuration. It has the board's own values, so an update changes lines instead of replacing the file.

config=/etc/patroni/config.yml
certificate=/etc/patroni/server.pem
guard='  pre_promote: /usr/local/sbin/muster-postgresql may-promote'
parameters="  parameters: {max_slot_wal_keep_size: 1GB, ssl: \"on\", ssl_cert_file: $certificate, ssl_key_file: $certificate}"

# Debian's generated certificate would do, but the clones of an image can share its key.
make_certificate() {
  [ -s $certificate ] || save $certificate 640 postgres openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 \
    -nodes -keyout - -days 36500 -subj "/CN=$name"
}

# write_config FILE
write_config() {
  make_certificate
  etcd=$(agent env --format patroni --cert "patroni-$name")
  superuser=$(secret postgresql/superuser)
  replicator=$(secret postgresql/replicator)
  api=$(secret postgresql/api)
  save "$1" 640 postgres <<END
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
$guard
  # Without the limit, a replica that cannot follow fills the cards of all other boards with WAL.
$parameters
  authentication:
    superuser: {username: postgres, password: "$superuser"}
    replication: {username: replicator, password: "$replicator"}
  pg_hba:
    - local all all peer
    - local replication replicator scram-sha-256
    - hostssl all all samenet scram-sha-256
    - hostssl replication replicator samenet scram-sha-256
bootstrap:
  initdb: [encoding: UTF8, locale: C.UTF-8, data-checksums]
  dcs:
    ttl: 20
    loop_wait: 6
    retry_timeout: 7
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
      # Otherwise a vacuum on the primary cancels a replica's dump.
      parameters: {hot_standby_feedback: "on"}
END
}

# The cards of 0.5.0 and earlier wrote a configuration without TLS and without the guard.
without_old_parameters() {
  sed -e '/^  # Otherwise a replica that cannot follow/d' -e '/^  parameters: {max_slot_wal_keep_size: 1GB}$/d' $config
}

migrated_config() {
  without_old_parameters | sed -e 's/^    - host \(.* samenet scram-sha-256\)$/    - hostssl \1/' \
    -e "s|^  use_unix_socket: true\$|&\\n$guard\\n$parameters|"
}

# The owner's other edits do not matter. But our certificate must not take the place of one that clients verify.
can_migrate_config() {
  for line in '  use_unix_socket: true' '    - host all all samenet scram-sha-256' \
    '    - host replication replicator samenet scram-sha-256'; do
    grep -qxF "$line" $config || return 1
  done
  ! without_old_parameters | grep -Eq '^  (parameters|pre_promote):' &&
    ! grep -qs '^ssl' "$data/postgresql.conf" "$data/postgresql.base.conf"
}

update_config() {
  if grep -qxF "$guard" $config; then
    record migrated $config
    rm -f $config.new
  elif ! is_recorded migrated $config; then
    agent wait --for writes --timeout infinity
    name=$(sed -n 's/^name: *"\?\([^"]*\)"\?$/\1/p' $config)
    # Until there is a seal, the guard would forbid a failover to this board.
    /usr/local/sbin/muster-postgresql first-seal
    if can_migrate_config; then
      make_certificate
      touch "$runtime/changed"
      save $config 640 postgres migrated_config
    else
      write_config $config.new
    fi
    record migrated $config
  fi
  report_if_edited $config
}
