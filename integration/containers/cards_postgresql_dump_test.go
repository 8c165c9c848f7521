package containers

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"muster/internal/testtier"
)

const (
	dumpDir = "/var/backups/postgresql/"
	// holdAfterApt stops the setup once, when apt has installed Patroni. Any sync on the host flushes the card too, so
	// the script empties one of the files that a power cut would.
	holdAfterApt = `#!/bin/sh
/usr/bin/apt-get "$@" || exit
[ -e /etc/init.d/patroni ] || exit 0
: >/etc/init.d/patroni; rm "$0"; sync "${0%/*}"; touch /dev/shm/held; sleep infinity
`
)

// TestCardsPostgreSQLDump takes one card through true power cuts in its setup and after a dump, and restores the dump on
// a blank card with stock psql.
func TestCardsPostgreSQLDump(t *testing.T) {
	testtier.Extended(t)
	t.Parallel()
	o := newCardOwner(t, 1)
	_, db := o.preparePostgreSQL()
	b := o.boards[0]
	b.WriteFile("/usr/local/bin/apt-get", []byte(holdAfterApt), 0o755)
	holdInitdb(b)
	b.GiveCard()
	o.switchOn(b)
	awaitHeld(t, b)
	b.PowerCut()
	o.switchOn(b)
	awaitHeld(t, b)
	o.awaitProgress(1, "starting Patroni: ")
	releaseInitdb(b)
	b.PowerCut()
	o.switchOn(b)
	o.awaitProgress(1, setupFinished)
	if got := must(t, b, "sh", "-c", "dpkg --audit; dpkg --verify patroni avahi-daemon postgresql-common"); got != "" {
		t.Errorf("dpkg finds fault: %s", got)
	}
	must(t, b, "sh", "-c", "test -d /var/lib/postgresql/*/patroni.unfinished")

	dump := func(want string) {
		t.Helper()
		must(t, b, "sh", "-c", "agent etcdctl del --prefix /cards/postgresql/dumps/; "+dumpAgain)
		awaitPrinted(t, b, o.commands("Backups")[0], "Z: "+want)
	}
	dumps := func() string {
		return must(t, b, "sh", "-c", "cd "+dumpDir+"; sha256sum *.gz; ls --hide=failed --hide=no-rows --hide=too-large")
	}
	unchanged := func(by, before string) {
		t.Helper()
		if now := dumps(); now != before {
			t.Fatalf("%s has changed the dumps from\n%s\nto\n%s", by, before, now)
		}
	}
	const rows = 150_000
	o.types(db.firstWrite, db.command("INSERT INTO notes SELECT md5(n::text) FROM generate_series(1, 150000) n"),
		db.command("CREATE ROLE app LOGIN PASSWORD 'own'"), db.command("CREATE DATABASE shop OWNER app"))
	dump("saved")
	good := dumps()
	b.PowerCut()
	o.switchOn(b)
	db.await("the rows after a power cut", "SELECT count(*) FROM notes", rows)
	unchanged("a power cut", good)
	must(t, b, "systemctl", "is-active", "muster-postgresql")
	saved := o.commands("Clients")
	o.types(o.commands("Save a dump")...)
	script, err := exec.Command("git", "show", "472c330:packaging/applications/copy-dump").Output()
	b.must(err)
	o.laptop.WriteFile("/root/copy-dump", script, 0o755)
	o.types(append(saved, "./copy-dump daily.sql.gz", "./copy-dump daily.sql.gz", "! ls daily.sql.gz.kept.*")...)

	emptyCard := fillCard(t, b, 259)
	dump("not saved: the dump needs more than the ")
	o.types("agent postgresql dump - | zgrep -q '^COPY public.notes'") // the hint
	emptyCard()
	must(t, b, "touch", "--date=90 days ago", dumpDir+"newest.sql.gz")
	o.awaitStatus("90 days old, and the last attempt was not saved: the dump needs more")
	unchanged("a dump that is too large", good)
	o.types(db.command("TRUNCATE notes"))
	dump("not saved: the databases have no rows")
	unchanged("an empty database", good)
	o.awaitStatus("^All is well")
	db.add("in an emptied table", 0)
	dump("saved")
	dump("saved")
	if copied := strings.Fields(o.types("sha256sum daily.sql.gz"))[0]; !strings.Contains(dumps(), copied+"  largest.sql.gz") {
		t.Fatalf("small dumps have pushed out %s:\n%s", copied, dumps())
	}

	// The blank card gets Muster's snapshot too, which says that there is a database and a primary. The test ends the
	// primary's key itself, because a lease might expire before the setup looks.
	must(t, b, "systemctl", "stop", "patroni")
	must(t, b, "agent", "etcdctl", "put", "/service/main/leader", "lost")
	o.types("agent snapshot save " + cardReader + "restore.db")
	b.PowerCut()
	o.flash(b)
	o.switchOn(b)
	o.awaitProgress(1, "waiting for the primary")
	must(t, b, "agent", "etcdctl", "del", "/service/main/leader")
	o.awaitProgress(1, "waiting for a board that has the database")
	if _, err := try(t.Context(), b, "pgrep", "--exact", "patroni"); err == nil {
		t.Error("Patroni runs without a database or a primary, and could create a database without the founder's lease")
	}
	restore := o.commands("Restore a dump")
	// Meanwhile the service sleeps, as if a power cut had ended a copy and the card came back after the owner's command.
	stopServiceProcesses(t, b, "muster-postgresql")
	must(t, b, "runuser", "--user=postgres", "--", "sh", "-ec",
		`cd; data=$(ls /usr/lib/postgresql)/patroni; mkdir -p "$data/global"; echo >"$data/backup_label"`)
	o.types(restore[1])
	must(t, b, "systemctl", "kill", "--signal=CONT", "muster-postgresql")
	o.awaitProgress(1, setupFinished)
	if got := o.types("gunzip <pg/dump.sql.gz | grep -E '^(CREATE|ALTER) ROLE' | cut -d ' ' -f 3"); got != "app;\napp" {
		t.Errorf("the dump would change the roles %q", got)
	}
	db.await("the new database", "SELECT 1", 1)
	o.types(append(saved, "gunzip <pg/dump.sql.gz | psql 'service=main tcp_user_timeout=0' -q -v ON_ERROR_STOP=1",
		"psql 'service=main user=app password=own dbname=shop' -c 'CREATE TABLE t ()'")...)
	db.await("the restored rows", "SELECT count(DISTINCT note) FROM notes", rows)
}

// fillCard leaves so many megabytes free on a board's card, until the result is called.
func fillCard(t *testing.T, b *Board, megabytes int) (empty func()) {
	t.Helper()
	const filler = "/var/tmp/filler"
	b.findInit()
	must(t, b, "sh", "-c", fmt.Sprintf("fallocate -l $(($(df -BM --output=avail / | tail -1 | tr -d M) - %d))M %s", megabytes, filler))
	return func() { must(t, b, "sh", "-c", "rm "+filler+"; sync --file-system /var/tmp") } // or a power cut would bring it back
}
