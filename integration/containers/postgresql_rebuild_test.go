package containers

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/internal/testtier"
)

var rebuildBoards = flag.Int("rebuild-boards", 3, "how many boards TestRebuildASite has")

// shop is a site with PostgreSQL whose owner has only ssh to the first board, and no PostgreSQL programs.
type shop struct {
	sshOwner
	hosts string
}

// sql runs statements on whichever board is the primary.
func (s shop) sql(database, statements string) (out string) {
	s.t.Helper()
	outside.Eventually(s.t, "the primary runs "+statements, takeOver, func(ctx context.Context) (err error) {
		for _, b := range s.boards {
			psql := []string{"--user=postgres", "--", "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-d"}
			if _, err = try(ctx, b, "runuser", append(psql, "target_session_attrs=read-write", "-c", "")...); err == nil {
				out, err = try(ctx, b, "runuser", append(psql, database, "-c", statements)...)
				break
			}
		}
		return err
	})
	return out
}

func (s shop) install(code int, words ...string) {
	s.t.Helper()
	for _, b := range s.boards {
		b.WriteFile("/etc/apt/sources.list", []byte("deb [trusted=yes] http://"+packageSourceAddress+" ./\n"), 0o644)
	}
	s.start("agent install"+s.hosts+" --via pi1").answerSudo().confirm().ends(code, words...)
}

// loseAllBoards leaves running boards with new cards.
func (s shop) loseAllBoards() {
	each(s.t, s.boards, (*Board).powerCut)
	for _, b := range s.boards {
		b.Wipe()
	}
	each(s.t, s.boards, (*Board).powerOn)
	s.addLogins()
}

func (s shop) awaitStatus(pattern string) {
	s.t.Helper()
	outside.Eventually(s.t, "the status says "+pattern, setupLimit, func(ctx context.Context) error {
		_, err := try(ctx, s.laptop, "runuser", s.asOwner("bash", "-c", "agent status | tee /dev/stderr | grep -q '"+pattern+"'")...)
		return err
	})
}

// dropTwice runs a command over a slow link that is silent twice, each time after so many bytes have passed.
func (s shop) dropTwice(command string, after int) string {
	s.t.Helper()
	passed := func() (n int) {
		var sent int
		counters, _ := try(s.t.Context(), s.laptop, "sh", "-c", "cd /sys/class/net/eth0/statistics; cat rx_bytes tx_bytes")
		_, _ = fmt.Sscan(counters, &n, &sent)
		return n + sent
	}
	s.laptop.wired.LimitLink(4_000_000)
	defer s.laptop.wired.LimitLink(0)
	var out string
	done := make(chan error, 1)
	go func() {
		var err error
		out, err = tryWithin(s.t.Context(), setupLimit, s.laptop, "runuser", s.asOwner("bash", "-ec", "exec 2>&1; "+command)...)
		done <- err
	}()
	for range 2 {
		for before := passed(); passed() < before+after; {
			select {
			case err := <-done:
				s.t.Fatalf("%s has ended before the link dropped: %v\n%s", command, err, out)
			case <-time.After(200 * time.Millisecond):
			}
		}
		s.laptop.wired.Unplug()
		time.Sleep(25 * time.Second) // the length of the fault
		s.laptop.wired.Plug()
	}
	if err := <-done; err != nil {
		s.t.Fatal(err)
	}
	s.t.Logf("\n$ %s\n%s", command, out)
	return out
}

