package containers

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	// deletingRelease is 0.4.0, whose cards could delete the last copy of the database.
	deletingRelease = "e424eb2"
	slowCopies      = "/var/lib/postgresql/slow"
	// slowBaseBackup makes a copy last a quarter of an hour while the file slowCopies exists.
	slowBaseBackup = `#!/bin/sh
[ ! -e ` + slowCopies + ` ] || set -- --max-rate=32k "$@"
exec /usr/lib/postgresql/*/bin/pg_basebackup --checkpoint=fast "$@"
`
	invalidSlots = "SELECT count(*) FROM pg_replication_slots WHERE invalidation_reason IS NOT NULL"
)

// TestCardsPostgreSQLLastCopy starts with a new card, and two that have the user-data of 0.4.0 beside today's package.
// Then it loses the primary twice while a replica is copying, and follows the recipe to get the rows back.
func TestCardsPostgreSQLLastCopy(t *testing.T) {
	testtier.Extended(t)
	o := newCardOwner(t, 3)
	_, db := o.preparePostgreSQL()
	for _, b := range o.boards {
		b.WriteFile("/etc/patroni_env.conf", []byte("PATRONI_POSTGRESQL_BIN_PG_BASEBACKUP=/usr/local/bin/slow-copy\n"), 0o644)
		b.WriteFile("/usr/local/bin/slow-copy", []byte(slowBaseBackup), 0o755)
		b.GiveCard()
	}
	o.mixCards(o.boards[:2], o.boards[2])
	o.types(db.firstWrite)
	db.add("on old and new cards", 2)

	primary := db.primary()
	replicas := slices.DeleteFunc(slices.Clone(o.boards), func(b *Board) bool { return b == primary })
	first, second := replicas[0], replicas[1]
	for _, b := range replicas {
		b.WriteFile(slowCopies, nil, 0o644)
	}
	replicated := db.written
	db.leaveBehind(replicas...)
	emptyFirst, emptySecond := fillCard(t, first, 300), fillCard(t, second, 300)
	for _, b := range replicas {
		o.awaitReport(b, "has no room")
	}
	emptyFirst()
	o.awaitCopy(first)
	emptySecond()
	o.awaitReport(second, "is waiting for "+cardNames(t, replicas)[0])

	primary.PowerCut()
	for _, b := range replicas {
		o.awaitReport(b, "there is no primary. This board has the database up to position ")
	}
	outside.Eventually(t, "Patroni refuses to promote the replica that waits", takeOver, func(ctx context.Context) error {
		_, err := try(ctx, second, "journalctl", "--unit=patroni", "--since=-10s", "--grep=not the healthiest node")
		return err
	})
	must(t, second, "rm", slowCopies)
	o.promote(first)
	db.written = replicated
	db.add("after the old database was promoted", 1)
	if db.primary() != first {
		t.Fatal("the primary is not the board that the owner chose")
	}

	// The replica streams through its invalid slot until the primary's service runs again.
	must(t, first, "systemctl", "stop", "muster-postgresql")
	db.leaveBehind(second)
	db.add("after a whole copy", 1)
	db.await("the slot has stayed invalid", invalidSlots+" AND active", 1)
	must(t, first, "systemctl", "start", "muster-postgresql")
	db.await("the slot is renewed", invalidSlots, 0)
	db.await("the new slot is in use", "SELECT count(*) FROM pg_replication_slots WHERE active AND wal_status = 'reserved'", 1)
	db.add("through the new slot", 1)
	awaitShell(t, second, "! ls -d /var/lib/postgresql/*/patroni.{stale,replaced,kept}* | grep .")

	// The owner overlooks the report, and deletes Patroni's keys. The databases outrank that.
	second.WriteFile(slowCopies, nil, 0o644)
	replicated = db.written
	db.leaveBehind(second)
	o.awaitCopy(second)
	identifier := o.types("agent etcdctl get --print-value-only /service/main/initialize")
	must(t, first, "systemctl", "stop", "patroni")
	o.awaitReport(second, "there is no primary")
	o.types(o.commands("Restore a dump")[1])
	awaitPrinted(t, second, "agent etcdctl get /service/main/initialize", identifier)

	// A new card creates an empty database only if the others show no sign of theirs.
	for _, b := range replicas {
		must(t, b, "sh", "-ec", "systemctl stop patroni muster-postgresql; systemctl restart muster; rm "+slowCopies+" || true")
	}
	o.types("agent wait --for writes", o.commands("Restore a dump")[1])
	o.flash(primary)
	o.switchOn(primary)
	awaitOnCard(t, primary, setupDone)
	db.await("the empty database", "SELECT count(*) FROM pg_tables WHERE tablename = 'notes'", 0)
	reading := o.commands("Read a database that was kept")
	dump := strings.Join(reading, "\n")
	for _, b := range replicas {
		must(t, b, "systemctl", "start", "patroni")
		awaitShell(t, b, "ls -d /var/lib/postgresql/*/patroni.kept")
		kept := must(t, b, "sh", "-c", "ls -d /var/lib/postgresql/*/patroni.kept")
		o.awaitReport(b, "is not the fleet's current one in "+kept)
		must(t, b, "bash", "-ec", strings.Replace(dump, "DIRECTORY", kept, 1))
		// The owner types the third command again, when the server has stopped.
		_, _ = try(t.Context(), b, "bash", "-c", strings.Replace(reading[0], "DIRECTORY", kept, 1)+"\n"+reading[2])
		must(t, b, "zgrep", "--quiet", "through the new slot", "/root/kept.sql.gz")
	}
	o.laptop.WriteFile("/root/pg/dump.sql.gz", onCard(t, second, "/root/kept.sql.gz"), 0o600)
	o.types(o.commands("Restore a dump")[0] + " --yes")
	db.await("the rows of the database that was kept", "SELECT count(*) FROM notes", replicated)
	db.written = replicated
	db.add("after the boards have joined the new database", 2)
}

