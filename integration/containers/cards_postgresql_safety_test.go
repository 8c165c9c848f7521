package containers

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

var commitCost = flag.Bool("commit-cost", false, "TestCardsPostgreSQLUpgrade also measures synchronous commits")

// numberWriter commits numbers until the file stop exists, and notes each one that the server has confirmed.
const numberWriter = `rm -f stop; n=$(tail -n 1 tried 2>/dev/null || echo 0)
until [ -e stop ]; do
  n=$((n + 1)); echo $n >tried
  if PGSERVICEFILE=pg/pg_service.conf psql service=main -qc "INSERT INTO numbers VALUES ($n)"; then echo $n >>confirmed; fi
  sleep 0.3
done`

// TestCardsPostgreSQLUpgrade upgrades a fleet that was made from the cards of 0.5.0 while its agents are stopped, and then
// tries all that lost rows or let an expelled board in.
func TestCardsPostgreSQLUpgrade(t *testing.T) {
	testtier.Extended(t)
	const release, version = testbuild.RefusedRelease, testbuild.RefusedVersion
	oldCard := t.TempDir()
	if err := sh(`../../packaging/card.sh "$1" "$2"`, debPath(t, version), oldCard); err != nil {
		t.Fatal(err)
	}
	o := newCardOwner(t, 4)
	o.types("cp dist/card-*/muster.deb new.deb")
	_, db := o.preparePostgreSQL("sed -i 's/#healthy_for: auto/healthy_for: 2s/' pg/muster.yaml")
	// "agent card" refuses a package that is this old, so the cards get it afterwards, together with its user-data.
	for _, b := range o.boards {
		for _, name := range []string{"muster.deb", "vendor-data"} {
			b.CopyFile(bootFolder+name, filepath.Join(oldCard, name), 0o644)
		}
	}
	copyUserData(t, release, o.boards...)
	o.switchOn(o.boards...)
	o.awaitProgress(4, setupFinished)
	o.types(db.firstWrite, db.command("CREATE TABLE numbers (n int PRIMARY KEY)"))
	db.add("on 0.5.0", 3)
	db.awaitListed(o.boards)

	db.upgradeWhileStopped()
	if *commitCost {
		db.measureCommits()
	}
	db.cutOffWithAClient()
	db.bringBackAnOldSnapshot("agent restore old.db --yes", false)
	db.bringBackAnOldSnapshot("agent recover --replace --from old.db --yes", true)
	rest := db.expelTheSynchronousReplica()
	db.promoteByHand(rest)
}

func (n *notes) startWriter() {
	n.owner.types("systemd-run --quiet --unit=writer --same-dir bash -c '" + numberWriter + "'")
	n.awaitConfirmations()
}

func (n *notes) awaitConfirmations() {
	o := n.owner
	before := o.types("touch confirmed; wc -l <confirmed")
	outside.Eventually(o.t, "the writer gets confirmations", takeOver, func(ctx context.Context) error {
		_, err := o.try(ctx, "test $(wc -l <confirmed) -gt $(("+before+" + 5))")
		return err
	})
}

// stopWriter wants every confirmed number in the database.
func (n *notes) stopWriter() {
	o := n.owner
	o.t.Helper()
	n.awaitConfirmations()
	o.types("touch stop; while systemctl --quiet is-active writer; do sleep 0.2; done")
	if lost := o.types(n.command("SELECT n FROM numbers")+" | sort >stored", "sort confirmed | comm -23 - stored"); lost != "" {
		o.t.Fatalf("these confirmed rows are lost: %v", strings.Fields(lost))
	}
	o.t.Log("confirmed and tried:", o.types("echo $(wc -l <confirmed) $(cat tried)"))
}

// upgradeWhileStopped interrupts the writes, but must not lose any that were confirmed.
func (n *notes) upgradeWhileStopped() {
	o, t := n.owner, n.owner.t
	const (
		plain = "PGSERVICEFILE=pg/pg_service.conf psql 'service=main sslmode=disable' -c ''"
		timer = "/etc/systemd/system/muster-dump.timer"
	)
	o.types(plain)
	edited := o.boards[0]
	must(t, edited, "sed", "-i", "s/=30min/=20min/", timer)
	n.startWriter()
	for _, b := range o.boards {
		must(t, b, "systemctl", "stop", "muster")
	}
	for _, b := range o.boards {
		b.CopyFile("/root/new.deb", o.laptop.upper("/root/new.deb"), 0o644)
		must(t, b, "dpkg", "--install", "/root/new.deb")
	}
	n.awaitSynchronous()
	n.await("the replicas use TLS", "SELECT count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE ssl", 3)
	for _, b := range o.boards {
		awaitShell(t, b, "test ! -e /usr/local/sbin/muster-replica")
		awaitPrinted(t, b, "grep -o channel_binding /etc/patroni/config.yml", "channel_binding")
	}
	n.stopWriter()
	if _, err := o.try(t.Context(), plain); err == nil || !strings.Contains(err.Error(), "no encryption") {
		t.Errorf("a connection without TLS gives %v", err)
	}
	o.types(fetchService + " | grep -x channel_binding=require")

	o.awaitStatus("edited .* no longer run")
	must(t, edited, "sh", "-ec", "grep =20min "+timer+".edited; rm "+timer+".edited; systemctl start muster-setup")
	o.awaitStatus("^All is well")
	n.awaitListed(o.boards)
	n.add("after the upgrade", 3)
}

