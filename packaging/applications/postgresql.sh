# Patroni creates the database, so the package must not.
echo 'create_main_cluster = false' | save /etc/postgresql-common/createcluster.d/patroni.conf 644 root
install_packages patroni postgresql python3-etcd python3-idna avahi-daemon libnss-mdns

step 'configuring Patroni'
# No boot may start Patroni on a database that a power cut left unfinished.
systemctl --quiet disable patroni
agent cert issue "patroni-$name" --gateway --role /service/:rw --for postgres
etcd=$(agent env --format patroni --cert "patroni-$name")
superuser=$(secret postgresql/superuser)
replicator=$(secret postgresql/replicator)
api=$(secret postgresql/api)
version=$(ls -v /usr/lib/postgresql | tail -n 1)
bin=/usr/lib/postgresql/$version/bin data=/var/lib/postgresql/$version/patroni

save /etc/patroni/config.yml 640 postgres <<END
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
  # Otherwise a replica that cannot follow fills the cards of all other boards with WAL.
  parameters: {max_slot_wal_keep_size: 1GB}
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
    ttl: 20
    loop_wait: 6
    retry_timeout: 7
    postgresql:
      use_pg_rewind: true
      # Otherwise a vacuum on the primary cancels a replica's dump.
      parameters: {hot_standby_feedback: "on"}
END
save /etc/systemd/system/patroni.service.d/muster.conf 644 root <<END
[Unit]
Wants=muster-quorum.target
After=muster-quorum.target
[Service]
RestartSec=5
ExecStartPre=/usr/local/sbin/muster-replica before-start $data
END

save /usr/local/sbin/muster-replica 755 root <<'END'
@MUSTER-REPLICA@
END
save /etc/systemd/system/muster-replica.service 644 root <<END
[Unit]
Description=Copy the database again if this replica cannot catch up
[Service]
ExecStart=sh -c 'while sleep 45; do /usr/local/sbin/muster-replica check $data; done'
[Install]
WantedBy=multi-user.target
END

save /usr/local/sbin/muster-addresses 755 root <<'END'
#!/usr/bin/python3
"""Tells Patroni and its clients where the boards are. The name of a board that is off takes 5 s to fail."""
import http.client, json, os, re, shutil, subprocess, time

CONFIG, SERVICE = "/etc/patroni/config.yml", "/cards/postgresql/service"

def run(*command, stdin=None, check=True):
    return subprocess.run(command, input=stdin, check=check, stdout=subprocess.PIPE, text=True, timeout=60).stdout

def get(key):
    return run("agent", "etcdctl", "get", "--print-value-only", key).removesuffix("\n")

def host(board):
    # PostgreSQL and Patroni listen on IPv4 only.
    return board["address"] if re.fullmatch(r"[\d.]+", board["address"] or "") else board["name"] + ".local"

def is_primary():
    patroni = http.client.HTTPConnection("127.0.0.1", 8008, timeout=5)
    patroni.request("GET", "/leader")
    with patroni.getresponse() as answer:
        answer.read()
        return answer.status == 200

def tell_patroni(own):
    """A replica asks the lost primary at this address before it takes over."""
    with open(CONFIG) as file:
        old = file.read()
    new = re.sub(r"(?<=connect_address: )\S+(?=:8008\n)", host(own), old)
    if new != old:
        with open(CONFIG + ".address", "w") as file:
            shutil.chown(file.name, group="postgres")
            file.write(new)
            file.flush()
            os.fsync(file)
        os.rename(file.name, CONFIG)
        run("systemctl", "reload", "patroni")

def tell_clients(own, boards, expected):
    boards = sorted((b for b in boards if not b["left"]), key=lambda b: (b["id"] != own["id"], not b["alive"], b["name"]))
    password = get("/cards/postgresql/superuser")
    service = f"# Boards in this file: {len(boards)}; in the profile: {expected}. Fetch it again after a new board joins.\n"
    service += "".join(f"""[{title}]
host={",".join(hosts)}
user=postgres
password={password}
target_session_attrs=read-write
connect_timeout={seconds}
keepalives_idle=6
keepalives_interval=3
keepalives_count=2
tcp_user_timeout=12000
""" for title, hosts, seconds in [("main", map(host, boards), 1), ("by-name", (b["name"] + ".local" for b in boards), 3)])
    if get(SERVICE) != service:
        run("agent", "etcdctl", "put", SERVICE, stdin=service)

os.umask(0o027)
said = None
while True:
    try:
        # First, because a reload would end a Patroni that does not answer yet.
        primary = is_primary()
        status = json.loads(run("agent", "status", "-o", "json", check=False))
        tell_patroni(status["board"])
        if primary:
            tell_clients(status["board"], status["boards"], status["fleet"]["boards_expected"])
        said = None
    except (OSError, ValueError, http.client.HTTPException, subprocess.SubprocessError) as error:
        if str(error) != said:
            print("retrying after an error:", said := str(error), flush=True)
    time.sleep(10)
END
save /etc/systemd/system/muster-addresses.service 644 root <<END
[Unit]
Description=Tell Patroni and its clients where the boards are
[Service]
ExecStart=/usr/local/sbin/muster-addresses
Restart=always
RestartSec=10
[Install]
WantedBy=multi-user.target
END

