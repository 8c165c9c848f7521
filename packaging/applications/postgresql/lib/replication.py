"""Makes replication synchronous, and has replicas verify their primary."""
import json
import re

import board
import etcd
from promotion import LEADER, SYNC

CONFIG = "/service/main/config"
DATABASE = "/service/main/initialize"
# The identifier of the database that has been given the default. The owner may change the setting afterwards.
DEFAULTED = "/cards/postgresql/synchronous"


def with_synchronous_mode(settings):
    """Returns Patroni's settings with the default, unless the owner has chosen."""
    if "synchronous_standby_names" in ((settings.get("postgresql") or {}).get("parameters") or {}):
        return settings
    return {"synchronous_mode": True, **settings}


def make_synchronous(keys):
    database = keys.value(DATABASE)
    if not database or not keys.value(CONFIG) or keys.value(DEFAULTED) == database:
        return
    settings = json.dumps(with_synchronous_mode(keys.json(CONFIG)))
    etcd.write({CONFIG: settings, DEFAULTED: database}, keys, unchanged=[CONFIG, DATABASE])


def drop_lost_replica(keys, name):
    """Keeps commits from waiting for ever, if the last replica has left before Patroni recorded it as synchronous.

    Patroni 3.0.2 changes PostgreSQL's setting only if its choice differs from its record, and both are then empty. So this
    records a name that no board has, which makes no board a candidate for a failover.
    """
    if keys.json(CONFIG).get("synchronous_mode") is not True or keys.json(SYNC).get("sync_standby"):
        return
    if board.sql("""SELECT current_setting('synchronous_standby_names') NOT IN ('', '*')
            AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')""") != "t":
        return
    if etcd.write({SYNC: json.dumps({"leader": name, "sync_standby": "nobody"})}, keys, unchanged=[SYNC, LEADER]):
        print("asking Patroni to stop waiting for a replica that has left", flush=True)


def verifying_primary(text, keys):
    """Returns the configuration with channel binding if both ends have TLS. A primary of an older version has none."""
    both = 'ssl: "on"' in text and "\nchannel_binding=require\n" in keys.value("/cards/postgresql/service")
    return re.sub(r'(\{username: replicator, password: "[^"]*")(, channel_binding: require)?\}',
                  r"\1, channel_binding: require}" if both else r"\1}", text)