// measureCommits compares pgbench's commits with those that do not wait for the replica, and times the replica's loss.
func (n *notes) measureCommits() {
	o := n.owner
	replica, primary := n.awaitSynchronous(), n.primary()
	client := o.boards[slices.IndexFunc(o.boards, func(b *Board) bool { return b != replica && b != primary })]
	o.types(n.command("CREATE TABLE load (n int)"))
	for _, clients := range []int{1, 8} {
		for range 3 {
			for _, commit := range []string{"local", "on"} {
				o.t.Logf("%d clients, synchronous_commit=%s: %s", clients, commit, must(o.t, client, "bash", "-ec", fmt.Sprintf(
					`%s >/root/service; PGSERVICEFILE=/root/service PGOPTIONS='-c synchronous_commit=%s' pgbench service=main \
					-n -T 5 -c %d -f <(echo 'INSERT INTO load VALUES (1)') | grep ^tps`, fetchService, commit, clients)))
			}
		}
	}
	o.types(n.command("DROP TABLE load"))
	for range 3 {
		n.add("before the synchronous replica is lost", 3)
		replica = n.awaitSynchronous()
		replica.wired.Unplug()
		o.t.Log("a commit after the loss of the synchronous replica:", o.types("TIMEFORMAT='%R s'",
			"{ time PGSERVICEFILE=pg/pg_service.conf psql service=main -qc \"INSERT INTO notes VALUES ('')\"; } 2>&1"))
		n.written++
		replica.wired.Plug()
		o.status()
	}
}

// cutOffWithAClient leaves the primary with the writer, until the other boards have a new one.
func (n *notes) cutOffWithAClient() {
	o := n.owner
	replica, primary := n.awaitSynchronous(), n.primary()
	n.startWriter()
	o.fleet.lab.Split(primary.Index, o.laptop.Index)
	// Patroni 4 may promote any of the replicas.
	outside.Eventually(o.t, "another board is the primary", takeOver, func(ctx context.Context) error {
		_, err := try(ctx, replica, "bash", "-c", `agent etcdctl get --prefix /service/main/members/ | grep -vF //`+
			primary.Address()+`: | grep '"role":"primary"'`)
		return err
	})
	o.fleet.lab.Heal()
	n.stopWriter()
	n.add("after the primary was cut off", 3)
}

// awaitRole waits until the board's database runs, and says this of being in recovery.
func (n *notes) awaitRole(b *Board, inRecovery string) {
	n.owner.t.Helper()
	awaitPrinted(n.owner.t, b, "runuser -u postgres -- psql -Atc 'SELECT pg_is_in_recovery()' 2>&1 || true", "^"+inRecovery+"\n")
}

// leaveOnlyAnOutdatedReplica stops Patroni on all boards, and returns a replica that lacks the last note. The snapshot
// old.db names it as the synchronous one.
func (n *notes) leaveOnlyAnOutdatedReplica(all []*Board) (outdated *Board) {
	o := n.owner
	outdated, primary := n.awaitSynchronous(), n.primary()
	o.types("rm -f old.db; agent snapshot save old.db")
	must(o.t, outdated, "systemctl", "stop", "patroni")
	n.awaitSynchronous()
	n.add("while a replica is off", len(all)-2)
	for _, b := range all {
		if b != primary {
			must(o.t, b, "systemctl", "stop", "patroni")
		}
	}
	n.add("while all replicas are off", 0)
	must(o.t, primary, "systemctl", "stop", "patroni")
	return outdated
}

