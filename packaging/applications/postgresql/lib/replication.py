"""Makes replication synchronous, and has replicas verify their primary."""
import json
import re

import etcd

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


def verifying_primary(text, keys):
    """Returns the configuration with channel binding if both ends have TLS. A primary of an older version has none."""
    both = 'ssl: "on"' in text and "\nchannel_binding=require\n" in keys.value("/cards/postgresql/service")
    return re.sub(r'(\{username: replicator, password: "[^"]*")(, channel_binding: require)?\}',
                  r"\1, channel_binding: require}" if both else r"\1}", text)
