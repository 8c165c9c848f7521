package containers

import (
	"context"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// holdBaseBackup stops one copy of the database when it has all files, of which a power cut would leave some empty.
// Until they are synced, the manifest has a temporary name.
const holdBaseBackup = `#!/bin/sh
/usr/lib/postgresql/*/bin/pg_basebackup "$@" || exit
cd /var/lib/postgresql
[ -e hold ] || exit 0
rm hold; cd */patroni; mv backup_manifest backup_manifest.tmp; truncate --size=0 base/5/[0-9]*
touch /dev/shm/held; exec sleep infinity
`

// TestCardsPostgreSQLStaleReplica keeps a board off until the others have removed the WAL that it needs: first a replica,
// which also loses power while it copies the database, and then the primary.
func TestCardsPostgreSQLStaleReplica(t *testing.T) {
	testtier.Extended(t)
	o := newCardOwner(t, 3)
	_, db := o.preparePostgreSQL()
	for _, b := range o.boards {
		b.WriteFile("/etc/patroni_env.conf", []byte("PATRONI_POSTGRESQL_BIN_PG_BASEBACKUP=/usr/local/bin/held-copy\n"), 0o644)
		b.WriteFile("/usr/local/bin/held-copy", []byte(holdBaseBackup), 0o755)
	}
	o.switchOn(o.boards...)
	o.awaitProgress(3, setupFinished)
	o.types(db.firstWrite)
	db.add("on three boards", 2)
	db.await("the WAL is bounded", "SELECT setting FROM pg_settings WHERE name = 'max_slot_wal_keep_size'", 1024)

	primary := db.primary()
	replica := o.boards[(slices.Index(o.boards, primary)+1)%3]
	awaitOnCard(t, replica, "/var/lib/muster/checks.json")
	must(t, replica, "touch", "/var/lib/postgresql/hold")
	replica.PowerCut()
	db.outrun()
	db.add("while a replica is off", 1)
	o.switchOn(replica)
	outside.Eventually(t, "the stale replica accepts connections", takeOver, func(ctx context.Context) error {
		_, err := try(ctx, replica, "pg_isready")
		return err
	})
	o.awaitStatus("started to fail")
	awaitPrinted(t, replica, dumpAgain+"; "+o.commands("Backups")[0], "far behind the primary")
	awaitHeld(t, replica)
	replica.PowerCut()
	o.switchOn(replica)
	db.add("after the replica has copied the database", 2)
	must(t, replica, "runuser", "--user=postgres", "--", "pg_dumpall")
	db.await("no slot stays invalid", invalidSlots, 0)

	primary.PowerCut()
	db.add("after a failover", 1)
	db.outrun()
	db.add("while the former primary is off", 1)
	o.switchOn(primary)
	// Patroni tries pg_rewind only once, and the replica's errors soon push that out of the last lines of the journal.
	defer func() {
		text, _, _ := primary.Exec(t.Context(), "journalctl", "--boot", "--unit=patroni", "--output=cat",
			"--grep=rewind|crash recovery|Exception|Local timeline")
		t.Logf("Patroni on the former primary:\n%s", text)
	}()
	// Its rewound database never accepts connections, so the service waits for two minutes first.
	outside.Eventually(t, "the former primary sets its database aside", setupLimit, func(ctx context.Context) error {
		_, err := try(ctx, primary, "journalctl", "--boot", "--unit=muster-postgresql", "--grep=set the database aside")
		return err
	})
	db.add("after the former primary has copied the database", 2)
	o.awaitStatus("^All is well")
	outside.Eventually(t, "the old database is removed", takeOver, func(ctx context.Context) error {
		_, err := try(ctx, replica, "sh", "-c", "! ls -d /var/lib/postgresql/*/patroni.stale")
		return err
	})
}

// outrun writes more WAL than the primary keeps, with a lower bound in place of a gigabyte or half an hour.
func (n *notes) outrun() {
	o := n.owner
	o.t.Helper()
	o.types(n.command("ALTER SYSTEM SET max_slot_wal_keep_size = '128MB'"), n.command("ALTER SYSTEM SET wal_keep_size = '128MB'"),
		n.command("SELECT pg_reload_conf()"))
	n.await("the earlier notes", "SELECT count(*) FROM notes", n.written)
	const segments = 12
	o.types(n.command(strings.Repeat("INSERT INTO notes VALUES ('missed'); SELECT pg_switch_wal();", segments)),
		n.command("CHECKPOINT"))
	n.written += segments
}
