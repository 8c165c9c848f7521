"""Reads and changes keys in the fleet's cluster."""
import base64
import http.client
import json
import ssl

import board
import config


class Keys:
    """Some of the cluster's keys, as they were at one moment."""

    def __init__(self, cluster, entries):
        self.cluster = str(cluster)
        self.entries = {base64.b64decode(entry["key"]).decode(): entry for entry in entries}

    def value(self, key):
        return base64.b64decode(self.entries.get(key, {}).get("value", "")).decode(errors="replace")

    def json(self, key):
        return json.loads(self.value(key) or "{}")

    def version(self, key):
        """Counts the writes to a key. This and the revision are 0 for a key that does not exist."""
        return int(self.entries.get(key, {}).get("version", 0))

    def revision(self, key):
        return int(self.entries.get(key, {}).get("mod_revision", 0))


def transaction(conditions, requests):
    # Standard input keeps passwords out of the list of processes.
    lines = "".join(line + "\n" for line in [*conditions, "", *requests, "", ""])
    return json.loads(board.run("agent", "etcdctl", "txn", "--write-out=json", stdin=lines))


def read(*prefixes):
    answer = transaction([], ["get --prefix " + prefix for prefix in prefixes])
    ranges = (response["Response"]["response_range"] for response in answer["responses"])
    return Keys(answer["header"]["cluster_id"], [entry for found in ranges for entry in found.get("kvs", [])])


def write(values, keys, unchanged):
    """Stores all values, unless one of the keys in unchanged has been written since keys was read."""
    return transaction([f'mod("{key}") = "{keys.revision(key)}"' for key in unchanged],
                       [f"put {key} {json.dumps(value)}" for key, value in values.items()]).get("succeeded", False)


def read_as_patroni(key):
    """Reads one key with Patroni's login. That works for the user postgres, and also after Muster has been removed."""
    import yaml  # Only here, because the service that runs all the time does not need it.
    login = yaml.safe_load(config.read())["etcd3"]
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.load_verify_locations(login["cacert"])
    tls.load_cert_chain(login["cert"], login["key"])

    def call(address, path, request, headers):
        connection = http.client.HTTPSConnection(address, context=tls, timeout=5)
        connection.request("POST", path, json.dumps(request), headers)
        with connection.getresponse() as answer:
            if answer.status != 200:
                raise OSError(f"etcd answered {path} with {answer.status}: {answer.read().decode()}")
            return json.load(answer)

    def log_in(address):
        try:
            answer = call(address, "/v3/auth/authenticate", {"name": login["username"], "password": login["password"]}, {})
        except OSError as error:
            # Patroni keeps working after "agent access off", so its failover has to work too.
            if "authentication is not enabled" in str(error):
                return {}
            raise
        return {"Authorization": answer["token"]}

    def read_from(address):
        answer = call(address, "/v3/kv/range", {"key": base64.b64encode(key.encode()).decode()}, log_in(address))
        return Keys(answer["header"]["cluster_id"], answer.get("kvs", []))

    *others, last = login["hosts"]
    for address in others:
        try:
            return read_from(address)
        except (OSError, http.client.HTTPException):
            continue
    return read_from(last)