install --directory --group=postgres --mode=2750 /var/backups/postgresql
save /usr/local/sbin/muster-dump 755 root <<'END'
#!/bin/bash
# Dumps all databases once a day. The timer runs hourly, so that a dump that fails is soon tried again.
set -euo pipefail
export LC_ALL=C
umask 027
cd /var/backups/postgresql
[ -z "$(find tried -mmin -1410 ! -newermt now 2>/dev/null)" ] || exit 0

finish() {
  rm -f unfinished
  echo "$2"
  agent etcdctl put "/cards/postgresql/dumps/$(hostname)" "$(date --utc +%FT%TZ): $2" >/dev/null
  exit "$1"
}
size() { stat --format=%s "$1" 2>/dev/null || echo 0; }
# Syncing a whole dump at once would stop etcd's writes on a slow card, and Patroni would demote the primary.
write_in_pieces() { dd of="$1" bs=256K iflag=fullblock oflag=dsync status=none; }

# The dump of a replica that is far behind would look like today's data.
ready=$(python3 -c 'import http.client; patroni = http.client.HTTPConnection("127.0.0.1", 8008, timeout=30)
patroni.request("OPTIONS", "/read-only?lag=100MB"); print(patroni.getresponse().status)' 2>/dev/null) || true
[ "$ready" != 503 ] || finish 1 'not saved: PostgreSQL on this board is not running, or is far behind the primary'

# After a power cut, this may be a second name of a finished dump.
rm -f unfinished
# Three dumps and an unfinished one take at most a quarter of the file system.
limit=$(df --block-size=1 --output=size,avail . | awk 'NR == 2 { printf "%.0f", $1 / 16 < $2 / 2 ? $1 / 16 : $2 / 2 }')
header=$(runuser --user=postgres -- psql -XAtc 'SELECT system_identifier FROM pg_control_system()' 2>&1) || finish 1 "not saved: $header"
header="-- Database system identifier: ${header##*$'\n'}"
# Blank cards draw their own passwords for these two roles, which a restore must leave alone.
failed=
said=$({ { echo "$header"; runuser --user=postgres -- pg_dumpall --lock-wait-timeout=10min; } |
  sed -E '1,/^\\connect /{/^(CREATE|ALTER) ROLE (postgres|replicator)(;| WITH )/d}' |
  gzip | head --bytes="$limit" | write_in_pieces unfinished; } 2>&1) || failed=yes
if [ "$(size unfinished)" -ge "$limit" ]; then
  touch tried
  finish 1 "not saved: the dump needs more than the $limit bytes that this card can spare; use pg_dumpall on another computer"
fi
[ -z "$failed" ] || finish 1 "not saved: $said"
awk 'copy && $0 != "\\." { rows = 1; exit } { copy = /^COPY .* FROM stdin;$/ } END { exit !rows }' < <(zcat unfinished) ||
  finish 0 'not saved: the databases have no rows'

sync unfinished
# If the fleet has started over, the earlier dumps may be all that is left of the old database.
if [ -e newest.sql.gz ] && [ "$(zcat newest.sql.gz 2>/dev/null | head -n 1)" != "$header" ]; then
  kept=$(mktemp --directory kept.XXXXXX)
  chmod g+rx "$kept"
  for dump in {largest,previous,newest}.sql.gz; do [ ! -e "$dump" ] || mv "$dump" "$kept"; done
  sync "$kept"
fi
# A database that has lost most of its rows must not push out all good dumps.
[ "$(size unfinished)" -lt "$(size largest.sql.gz)" ] || ln --force unfinished largest.sql.gz
[ ! -e newest.sql.gz ] || ln --force newest.sql.gz previous.sql.gz
mv unfinished newest.sql.gz
touch tried
sync .
finish 0 "saved $(size newest.sql.gz) bytes; the largest dump has $(size largest.sql.gz)"
END
save /etc/systemd/system/muster-dump.service 644 root <<END
[Unit]
Description=Dump PostgreSQL's databases
[Service]
Type=oneshot
ExecStart=/usr/local/sbin/muster-dump
Nice=19
TimeoutStartSec=12h
END
save /etc/systemd/system/muster-dump.timer 644 root <<END
[Timer]
OnActiveSec=10min
OnUnitInactiveSec=1h
# Boards that boot together should not all keep their cards busy at the same time.
RandomizedDelaySec=30min
[Install]
WantedBy=timers.target
END
systemctl daemon-reload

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
      step "stopped, because this card has PostgreSQL $version and the fleet has $wanted. Flash it with the primary's image"
      sleep 30
    elif has_key leader; then
      step 'waiting for the primary to report its version'
    elif [ -n "$identifier" ] || has_key config; then
      step 'waiting for a board that has the database; if all are lost, see "Restore a dump" in the recipe'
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
  systemctl start patroni muster-addresses
}

patroni_log() { journalctl --boot --identifier=patroni --output=cat "$@"; }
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
flush
systemctl --quiet enable --now patroni muster-addresses muster-replica muster-dump.timer

until get postgresql/service | grep -q .; do
  step 'waiting for the primary to store the service file'
  sleep 3
done