// mixCards sets up the old boards with the user-data of 0.4.0, whose setup the package replaces. The late board then finds that it
// has another major version, and joins when it has the right one.
func (o cardOwner) mixCards(old []*Board, late *Board) {
	t := o.t
	t.Helper()
	copyUserData(t, deletingRelease, old...)
	late.WriteFile("/usr/local/bin/apt-get", []byte(`#!/bin/sh
/usr/bin/apt-get "$@" || exit
[ -e /etc/init.d/patroni ] || exit 0
until [ -e /dev/shm/go ]; do sleep 1; done
rm "$0"; mkdir /usr/lib/postgresql/99
`), 0o755)
	o.switchOn(o.boards...)
	o.awaitProgress(len(old), setupFinished)
	for _, b := range old {
		must(t, b, "test", "!", "-e", "/usr/local/sbin/muster-replica")
	}
	must(t, late, "touch", "/dev/shm/go")
	o.awaitProgress(1, "this card has PostgreSQL 99 and the fleet has "+must(t, old[0], "ls", "/usr/lib/postgresql"))
	o.awaitStatus("setup has stopped")
	if got, want := o.types("agent etcdctl get --print-value-only /cards/postgresql/version"),
		must(t, old[0], "ls", "/usr/lib/postgresql"); got != want {
		t.Errorf("the recorded version is %q, want %q", got, want)
	}
	must(t, late, "sh", "-ec", "test ! -e /var/lib/postgresql/99; rmdir /usr/lib/postgresql/99; systemctl restart muster-postgresql")
	o.awaitProgress(len(o.boards), setupFinished)
}

// leaveBehind stops the replicas from receiving WAL until the primary has removed what they need. Patroni keeps running.
func (n *notes) leaveBehind(replicas ...*Board) {
	t := n.owner.t
	t.Helper()
	receivers := map[*Board]string{}
	for _, b := range replicas {
		// Otherwise the last note might not be in the replica's own database yet.
		outside.Eventually(t, "the replica has all notes", takeOver, func(ctx context.Context) (err error) {
			receivers[b], err = try(ctx, b, "runuser", "-u", "postgres", "--", "psql", "-Atc", fmt.Sprintf(
				"SELECT pid FROM pg_stat_wal_receiver WHERE (SELECT count(*) FROM notes) = %d", n.written))
			if err == nil && receivers[b] == "" {
				err = fmt.Errorf("board %d lacks some", b.Index)
			}
			return err
		})
		stopProcess(t, b, receivers[b])
	}
	// A sender whose socket has filled up would block the checkpoint.
	n.owner.types(n.command("SELECT pg_terminate_backend(pid) FROM pg_stat_replication"))
	n.outrun()
	for b, pid := range receivers {
		must(t, b, "kill", "-CONT", pid)
	}
}

// awaitReport waits until the board's report has these words.
func (o cardOwner) awaitReport(b *Board, words string) {
	o.t.Helper()
	var member struct{ Name string } // a renamed board reports under its first name
	if err := yaml.Unmarshal(onCard(o.t, b, "/etc/patroni/config.yml"), &member); err != nil || member.Name == "" {
		o.t.Fatalf("board %d has no name in Patroni's configuration: %v", b.Index, err)
	}
	name := member.Name
	outside.Eventually(o.t, fmt.Sprintf("%s reports %q", name, words), takeOver, func(ctx context.Context) error {
		report, err := o.try(ctx, o.commands("If the primary is lost")[0]+name)
		if err == nil && !strings.Contains(report, words) {
			return fmt.Errorf("it reports %q", report)
		}
		return err
	})
	o.t.Logf("%s reports %q", name, words)
}

// promote repeats the manual's command while it is refused, because the boards' reports lag behind their keys.
func (o cardOwner) promote(b *Board) {
	o.t.Helper()
	command := strings.Replace(o.commands("If the primary is lost")[1], "BOARD", cardNames(o.t, []*Board{b})[0], 1) + " --yes"
	outside.Eventually(o.t, command, takeOver, func(context.Context) error {
		_, err := o.try(o.t.Context(), command)
		return err
	})
}

// awaitCopy waits until pg_basebackup has written its first file.
func (o cardOwner) awaitCopy(b *Board) {
	o.t.Helper()
	o.awaitReport(b, "is copying")
	outside.Eventually(o.t, "the copy has begun", takeOver, func(ctx context.Context) error {
		_, err := try(ctx, b, "sh", "-c", "ls /var/lib/postgresql/*/patroni/backup_label")
		return err
	})
}
