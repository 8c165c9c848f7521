package containers

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
)

const (
	setupDone = "/var/lib/muster-setup.done"
	// holdPostgreSQL stops dpkg once, in the middle of PostgreSQL's server.
	holdPostgreSQL = `#!/bin/sh
case "$*" in --fsys-tarfile*postgresql-[0-9]*) ;; *) exec /usr/bin/dpkg-deb "$@" ;; esac
rm "$0"
/usr/bin/dpkg-deb "$@" | head -c 5000000
touch /held
sleep 1000
`
	// holdCopy stops the first start of Patroni, and leaves a part of a database.
	holdCopy = `[Service]
ExecStartPre=sh -c 'cd /var/lib/postgresql; v=$(ls /usr/lib/postgresql); mkdir -p $v/patroni/global; echo $v >$v/patroni/PG_VERSION'
ExecStartPre=+sh -c 'rm /etc/systemd/system/patroni.service.d/hold.conf; touch /held; sleep 1000'
TimeoutSec=infinity
`
)

// TestCardsPostgreSQL takes four identical stock cards to a database, and through power cuts and a re-flashed primary.
func TestCardsPostgreSQL(t *testing.T) {
	o := newCardOwner(t, 4)
	typed := o.commands("PostgreSQL")
	if len(typed)+1 > 6 {
		t.Errorf("with the flashing, the owner needs more than six commands: %q", typed)
	}
	prepare, firstWrite := typed[:len(typed)-1], typed[len(typed)-1]
	o.types(prepare...)
	source := servePackages(t, o.fleet, stockSystem,
		strings.Fields(o.types("sed -n 's/^ *install_packages //p' "+cardReader+"user-data")))
	for _, b := range o.boards {
		o.flash(b)
	}
	early, late := o.boards[:3], o.boards[3]
	psql, _, _ := strings.Cut(firstWrite, " -c ")
	db := notes{owner: o, psql: psql}

	source.down.Store(true)
	o.switchOn(early[0])
	o.switchOn(early[1:]...)
	o.awaitProgress(3, packageSourceAddress)
	source.down.Store(false)
	o.awaitProgress(3, ": ready")
	o.types(firstWrite)
	db.add("on three boards", 2)

	late.WriteFile("/usr/sbin/dpkg-deb", []byte(holdPostgreSQL), 0o755)
	late.WriteFile("/etc/systemd/system/patroni.service.d/hold.conf", []byte(holdCopy), 0o644)
	for range 2 {
		_, err := late.plugIn()
		late.must(err)
		awaitOnCard(t, late, "held")
		late.PowerCut()
		late.must(os.Remove(late.upper("held")))
	}
	o.switchOn(late)
	awaitOnCard(t, late, setupDone)
	db.add("with a late board that lost power twice", 3)

	names := cardNames(t, o.boards)
	each(t, o.boards, (*Board).powerCut)
	o.switchOn(o.boards...)
	db.add("after a power cut of all", 3)

	address := o.types(db.command("SELECT inet_server_addr()"))
	primary := o.boards[slices.IndexFunc(o.boards, func(b *Board) bool { return b.Address() == address })]
	primary.PowerCut()
	o.flash(primary)
	o.switchOn(primary)
	awaitOnCard(t, primary, setupDone)
	db.add("after the primary was re-flashed", 3)

	if now := cardNames(t, o.boards); !slices.Equal(now, names) {
		t.Errorf("the boards were called %q, and now %q", names, now)
	}
	service := o.types("./agent etcdctl --profile muster.yaml get --print-value-only /cards/postgresql/service")
	if hosts := "host=" + strings.Join(slices.Sorted(slices.Values(names)), ".local,") + ".local\n"; !strings.Contains(service, hosts) {
		t.Errorf("the service file lacks %q:\n%s", hosts, service)
	}
	password := regexp.MustCompile(`password=(\w{32})`).FindStringSubmatch(service)[1]
	for _, b := range o.boards {
		mustHide(t, b, password, secretOf([]byte(o.types("cat muster.yaml"))), "password of the user root")
	}
	awaitPlaces(t, "at the end", 3, o.boards...)
	t.Log(o.types("./agent status --profile muster.yaml"))
}

func cardNames(t *testing.T, all []*Board) (names []string) {
	for _, b := range all {
		names = append(names, strings.TrimSpace(string(onCard(t, b, "/etc/hostname"))))
	}
	return names
}

// notes is the recipe's table, as the laptop sees it.
type notes struct {
	owner   cardOwner
	psql    string
	written int
}

func (n *notes) command(sql string) string { return fmt.Sprintf("%s -qAt -c %q", n.psql, sql) }

// add writes a note, wants all earlier ones, and waits until so many replicas have it.
func (n *notes) add(note string, replicas int) {
	n.owner.t.Helper()
	n.await("the notes "+note, "SELECT count(*) FROM notes", n.written)
	n.owner.types(n.command("INSERT INTO notes VALUES ('" + note + "')"))
	n.written++
	n.await("the replicas "+note, "SELECT count(*) FROM pg_stat_replication WHERE flush_lsn = pg_current_wal_lsn()", replicas)
}

func (n *notes) await(what, query string, want int) {
	n.owner.t.Helper()
	outside.Eventually(n.owner.t, what, takeOver, func(ctx context.Context) error {
		got, err := n.owner.try(ctx, n.command(query))
		if err == nil && got != fmt.Sprint(want) {
			err = fmt.Errorf("there are %s, want %d", got, want)
		}
		return err
	})
}