// TestRebuildASite backs both stores up and loses all boards twice. The first rebuild is from the laptop's files over a
// poor link, and the second from the USB stick.
func TestRebuildASite(t *testing.T) {
	testtier.Extended(t)
	// The image has most of the setup's packages, because the boards are set up three times.
	system := debian{suite: newest, with: "ssh-patroni", more: []string{"openssh-client", "openssh-server", "sudo", "patroni",
		"python3-etcd", "python3-idna", "postgresql-common", "postgresql-client", "locales", "libllvm19"}}
	s := shop{sshOwner: newSSHOwnerOn(t, *rebuildBoards, system)}
	servePostgreSQL(t, s.lab, system)
	t.Cleanup(func() { showPrograms(t, s.boards) })
	for _, b := range s.boards {
		s.hosts += " pi@" + b.Address()
		if b.Index != 1 {
			must(t, s.laptop, "ip", "route", "add", "prohibit", b.Address())
		}
	}
	for _, port := range []int{2379, 5432, 7946} {
		s.lab.Drop(s.laptop.Index, 1, port)
	}
	keeper := s.boards[1]
	keeper.ShutDown()
	keeper.GiveStick(256)
	keeper.PowerOn()
	s.types(fmt.Sprintf("agent init --cluster shop --boards %d --application postgresql --no-passphrase", len(s.boards)))
	s.install(0, "/cards/progress/")
	must(t, keeper, "chown", "_muster", stickDir)
	for _, b := range s.boards {
		awaitOnCard(t, b, setupDone)
	}
	s.types("agent profile set rollout.healthy_for=2s backup.to=" + stickDir + " --yes && agent etcdctl put till/1 open")
	s.sql("postgres", "CREATE ROLE app LOGIN PASSWORD 'own'; CREATE TABLE notes AS SELECT 'in the default database' note")
	s.sql("postgres", `CREATE DATABASE "Shop's" OWNER app`)
	s.sql("dbname='Shop\\'s'", "CREATE TABLE sales AS SELECT n, md5(n::text) FROM generate_series(1, 300000) n; ALTER TABLE sales ADD PRIMARY KEY (n)")
	must(t, keeper, "patronictl", "-c", "/etc/patroni/config.yml", "edit-config", "--force", "--pg", "work_mem=7MB")
	contents := func() string {
		return s.sql("dbname='Shop\\'s'", "SELECT count(*), md5(string_agg(md5, '' ORDER BY n)) FROM sales") + " " +
			s.sql("postgres", "SELECT note, (SELECT rolpassword FROM pg_authid WHERE rolname = 'app') FROM notes") + " " +
			s.types("agent etcdctl get till/1 2>/dev/null")
	}
	want := contents()
	mustBeBack := func() {
		t.Helper()
		if got := contents(); got != want {
			t.Fatalf("the site has %q, and had %q", got, want)
		}
		if got := s.sql("postgres", "SHOW work_mem"); got != "7MB" {
			t.Errorf("Patroni's settings are lost: work_mem is %s", got)
		}
		s.awaitStatus("^All is well")
		s.types("agent status")
	}

	s.awaitStatus("^Dumps: .*no external copy yet")
	must(t, keeper, "sh", "-c", dumpAgain)
	s.awaitStatus("^Dumps: .*last external copy")
	must(t, keeper, "sh", "-c", "agent snapshot save && cmp "+dumpDir+"newest.sql.gz "+stickDir+"/*/postgresql/0001-*.sql.gz")
	s.types("mkdir backup; agent snapshot save backup/shop.db")
	s.dropTwice("agent postgresql dump backup/shop.sql.gz", 1_000_000)
	s.fails(2, "agent postgresql dump backup/shop.sql.gz", "already exists")
	s.fails(5, "agent postgresql load backup/shop.sql.gz --yes", "already has tables")

	s.loseAllBoards()
	s.install(0, "--from FOLDER")
	s.fails(5, "agent postgresql load backup/shop.sql.gz --yes", "--from FOLDER")
	s.types("head -c 100000 backup/shop.sql.gz >backup/cut.sql.gz; mkdir keys; cp backup/shop.db keys")
	mustContain(t, s.types("agent recover --from keys --check"), "There is no dump", "agent postgresql load FILE")
	said := s.dropTwice("agent recover --from backup --yes", 1_500_000)
	mustContain(t, strings.Join(strings.Fields(said), " "), "The snapshot's file was written", "The dump was taken", "has been loaded")
	mustBeBack()

	s.loseAllBoards()
	s.install(0, "--from FOLDER")
	said, err := tryWithin(t.Context(), setupLimit, keeper, "sh", "-c", "agent recover --from "+stickDir+" --yes 2>&1")
	if t.Log(said); err != nil {
		t.Fatal(err)
	}
	must(t, keeper, "chown", "-R", "_muster", stickDir)
	mustBeBack()
}
