package containers

import (
	"context"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	setupDone    = "/var/lib/muster-setup.done"
	fetchService = "agent etcdctl get --print-value-only /cards/postgresql/service"
	heldInitdb   = "/usr/local/bin/held-initdb"
	// holdPostgreSQL stops dpkg once, in the middle of PostgreSQL's server.
	holdPostgreSQL = `#!/bin/sh
case "$*" in --fsys-tarfile*postgresql-[0-9]*) ;; *) exec /usr/bin/dpkg-deb "$@" ;; esac
rm "$0"
/usr/bin/dpkg-deb "$@" | head -c 5000000
touch /held
sleep 1000
`
	// dumpAgain makes the service dump as if a day had passed.
	dumpAgain = "touch -c -d yesterday " + dumpDir + "tried; systemctl reload muster-postgresql"
	// holdCopy stops the first start of Patroni, and leaves a part of a database.
	holdCopy = `[Service]
ExecStartPre=sh -c 'cd /var/lib/postgresql; v=$(ls /usr/lib/postgresql); mkdir -p $v/patroni/global; echo $v >$v/patroni/PG_VERSION'
ExecStartPre=+sh -c 'rm /etc/systemd/system/patroni.service.d/hold.conf; touch /held; sleep 1000'
TimeoutSec=infinity
`
)

var failovers = flag.Int("failovers", 1, "how many failovers TestCardsPostgreSQL times")

// TestCardsPostgreSQL takes four identical stock cards to a database, and through power cuts, new addresses, a
// re-flashed primary and an expulsion.
func TestCardsPostgreSQL(t *testing.T) {
	testtier.Extended(t)
	o := newCardOwner(t, 4)
	if typed := steps(o.recipe, cardsSetup); len(typed)+1 > 7 {
		t.Errorf("with the flashing, the owner needs more than seven commands: %v", typed)
	}
	source, db := o.preparePostgreSQL()
	early, late := slices.Clone(o.boards[:3]), o.boards[3]
	for _, b := range early {
		holdInitdb(b)
	}

	source.down.Store(true)
	o.switchOn(early[0])
	o.switchOn(early[1:]...)
	o.awaitProgress(3, packageSourceAddress)
	o.awaitStatus("setup keeps failing")
	source.down.Store(false)
	founder := awaitHeld(t, early...)
	o.awaitProgress(2, "waiting for "+cardNames(t, []*Board{founder})[0]+" to create the database")
	for _, b := range early {
		if events := must(t, b, "agent", "events", "-o", "json"); strings.Contains(events, `"grade": "broken"`) {
			t.Errorf("a first setup counts as broken: %s", events)
		}
		must(t, b, "agent", "doctor")
	}
	founder.PowerCut()
	for _, b := range early {
		releaseInitdb(b)
	}
	o.awaitProgress(2, setupFinished)
	o.types(db.firstWrite)
	o.switchOn(founder)
	o.awaitProgress(3, setupFinished)
	db.add("on three boards, of which the first lost power in initdb", 2)
	db.awaitListed(early)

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
	for _, b := range o.boards {
		b.wired.SetAddress(netip.MustParsePrefix(fmt.Sprintf("10.77.8.%d/16", b.Index)))
	}
	o.switchOn(o.boards...)
	db.add("after a power cut of all, at new addresses", 3)
	db.awaitListed(o.boards)
	awaitTwoDumps(t, o.boards)

	// The laptop's copy of the service file has the old address.
	db.primary().wired.SetAddress(netip.MustParsePrefix("10.77.9.9/16"))
	outside.Eventually(t, "an old copy finds the primary by name", takeOver, func(ctx context.Context) error {
		_, err := o.try(ctx, "PGSERVICEFILE=pg/pg_service.conf psql service=by-name -c ''")
		return err
	})
	db.awaitListed(o.boards)
	db.add("after the running primary got a new address", 3)

	primary := db.failOver()
	for range *failovers - 1 {
		o.switchOn(primary)
		db.add("after a failover", 3)
		db.awaitListed(o.boards)
		primary = db.failOver()
	}
	o.flash(primary)
	o.switchOn(primary)
	awaitOnCard(t, primary, setupDone)
	db.add("after the primary was re-flashed", 3)

	if now := cardNames(t, o.boards); !slices.Equal(now, names) {
		t.Errorf("the boards were called %q, and now %q", names, now)
	}
	password := db.password()
	for _, b := range o.boards {
		mustHide(t, b, password, secretOf([]byte(o.types("cat pg/muster.yaml"))), "password of the etcd user root")
	}
	awaitPlaces(t, "at the end", 3, o.boards...)
	t.Log(o.types("agent status"))

	// The primary stays on. The others must take over, with new certificates.
	expelled := db.primary()
	rest := slices.DeleteFunc(slices.Clone(o.boards), func(b *Board) bool { return b == expelled })
	if out, stderr, code := rest[0].Exec(t.Context(), "agent", "expel", "--yes", "--timeout=5m",
		cardNames(t, []*Board{expelled})[0]); code != 0 {
		t.Fatalf("agent expel: exit %d: %s%s", code, out, stderr)
	}
	must(t, rest[0], "agent", "profile", "show", "--full", "--out", "/root/new.yaml")
	o.laptop.WriteFile("/root/pg/muster.yaml", onCard(t, rest[0], "/root/new.yaml"), 0o600)
	db.awaitNewPassword(password)
	db.awaitListed(rest)
	db.add("after the primary was expelled", 2)
}

