"""Keeps Patroni from promoting an outdated replica after etcd's data was restored or recovered.

Patroni learns from etcd which replica has all commits. A snapshot names the one that had them when it was taken, and
Patroni cannot tell. So the boards keep a seal beside Patroni's keys, whose value names the cluster and the key's own
version. They renew it whenever Patroni's keys change. A restore then writes an old value as a new version, and a recovery
creates another cluster. Either breaks the seal.

While the seal is broken, Patroni's pre_promote script forbids a promotion, unless the board was chosen: by the owner, or
because all boards have answered and none has more WAL. A running primary mends the seal.
"""
import concurrent.futures
import http.client
import json
import time

import board
import etcd

SEAL = "/service/main/muster-seal"
LEADER = "/service/main/leader"
SYNC = "/service/main/sync"
FAILOVER = "/service/main/failover"
# muster-replica writes this file too, when the owner has chosen this board.
CHOSEN = board.RUNTIME / "chosen"
CHOICE_SECONDS = 120
NO_DATABASE = (0, 0)


def summary(keys):
    """Changes with the synchronous replica. For asynchronous replication, it also changes with each megabyte of WAL."""
    return [str(keys.revision(SYNC)), str(keys.json("/service/main/status").get("optime", 0) >> 20)]


def next_seal(keys):
    return " ".join([keys.cluster, str(keys.version(SEAL) + 1), *summary(keys)])


def is_intact(keys):
    return keys.value(SEAL).split()[:2] == [keys.cluster, str(keys.version(SEAL))]


def only_candidate(name):
    return json.dumps({"leader": name, "sync_standby": None})


def seal_changes(keys, name, is_primary):
    if is_intact(keys):
        return {SEAL: next_seal(keys)} if keys.value(SEAL).split()[2:] != summary(keys) else {}
    if is_primary:
        # Patroni adds the synchronous replica again in its next loop.
        return {SEAL: next_seal(keys), SYNC: only_candidate(name)}
    return {}


def keep_seal(keys, name, is_primary):
    changes = seal_changes(keys, name, is_primary)
    if changes and etcd.write(changes, keys, unchanged=[SEAL, LEADER]) and is_primary:
        CHOSEN.unlink(missing_ok=True)


def first_seal():
    """Seals the keys of a database that is older than this script."""
    keys = etcd.read("/service/main/")
    if not keys.version(SEAL):
        etcd.write({SEAL: next_seal(keys)}, keys, unchanged=[SEAL])


def may_promote():
    if CHOSEN.exists() and time.time() - CHOSEN.stat().st_mtime < CHOICE_SECONDS:
        return True
    # After a refusal Patroni waits 20 s, so a moment without etcd is worth waiting for.
    for _ in range(3):
        try:
            return is_intact(etcd.read_as_patroni(SEAL))
        except (OSError, http.client.HTTPException):
            time.sleep(1)
    return is_intact(etcd.read_as_patroni(SEAL))


def position(patroni):
    """Returns the timeline and the end of the WAL of a running replica, and otherwise None."""
    if patroni.get("role") != "replica" or patroni.get("state") != "running" or not patroni.get("timeline"):
        return None
    return patroni["timeline"], max(patroni["xlog"].get(end) or 0 for end in ("received_location", "replayed_location"))


def position_of(other, keys):
    try:
        return position(board.ask_patroni(board.host(other)))
    except ConnectionRefusedError:
        # A board that was flashed again starts Patroni only once there is a primary.
        is_new = "waiting for a board that has the database" in keys.value("/cards/progress/" + other["id"])
        return NO_DATABASE if is_new else None
    except (OSError, ValueError, http.client.HTTPException):
        return None


def winner(positions, before):
    """Returns the ID of the board with the most WAL, or None if that is not certain."""
    # A board that has just started may still be replaying its own WAL.
    if not positions or None in positions.values() or positions != before:
        return None
    return max(positions, key=lambda board_id: (positions[board_id], board_id))


class Election:
    """Chooses a primary while the seal is broken. Every board compares the same positions, and the winner acts."""

    def __init__(self):
        self.before = None
        self.since = None

    def step(self, keys, status, name, patroni):
        if is_intact(keys) or position(patroni) is None or keys.json("/service/main/config").get("pause"):
            self.before = None
            self.since = None
            board.report("primary", None)
            return
        if keys.value(LEADER):
            return
        if keys.json(SYNC).get("leader") != "nobody":
            # Otherwise the boards that the snapshot names would keep taking the leader's key, only to be refused.
            etcd.write({SYNC: only_candidate("nobody")}, keys, unchanged=[SEAL, LEADER])

        boards = {other["id"]: other for other in status["boards"] if not other["left"]}
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            positions = dict(zip(boards, pool.map(lambda other: position_of(other, keys), boards.values())))
        if winner(positions, self.before) == status["board"]["id"]:
            print("asking Patroni to promote this board, because no other has more WAL", flush=True)
            board.RUNTIME.mkdir(exist_ok=True)
            CHOSEN.touch()
            # This is what patronictl failover stores.
            etcd.write({FAILOVER: json.dumps({"member": name})}, keys, unchanged=[SEAL, LEADER])
        self.before = positions

        # After a recovery, the boards take a moment to start their databases.
        self.since = self.since or time.monotonic()
        silent = sorted(boards[board_id]["name"] for board_id, found in positions.items() if found is None)
        is_late = time.monotonic() - self.since > 15
        board.report("primary", "PostgreSQL does not answer on " + ", ".join(silent) if silent and is_late else None)
