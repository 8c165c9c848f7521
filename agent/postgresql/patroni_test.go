package postgresql

import (
	"encoding/json"
	"strings"
	"testing"

	"muster/agent/postgresql/decision"
)

func TestPosition(t *testing.T) {
	const replica = `{"role": "replica", "state": "running", "timeline": 2, "database_system_identifier": "1",
		"xlog": {"received_location": null, "replayed_location": 8}}`
	for change, want := range map[[2]string]decision.Position{
		{"", ""}:                   {Timeline: 2, End: 8},
		{"null", "9"}:              {Timeline: 2, End: 9},
		{"replica", "primary"}:     {},
		{"running", "starting"}:    {},
		{": 2,", ": null,"}:        {},
		{`ier": "1"`, `ier": "2"`}: {},
	} {
		var state patroniState
		if err := json.Unmarshal([]byte(strings.Replace(replica, change[0], change[1], 1)), &state); err != nil {
			t.Fatal(err)
		}
		if got, known := state.position("1"); got != want || known != (want.End > 0) {
			t.Errorf("%q gives %+v, %t", change, got, known)
		}
	}
}

func TestLastError(t *testing.T) {
	const earlier = "2027-01-08 10:00:00.123 UTC [7] FATAL:  could not connect to the primary server\n"
	for line, want := range map[string]string{
		"2027-01-08 10:00:01,600 INFO: no action":                                         "could not connect to the primary server",
		"2027-01-08 10:00:01.600 UTC [8] FATAL:  the database system is starting up":      "could not connect to the primary server",
		"2027-01-08 10:00:01.600 UTC [8] ERROR:  invalid input syntax: \"a private row\"": "could not connect to the primary server",
		"2027-01-08 10:00:01,600 ERROR: Failed to rewind from healthy primary: pi":        "Failed to rewind from healthy primary: pi",
		"2027-01-08 10:00:01,600 ERROR: Error when fetching backup: exited with code=1":   "could not connect to the primary server",
		"2027-01-08 10:00:01,600 ERROR: failed to bootstrap from leader 'pi'":             "could not connect to the primary server",
		"pg_basebackup: error: could not write\x1b[2J":                                    `could not write\x1b[2J`,
		"2027-01-08 10:00:01,600 ERROR: Invalid auth token: abc.12":                       "Invalid auth token",
		"2027-01-08 10:00:01,600 ERROR: bad password=hunter2":                             "bad password=…",
	} {
		if got := lastError(earlier+line+"\n", "", "hunter2"); got != want {
			t.Errorf("%q gives %q, want %q", line, got, want)
		}
	}
}

func TestProcesses(t *testing.T) {
	for line, want := range map[string]decision.Processes{
		"/usr/bin/python3|/usr/bin/patroni|/etc/patroni/config.yml":        {Patroni: true},
		"/usr/bin/python3|-c|from multiprocessing.resource_tracker":        {},
		"/usr/lib/postgresql/17/bin/postgres|-D|/data":                     {PostgreSQL: true},
		"postgres: main: startup recovering 00000001000000000000000A":      {PostgreSQL: true, Recovering: "00000001000000000000000A"},
		"/usr/lib/postgresql/17/bin/postgres|--single|-D|/data":            {Tool: true},
		"/usr/lib/postgresql/17/bin/pg_rewind|-D|/data":                    {Tool: true, Fetching: true},
		"pg_basebackup|--dbname=user=replicator host=10.0.0.2 port=5432":   {Tool: true, Fetching: true, FetchesFrom: "10.0.0.2"},
		"/usr/lib/postgresql/17/bin/pg_rewind|--help":                      {},
		"/usr/lib/postgresql/17/bin/postgres|--version":                    {},
		"/usr/lib/postgresql/17/bin/postgres|--describe-config":            {},
		"/usr/lib/postgresql/17/bin/postgres|-D|/data|-C|wal_segment_size": {},
	} {
		if got := describe([]process{{args: strings.Split(line, "|")}}); got != want {
			t.Errorf("%s: %+v", line, got)
		}
	}
}

func TestVerifier(t *testing.T) {
	stored := newVerifier("pencil")
	if !verifies(stored, "pencil") || verifies(stored, "pen") || verifies("md5abc", "pencil") {
		t.Errorf("%s is not that of one password", stored)
	}
}