// awaitTwoDumps wants each board to make a dump, and another a day later.
func awaitTwoDumps(t *testing.T, on []*Board) {
	t.Helper()
	for _, b := range on {
		for _, name := range []string{"tried", "previous.sql.gz"} {
			awaitShell(t, b, "test -e "+dumpDir+name+" || { "+dumpAgain+"; false; }")
		}
		must(t, b, "zgrep", "--quiet", "with a late board", dumpDir+"newest.sql.gz")
	}
}

// holdInitdb stops each initdb of Patroni before it syncs the new database.
func holdInitdb(b *Board) {
	b.WriteFile("/etc/patroni_env.conf", []byte("PATRONI_POSTGRESQL_BIN_INITDB="+heldInitdb+"\n"), 0o644)
	b.WriteFile(heldInitdb, []byte(`#!/bin/sh
/usr/lib/postgresql/*/bin/initdb --no-sync "$@" && sync /etc && touch /dev/shm/held && exec sleep infinity
`), 0o755)
}

func releaseInitdb(b *Board) {
	b.WriteFile(heldInitdb, []byte("#!/bin/sh\nexec /usr/lib/postgresql/*/bin/initdb \"$@\"\n"), 0o755)
}

// awaitHeld returns the board on which a stand-in has stopped the setup.
func awaitHeld(t *testing.T, among ...*Board) (held *Board) {
	t.Helper()
	outside.Eventually(t, "the setup is held", setupLimit, func(ctx context.Context) (err error) {
		for _, held = range among {
			if _, err = try(ctx, held, "test", "-e", "/dev/shm/held"); err == nil {
				break
			}
		}
		return err
	})
	return held
}

func cardNames(t *testing.T, all []*Board) (names []string) {
	for _, b := range all {
		names = append(names, strings.TrimSpace(string(onCard(t, b, "/etc/hostname"))))
	}
	return names
}

