"""Tables for the decisions of muster-postgresql. TestPostgreSQLDecisions runs them."""
import base64
import io
import json
import sys
import unittest
from unittest import mock

import dumps
import etcd
import passwords
import promotion
import replication
from promotion import SEAL, SYNC

CONFIG = """restapi:
  authentication: {username: patroni, password: "own"}
postgresql:
  parameters: {ssl: "on"}
  authentication:
    superuser: {username: postgres, password: "own"}
    replication: {username: replicator, password: "own"}
"""


def keys(values, version=1, revision=5, cluster=7):
    return etcd.Keys(cluster, [{"key": base64.b64encode(key.encode()), "value": base64.b64encode(value.encode()),
                                "version": version, "mod_revision": revision} for key, value in values.items()])


def config_after(expulsions):
    return CONFIG + (f"{passwords.COMMENT} {expulsions}\n" if expulsions else "")


def passwords_after(expulsions):
    return keys({**dict.fromkeys(passwords.USERS, "stored"), passwords.EXPULSIONS: expulsions})


class Promotion(unittest.TestCase):
    def test_seal(self):
        sealed = {SEAL: "7 1 5 0", SYNC: "{}"}
        mended = {SYNC: promotion.only_candidate("me")}
        for name, found, is_primary, want in [
            ("nothing has changed", keys(sealed), True, {}),
            ("another synchronous replica", keys(sealed, revision=6), False, {SEAL: "7 2 6 0"}),
            ("more WAL", keys({**sealed, "/service/main/status": '{"optime": 3145728}'}), False, {SEAL: "7 2 5 3"}),
            ("a replica after a restore", keys(sealed, version=4, revision=9), False, {}),
            ("a replica after a recovery", keys(sealed, cluster=8), False, {}),
            ("a replica without a seal", keys({}), False, {}),
            ("the primary after a restore", keys(sealed, version=4), True, {SEAL: "7 5 5 0", **mended}),
            ("the primary after a recovery", keys(sealed, cluster=8), True, {SEAL: "8 2 5 0", **mended}),
            ("the first primary", keys({}), True, {SEAL: "7 1 0 0", **mended}),
        ]:
            with self.subTest(name):
                self.assertEqual(promotion.seal_changes(found, "me", is_primary), want)

    def test_position(self):
        replica = {"role": "replica", "state": "running", "timeline": 2,
                   "xlog": {"received_location": None, "replayed_location": 8}}
        for change, want in [({}, (2, 8)), ({"xlog": {"received_location": 9, "replayed_location": 8}}, (2, 9)),
                             ({"role": "primary"}, None), ({"state": "starting"}, None), ({"timeline": None}, None)]:
            with self.subTest(change):
                self.assertEqual(promotion.position({**replica, **change}), want)

    def test_winner(self):
        for name, positions, before, want in [
            ("the most WAL", {"a": (1, 9), "b": (1, 8)}, {}, "a"),
            ("a former primary's own WAL", {"a": (1, 9), "b": (2, 8)}, {}, "b"),
            ("a tie", {"a": (1, 9), "b": (1, 9)}, {}, "b"),
            ("a new card", {"a": (1, 9), "b": promotion.NO_DATABASE}, {}, "a"),
            ("a board does not answer", {"a": (1, 9), "b": None}, {}, None),
            ("a board is still replaying", {"a": (1, 9), "b": (1, 8)}, {"b": (1, 7)}, None),
        ]:
            with self.subTest(name):
                self.assertEqual(promotion.winner(positions, {**positions, **before}), want)


class Gateway:
    """Stands in for a connection to etcd's JSON gateway, which has an intact seal."""

    def __init__(self, login_error):
        self.login_error = login_error
        self.answer = None

    def request(self, _method, path, _body, headers):
        if path.endswith("/authenticate"):
            self.answer = (400, {"message": self.login_error}) if self.login_error else (200, {"token": "t"})
        elif headers or "not enabled" in self.login_error:
            self.answer = 200, {"header": {"cluster_id": "7"}, "kvs": [{"key": base64.b64encode(SEAL.encode()).decode(),
                                "value": base64.b64encode(b"7 1 5 0").decode(), "version": "1"}]}
        else:
            self.answer = 400, {"message": "etcdserver: user name is empty"}

    def getresponse(self):
        response = io.BytesIO(json.dumps(self.answer[1]).encode())
        response.status = self.answer[0]
        return response


class Guard(unittest.TestCase):
    def read_seal(self, login_error):
        yaml = mock.Mock()
        yaml.safe_load.return_value = {"etcd3": {**dict.fromkeys(["cacert", "cert", "key", "username", "password"], ""),
                                                 "hosts": ["etcd"]}}
        with mock.patch.dict(sys.modules, yaml=yaml), mock.patch("config.read"), mock.patch("ssl.SSLContext"), \
                mock.patch("http.client.HTTPSConnection", return_value=Gateway(login_error)):
            return etcd.read_as_patroni(SEAL)

    def test_access_control_on_and_off(self):
        for login_error in "", "etcdserver: authentication is not enabled":
            with self.subTest(login_error):
                self.assertTrue(promotion.is_intact(self.read_seal(login_error)))

    def test_a_refused_login_is_reported(self):
        with self.assertRaisesRegex(OSError, "authentication failed"):
            self.read_seal("etcdserver: authentication failed, invalid user ID or password")


