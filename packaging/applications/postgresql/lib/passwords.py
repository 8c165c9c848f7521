"""Replaces the setup's three passwords after an expulsion, because the expelled board knows them.

The primary stores new passwords in etcd, with the names of the expulsions that they answer. Every board copies both into
Patroni's configuration. The primary then changes the roles, and each board ends the old sessions once its own database has
that change. Passwords are copied only together with a new name, so those that the owner has changed by hand stay.
"""
import base64
import hashlib
import hmac
import os
import pathlib
import re
import secrets

import board
import config
import etcd

EXPULSIONS = "/cards/postgresql/expulsions"
USERS = {"/cards/postgresql/superuser": "postgres", "/cards/postgresql/replicator": "replicator",
         "/cards/postgresql/api": "patroni"}
COMMENT = "# These passwords were generated after the expulsions:"
# The expulsions after which this board has ended the old sessions.
LOCKED_OUT = pathlib.Path("/var/lib/muster-setup/locked-out")


def expulsions_in(text):
    found = re.search(f"^{COMMENT}(.*)$", text, re.MULTILINE)
    return set(found[1].split()) if found else set()


def listed(expulsions):
    return " ".join(sorted(expulsions))


def to_store(keys, secret, text):
    """Returns the keys that the primary has to write. secret is the part of Muster's status about the fleet's secret."""
    # Until the last board has given up the old secret, the expelled board could read the new passwords.
    if secret["phase"] != "settled" or secret.get("waits_for"):
        return {}
    stored, own = set(keys.value(EXPULSIONS).split()), expulsions_in(text)
    known = stored | own | set(secret.get("expulsions", []))
    if stored == known:
        return {}
    # If this board's passwords are current, etcd was restored from an older snapshot, and clients can keep theirs.
    values = {key: config.password(text, user) if own == known else secrets.token_hex(16) for key, user in USERS.items()}
    return {**values, EXPULSIONS: listed(known)}


def replace_after_expulsion(keys, status, text):
    values = to_store(keys, status["fleet"]["secret"], text) if status["fleet"] else {}
    if values and etcd.write(values, keys, unchanged=[EXPULSIONS]):
        print("stored the passwords that no expelled board knows", flush=True)


def following(keys, text):
    """Returns the configuration with the passwords in etcd, if those are newer."""
    stored = set(keys.value(EXPULSIONS).split())
    if not stored > expulsions_in(text) or not all(map(keys.value, USERS)):
        return text
    for key, user in USERS.items():
        text = config.with_password(text, user, keys.value(key))
    return re.sub(f"^{COMMENT}.*\n?", "", text, flags=re.MULTILINE).rstrip("\n") + f"\n{COMMENT} {listed(stored)}\n"


def follow(keys, text):
    """Is like following, but warns in the status if the owner's edits are in the way."""
    try:
        new = following(keys, text)
    except ValueError as error:
        board.report("failing", f"an expelled board may still have access to PostgreSQL: {error}")
        raise
    if new != text:
        board.report("failing", None)
    return new


def verifier(password, salt, rounds):
    """Returns what PostgreSQL stores for a password, as in RFC 5803. Unlike the password, it may end up in a log."""
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, rounds)
    stored = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    server = hmac.digest(salted, b"Server Key", "sha256")
    return "SCRAM-SHA-256$%d:%s$%s:%s" % (rounds, *(base64.b64encode(part).decode() for part in (salt, stored, server)))


def verifies(stored, password):
    found = re.match(r"SCRAM-SHA-256\$(\d+):([^$]+)\$", stored)
    return bool(found) and verifier(password, base64.b64decode(found[2]), int(found[1])) == stored


def lock_out(text, is_primary):
    expulsions = listed(expulsions_in(text))
    if expulsions == (LOCKED_OUT.read_text() if LOCKED_OUT.exists() else "") or not expulsions:
        return
    stored = board.sql("SELECT rolpassword FROM pg_authid WHERE rolname = 'replicator'")
    if not verifies(stored, config.password(text, "replicator")):
        if not is_primary:
            return
        changes = "".join(f"ALTER ROLE {user} PASSWORD '{verifier(config.password(text, user), os.urandom(16), 4096)}';"
                          for user in ("postgres", "replicator"))
        # The synchronous replica may be the expelled board.
        board.sql(f"SET synchronous_commit = local; BEGIN; {changes} COMMIT;")
    board.sql("""SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE usename IN ('postgres', 'replicator') AND client_addr IS NOT NULL""")
    board.save(LOCKED_OUT, expulsions, 0o600, "root")
    print("ended the sessions that had the old passwords", flush=True)