// notes is the recipe's table, as the laptop sees it.
type notes struct {
	owner      cardOwner
	firstWrite string // the command that creates the table
	psql       string
	written    int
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

var servicePassword = regexp.MustCompile(`password=(\w{32})`)

func (n *notes) password() string {
	return servicePassword.FindStringSubmatch(n.owner.types(fetchService))[1]
}

// awaitNewPassword waits until the service file has another password, and the primary has ended the old sessions.
func (n *notes) awaitNewPassword(old string) {
	n.owner.t.Helper()
	outside.Eventually(n.owner.t, "the password is replaced", takeOver, func(ctx context.Context) error {
		_, err := n.owner.try(ctx, fetchService+" >service; grep -q password= service; ! grep -q "+old+" service")
		return err
	})
	n.await("the new password works", "SELECT count(*) FROM pg_stat_file('/var/lib/muster-postgresql/locked-out')", 1)
}

func (n *notes) primary() *Board {
	address := n.owner.types(n.command("SELECT inet_server_addr()"))
	return n.owner.boards[slices.IndexFunc(n.owner.boards, func(b *Board) bool { return b.Address() == address })]
}

// awaitSynchronous returns a replica that Patroni would promote, once there is one.
func (n *notes) awaitSynchronous() (replica *Board) {
	o := n.owner
	o.t.Helper()
	outside.Eventually(o.t, "a replica is synchronous", takeOver, func(ctx context.Context) error {
		found, err := o.try(ctx, n.command("SELECT application_name, host(client_addr) FROM pg_stat_replication "+
			"WHERE sync_state IN ('sync', 'quorum') ORDER BY 1 LIMIT 1"))
		if err != nil {
			return err
		}
		name, address, _ := strings.Cut(found, "|")
		at := slices.IndexFunc(o.boards, func(b *Board) bool { return b.Address() == address })
		if at < 0 {
			return fmt.Errorf("the primary names %q", found)
		}
		replica = o.boards[at]
		_, err = o.try(ctx, "agent etcdctl get /service/main/sync | grep 'sync_standby.: *.[^\"]*"+name+"'")
		return err
	})
	return replica
}

// awaitListed waits until both services of the service file name just these boards, and the primary first. Then it
// saves a copy, which must tell the owner whether boards are missing.
func (n *notes) awaitListed(want []*Board) {
	t := n.owner.t
	t.Helper()
	var addresses, names []string
	for i, name := range cardNames(t, want) {
		addresses, names = append(addresses, want[i].Address()), append(names, name+".local")
	}
	outside.Eventually(t, fmt.Sprint("the service file lists ", names), takeOver, func(ctx context.Context) error {
		file, err := n.owner.try(ctx, fetchService)
		if err != nil {
			return err
		}
		lists := regexp.MustCompile(`(?m)^host=(.*)$`).FindAllStringSubmatch(file, -1)
		for i, hosts := range [][]string{addresses, names} {
			if len(lists) != 2 ||
				!slices.Equal(slices.Sorted(strings.SplitSeq(lists[i][1], ",")), slices.Sorted(slices.Values(hosts))) {
				return fmt.Errorf("it is:\n%s", file)
			}
		}
		primary, err := n.owner.try(ctx,
			strings.Replace(n.command("SELECT inet_server_addr()"), "service=main", "service=by-name", 1))
		if err == nil && !strings.HasPrefix(lists[0][1]+",", primary+",") {
			err = fmt.Errorf("the primary is %s, and the file has %s", primary, lists[0][0])
		}
		return err
	})
	count := fmt.Sprintf("Boards in this file: %d; in the profile: %d.", len(want), len(n.owner.boards))
	if said := n.owner.types(n.owner.commands("Clients")...); !strings.Contains(said, count) {
		t.Errorf("saving the service file prints %q, want %q", said, count)
	}
}

// failOver cuts the primary's power under clients with a saved service file, prints their times, and returns that board.
func (n *notes) failOver() *Board {
	o, primary := n.owner, n.primary()
	o.t.Helper()
	saved := o.commands("Clients")
	ctx, cancel := context.WithTimeout(o.t.Context(), takeOver)
	defer cancel()
	var cut atomic.Pointer[time.Time]
	var clients sync.WaitGroup
	defer clients.Wait()
	client := func(what, script string, want int) {
		clients.Go(func() {
			_, stderr, code := o.laptop.Exec(ctx, "env", "--chdir=/root", "HOME=/root", "PGAPPNAME=client", "bash", "-c",
				saved[len(saved)-1]+"\n"+script)
			if since := cut.Load(); since == nil || code != want {
				o.t.Errorf("%s: exit %d, want %d after the power cut: %s", what, code, want, stderr)
			} else {
				o.t.Logf("%s after %.1f s", what, time.Since(*since).Seconds())
			}
		})
	}
	const connectionLost = 2
	client("a waiting session has ended", "psql service=main -c 'SELECT pg_sleep(1000)'", connectionLost)
	client("a sending session has ended", "while echo 'SELECT 1;'; do sleep 0.2; done | psql service=main", connectionLost)
	n.await("two sessions", "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'client'", 2)
	n.awaitSynchronous()
	eventually(o.t, "Patroni has the primary's address", func(ctx context.Context) error {
		_, err := o.try(ctx, "agent etcdctl get --prefix /service/main/members/ | grep -F //"+
			primary.Address()+":8008")
		return err
	})
	status, err := view(ctx, primary)
	primary.must(err)
	o.t.Log("the primary is etcd's leader too:", status.Leader() == status.Board.Name)

	// The kernel that the containers share would answer for a board without power.
	cut.Store(new(time.Now()))
	primary.wired.Unplug()
	defer primary.wired.Plug()
	client("the first write", `until psql service=main -c "INSERT INTO notes VALUES ('failover')"; do sleep 0.1; done`, 0)
	n.written++
	primary.PowerCut()
	clients.Wait()
	o.t.Log("a connection while the first board is off:",
		o.types(saved[len(saved)-1], "TIMEFORMAT='%R s'", "{ time psql service=main -c ''; } 2>&1"))
	return primary
}