// bringBackAnOldSnapshot wants no primary until the board with all rows is back, or the owner has given up the others.
func (n *notes) bringBackAnOldSnapshot(command string, loseOne bool) {
	o := n.owner
	primary := n.primary()
	outdated := n.leaveOnlyAnOutdatedReplica(o.boards)
	on := slices.Clone(o.boards)
	lost := on[slices.IndexFunc(on, func(b *Board) bool { return b != primary && b != outdated })]
	if loseOne {
		lost.PowerCut()
		on = slices.DeleteFunc(on, func(b *Board) bool { return b == lost })
		command += " --gone " + cardNames(o.t, []*Board{lost})[0]
		outside.Eventually(o.t, "a recovery is possible", takeOver, func(ctx context.Context) error {
			_, err := o.try(ctx, strings.Replace(command, "--yes", "--check", 1))
			return err
		})
	}
	o.runsCommand(command)
	must(o.t, outdated, "systemctl", "start", "patroni")
	o.awaitStatus("PostgreSQL has no primary")
	o.awaitStatus("not running on [^.]*" + cardNames(o.t, []*Board{primary})[0])
	n.awaitRole(outdated, "t")
	for _, b := range on {
		must(o.t, b, "systemctl", "start", "patroni")
	}
	if loseOne {
		o.runsCommand("agent forget " + cardNames(o.t, []*Board{lost})[0])
		n.add("after a board was forgotten", 2)
		o.switchOn(lost)
	}
	n.add("after "+strings.Fields(command)[1], 3)
	eventually(o.t, "the warning ends", func(ctx context.Context) error {
		_, err := o.try(ctx, "agent status -o json >status; ! grep postgresql/primary status")
		return err
	})
}

func (n *notes) expelTheSynchronousReplica() (rest []*Board) {
	o, t := n.owner, n.owner.t
	expelled, old := n.awaitSynchronous(), n.password()
	rest = slices.DeleteFunc(slices.Clone(o.boards), func(b *Board) bool { return b == expelled })
	o.types("rm old.db; agent snapshot save old.db")
	thief := func(b *Board) string { return "PGPASSWORD=" + old + " psql -U postgres -h " + b.Address() }
	for _, b := range rest {
		must(t, expelled, "systemd-run", fmt.Sprint("--unit=thief", b.Index), "sh", "-c", thief(b)+" -c 'SELECT pg_sleep(1000)'")
		awaitPrinted(t, b, `runuser -u postgres -- psql -Atc "SELECT query FROM pg_stat_activity WHERE client_addr IS NOT NULL"`,
			"pg_sleep")
	}
	mustContain(t, o.types("agent expel --yes "+cardNames(t, []*Board{expelled})[0]+" 2>&1"), "/cards/postgresql/service")
	n.awaitNewPassword(old)
	n.add("after the expulsion", 2)
	for _, b := range rest {
		awaitPrinted(t, expelled, fmt.Sprint("systemctl show --value --property=ActiveState thief", b.Index), "^failed")
		fails(t, expelled, 2, []string{"password authentication failed"}, "sh", "-c", thief(b)+" -c ''")
	}
	if got := must(t, expelled, "runuser", "-u", "postgres", "--", "psql", "-Atc",
		"SELECT count(*) FROM notes WHERE note = 'after the expulsion'"); got != "0" {
		t.Errorf("the expelled board has %s new rows", got)
	}
	expelled.PowerCut()

	current := n.password()
	o.runsCommand("agent restore old.db --yes")
	n.awaitNewPassword(old)
	if n.password() != current {
		t.Error("a restore has changed the password, so clients need the service file again")
	}
	n.add("after a restore of the old passwords", 2)
	return rest
}

// promoteByHand follows the recipe after the loss of the primary and its synchronous replica.
func (n *notes) promoteByHand(all []*Board) {
	o := n.owner
	replica, primary := n.awaitSynchronous(), n.primary()
	last := all[slices.IndexFunc(all, func(b *Board) bool { return b != replica && b != primary })]
	n.add("before both are lost", 2)
	// etcd keeps running, because only three boards are left.
	for _, b := range []*Board{replica, primary} {
		stopServiceProcesses(o.t, b, "patroni")
	}
	for _, b := range []*Board{replica, primary} {
		must(o.t, b, "sh", "-c", "systemctl kill --signal=KILL patroni; systemctl stop patroni")
	}
	// The restore before this may have brought back an old report, and a choice is refused while there is a primary.
	awaitPrinted(o.t, last, "agent etcdctl get --keys-only /service/main/leader && echo read", "^read")
	o.awaitReport(last, "there is no primary")
	o.promote(last)
	n.add("on the board that the owner chose", 0)
	for _, b := range all {
		must(o.t, b, "systemctl", "start", "patroni")
	}
	n.add("after the lost boards have returned", 2)
}