class Passwords(unittest.TestCase):
    def test_what_the_primary_stores(self):
        for name, seen, stored, own, secret, want, want_passwords in [
            ("no expulsion", [], "", "", {}, None, None),
            ("an expulsion", ["x"], "", "", {}, "x", "new"),
            ("a board still has the old secret", ["x"], "", "", {"waits_for": ["pi"]}, None, None),
            ("a rotation is open", ["x"], "", "", {"phase": "both"}, None, None),
            ("it is handled", ["x"], "x", "", {}, None, None),
            ("a second one", ["x", "y"], "x", "x", {}, "x y", "new"),
            ("the primary has joined later", [], "x", "x", {}, None, None),
            ("an older snapshot", ["x"], "", "x", {}, "x", "own"),
            ("an older snapshot, and a later primary", [], "", "x", {}, "x", "own"),
            ("an older snapshot, and another expulsion", ["x", "y"], "", "x", {}, "x y", "new"),
        ]:
            with self.subTest(name):
                got = passwords.to_store(passwords_after(stored), {"phase": "settled", "expulsions": seen, **secret},
                                         config_after(own))
                self.assertEqual(got.pop(passwords.EXPULSIONS, None), want)
                if want_passwords == "new":
                    self.assertEqual([len(password) for password in set(got.values())], [32] * 3)
                else:
                    self.assertEqual(got, dict.fromkeys(passwords.USERS, "own") if want_passwords else {})

    def test_boards_follow_only_newer_passwords(self):
        for stored, own, follows in [("", "", False), ("x", "", True), ("x", "x", False), ("x y", "x", True), ("", "x", False)]:
            with self.subTest((stored, own)):
                want = config_after(stored).replace('"own"', '"stored"') if follows else config_after(own)
                self.assertEqual(passwords.following(passwords_after(stored), config_after(own)), want)

    def test_a_password_that_cannot_be_replaced_is_reported(self):
        edited = CONFIG.replace('{username: postgres, password: "own"}', "{username: postgres, password: own}")
        with mock.patch("board.report") as report:
            self.assertEqual(passwords.follow(passwords_after(""), edited), edited)
            report.assert_not_called()
            with self.assertRaises(ValueError):
                passwords.follow(passwords_after("x"), edited)
            self.assertRegex(" ".join(report.call_args.args), "^failing an expelled board .* password of postgres")
            self.assertIn("stored", passwords.follow(passwords_after("x"), CONFIG))
            report.assert_called_with("failing", None)

    def test_verifier(self):
        stored = passwords.verifier("pencil", b"salt", 4096)
        self.assertTrue(passwords.verifies(stored, "pencil"))
        self.assertFalse(passwords.verifies(stored, "pen"))
        self.assertFalse(passwords.verifies("md5abc", "pencil"))


class Replication(unittest.TestCase):
    def test_the_owners_choice_stays(self):
        self.assertEqual(replication.with_synchronous_mode({"ttl": 20}), {"ttl": 20, "synchronous_mode": True})
        for chosen in [{"synchronous_mode": False}, {"synchronous_mode": "quorum"},
                       {"postgresql": {"parameters": {"synchronous_standby_names": "*"}}}]:
            self.assertEqual(replication.with_synchronous_mode(chosen), chosen)

    def test_a_replica_that_left_before_it_was_recorded_is_dropped(self):
        on, alone = '{"synchronous_mode": true}', promotion.only_candidate("me")
        for name, settings, sync, waits, want in [
            ("commits wait for a replica that is gone", on, alone, "t", {"leader": "me", "sync_standby": "nobody"}),
            ("commits do not wait", on, alone, "f", None),
            ("Patroni has recorded the replica", on, '{"leader": "me", "sync_standby": "pi"}', "t", None),
            ("the owner names the replicas", "{}", "{}", "t", None),
        ]:
            with self.subTest(name), mock.patch("board.sql", return_value=waits), mock.patch("etcd.write") as write, \
                    mock.patch("builtins.print"):
                replication.drop_lost_replica(keys({replication.CONFIG: settings, SYNC: sync}), "me")
                self.assertEqual(json.loads(write.call_args.args[0][SYNC]) if write.called else None, want)

    def test_channel_binding_needs_tls_at_both_ends(self):
        tls = keys({"/cards/postgresql/service": "[main]\nchannel_binding=require\n"})
        bound = CONFIG.replace('replicator, password: "own"', 'replicator, password: "own", channel_binding: require')
        plain = CONFIG.replace('ssl: "on"', "")
        for text, found, want in [(CONFIG, tls, bound), (bound, tls, bound), (bound, keys({}), CONFIG), (plain, tls, plain)]:
            self.assertEqual(replication.verifying_primary(text, found), want)


class Dumps(unittest.TestCase):
    def test_overdue(self):
        for hours, running, failure, want in [
            (48, 99, "not saved: no room", None),
            (49, 1, "", None),
            (49, 2, "", "the last one is 2 days old"),
            (2160, 0, "not saved: no room", "the last one is 90 days old, and the last attempt was not saved: no room"),
        ]:
            self.assertEqual(dumps.overdue(hours * dumps.HOUR, running * dumps.HOUR, failure), want)


unittest.main()
