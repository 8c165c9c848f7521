package containers

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestPostgreSQLFaults takes one fleet through faults that the database must outlive. Each step fails with
// -postgresql-oldest, and -postgresql-steps selects some.
func TestPostgreSQLFaults(t *testing.T) {
	testtier.Extended(t)
	s := newSite(t, 4, firstVersion)
	s.healLimit = 5 * time.Minute
	for _, step := range []struct {
		name string
		do   func(*site)
	}{
		{"planned reboots", func(s *site) { s.rebootWithShortPauses(testtier.Timed(t)) }},
		{"the API's password", (*site).guardTheAPI},
		{"the superuser's password", (*site).changeThePassword},
		{"renamed boards", (*site).renameAndCutPower},
		{"the proxy on the laptop", (*site).followWithTheProxy},
		{"a failover in a load", (*site).loseThePrimaryInALoad},
		{"a former primary", (*site).rejoinAfterMuchWAL},
		{"a stolen lock", (*site).returnWithTheLock},
		{"a timeline's number twice", (*site).returnOnATwinTimeline},
		{"a verified first copy", (*site).leaveAndCopyAgain},
		{"full cards", func(s *site) { s.fillCards(false) }},
		{"a client that insists", func(s *site) { s.fillCards(true) }},
		{"a restore to before the setup", (*site).restoreToBeforeTheSetup},
		{"the loss of all cards", (*site).loseAllCards},
	} {
		if regexp.MustCompile(*soakSteps).MatchString(step.name) {
			s.note("step: %s", step.name)
			step.do(s)
			s.mustBeWhole(step.name)
		}
	}
}

func (s *site) rebootWithShortPauses(limits testtier.Limits) {
	for _, role := range []string{"primary", "synchronous replica", "primary", "primary"} {
		victim := s.db.awaitSynchronous()
		if role == "primary" {
			victim = s.primary()
		}
		s.writer.takeLongestPause()
		said := s.repeat("agent reboot --yes --board " + s.name(victim))
		eventually(s.t, "the database is whole", func(context.Context) error { return s.truth() })
		pause := s.writer.takeLongestPause()
		// A failover that was not prepared waits for a lease of 20 s, or for several loops of Patroni.
		limits.AtMost("the pause at a reboot of the "+role, pause, 5*time.Second)
		if role == "primary" {
			mustContain(s.t, said, "PostgreSQL's primary")
		}
		s.mustBeWhole("a reboot")
	}
	mustContain(s.t, s.repeat("agent reboot --all --yes"), "PostgreSQL's primary moves")
}

// guardTheAPI uses the password from the laptop, and then looks for it in all that the boards receive during a switchover.
func (s *site) guardTheAPI() {
	password := s.types("agent etcdctl get --print-value-only /cards/postgresql/api")
	post := func(from *Board, host, path, body string, want int) {
		client := http.Client{Transport: &http.Transport{DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return from.wired.Dial(net.Dialer{}, network, address)
		}}}
		response, err := client.Post("http://patroni:"+password+"@"+host+":8008"+path, "application/json", strings.NewReader(body))
		if err != nil {
			s.t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want {
			s.t.Errorf("%s with the password, sent to %s, gets %s", path, host, response.Status)
		}
	}
	primary := s.primary()
	post(s.laptop, primary.Address(), "/reload", "", http.StatusForbidden)

	// In a switchover, unlike some failovers, every version of Patroni asks the other members for their state.
	var stops []func() []byte
	for _, b := range s.replicas() {
		stops = append(stops, s.capture(b))
	}
	leader := s.types("agent etcdctl get --print-value-only /service/main/leader")
	post(primary, "127.0.0.1", "/switchover", fmt.Sprintf(`{"leader": %q}`, leader), http.StatusOK)
	s.mustBeWhole("a switchover")
	var traffic []byte
	for _, stop := range stops {
		traffic = append(traffic, stop()...)
	}
	if !bytes.Contains(bytes.ToLower(traffic), []byte("authorization: basic")) {
		s.t.Error("no request between two Patronis was captured")
	}
	if bytes.Contains(traffic, []byte(base64.StdEncoding.EncodeToString([]byte("patroni:"+password)))) {
		s.t.Error("the password of Patroni's API has crossed the network")
	}
}

// capture records the unencrypted requests on a board's cable until stop is called.
func (s *site) capture(b *Board) (stop func() []byte) {
	var fd int
	b.must(b.wired.InNetwork(func() (err error) {
		const ipv4 = 0x0008 // in the network's byte order
		fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, ipv4)
		return err
	}))
	socket, captured := os.NewFile(uintptr(fd), "packets"), make(chan []byte, 1)
	go func() {
		var all []byte
		packet := make([]byte, 64<<10)
		for {
			n, err := socket.Read(packet)
			if err != nil && !strings.Contains(err.Error(), "network is down") {
				captured <- all
				return
			}
			if bytes.Contains(packet[:n], []byte(" HTTP/1.1\r\n")) {
				all = append(all, packet[:n]...)
			}
		}
	}()
	return func() []byte { socket.Close(); return <-captured }
}

// changeThePassword changes it only in the database, and then follows the hint.
func (s *site) changeThePassword() {
	s.types(s.db.command("ALTER ROLE postgres PASSWORD 'mine'"))
	s.awaitStatus("postgres does not have the password")
	s.types("p=$(agent etcdctl get --print-value-only /cards/postgresql/superuser)", fetchService+" >service",
		`printf '%s\n' "$p" "$p" | PGSERVICEFILE=service setsid psql 'service=main password=mine' -c '\password postgres'`)
}

func (s *site) renameAndCutPower() {
	for _, b := range s.in {
		s.repeat(fmt.Sprintf("agent hostname shop-%d --yes --board %s", b.Index, s.name(b)))
	}
	s.cutPowerFor(0, s.in...)
}

// rejoinAfterMuchWAL loses the primary long after its last checkpoint, twice. The first time it only loses its network, so it
// shuts down with a checkpoint that removes old WAL. The second time it also loses power, and pg_rewind fails.
func (s *site) rejoinAfterMuchWAL() {
	for _, rewindFails := range []bool{false, true} {
		s.repeat(s.db.command("CHECKPOINT"))
		s.load(170)
		s.loading.Wait()
		primary, began := s.primary(), time.Now()
		if rewindFails {
			primary.WriteFile("/etc/patroni_env.conf", []byte("PATRONI_POSTGRESQL_BIN_PG_REWIND=/usr/local/bin/rewind\n"), 0o644)
			primary.WriteFile("/usr/local/bin/rewind", []byte("#!/bin/sh\n[ \"$1\" = --help ]\n"), 0o755)
			s.unplugFor(3*time.Second, primary) // its last commits then reach no replica
			s.cutPowerFor(40*time.Second, primary)
		} else {
			s.unplugFor(45*time.Second, primary)
		}
		s.mustBeWhole("the return of a former primary")
		log := must(s.t, primary, "journalctl", fmt.Sprint("--since=@", began.Unix()), "--unit=patroni", "--output=cat", "--grep=rewind")
		if primary.image.over.suite == newest && rewindFails {
			awaitShell(s.t, primary, "ls -d /var/lib/postgresql/*/patroni.diverged")
			must(s.t, primary, "rm", "/etc/patroni_env.conf")
		} else if !regexp.MustCompile(`running pg_rewind from .*channel_binding=require`).MatchString(log) ||
			!strings.Contains(log, "pg_rewind exit code=0") {
			s.t.Errorf("pg_rewind has failed, or has not verified the primary:\n%s", log)
		}
		s.dropLoad()
	}
}

// returnWithTheLock does what Patroni 3.0 may do when a primary's cable is plugged in again. It still sees the keys from
// before the failover, and overwrites the new primary's lock.
func (s *site) returnWithTheLock() {
	former, began := s.primary(), time.Now()
	member := s.types("agent etcdctl get --print-value-only /service/main/leader")
	signal := func(name string) {
		must(s.t, former, "systemctl", "kill", "--kill-whom=main", "--signal="+name, "patroni")
	}
	logged := func(text string) string {
		return fmt.Sprintf("journalctl --unit=patroni --since=@%d --grep='%s'", began.Unix(), text)
	}
	former.wired.Unplug()
	s.away[former] = true
	awaitShell(s.t, former, logged("entering standby mode"))
	eventually(s.t, "another primary confirms commits", func(context.Context) error { return s.truth() })
	signal("STOP")
	former.wired.Plug()
	delete(s.away, former)
	awaitShell(s.t, former, "agent etcdctl get /service/main/leader")
	s.repeat("agent etcdctl put /service/main/leader " + member)
	signal("CONT")
	awaitShell(s.t, former, logged("pre_promote script"))
}

// returnOnATwinTimeline lets the primary begin a timeline that no replica hears of. The board that the owner then promotes
// takes the same number, so Patroni sees no reason to rewind the former primary.
func (s *site) returnOnATwinTimeline() {
	const timeline = "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"
	former, replicas := s.primary(), s.replicas()
	for _, b := range replicas {
		must(s.t, b, "systemctl", "stop", "patroni")
	}
	must(s.t, former, "systemctl", "restart", "patroni")
	s.repeat(s.db.command("CREATE TABLE given_up AS SELECT generate_series(1, 20000)"))
	abandoned := s.repeat(s.db.command(timeline))
	must(s.t, former, "systemctl", "stop", "patroni")
	for _, b := range replicas {
		must(s.t, b, "systemctl", "start", "patroni")
		s.awaitReport(b, "there is no primary")
	}
	awaitShell(s.t, replicas[0], "runuser -u postgres -- psql -c 'SELECT 1'") // Patroni writes the rules before that start
	// As with a full disk, the new primary will let the former one stream, but refuse its other logins.
	s.editRules(replicas[0], "1i host all all "+former.Address()+"/32 reject")
	promote := promoteCommand + s.name(replicas[0]) + " --yes"
	s.mayLose = true
	mustContain(s.t, s.repeat(promote), "behind the last primary", "is now the primary")
	mustContain(s.t, s.types(promote+" 2>&1 || echo exit $?"), "already has a primary", "exit 5")
	if current := s.repeat(s.db.command(timeline)); current != abandoned {
		s.t.Fatalf("the timelines are %s and %s", abandoned, current)
	}
	must(s.t, former, "systemctl", "start", "patroni")
	s.awaitReport(former, "both have been promoted")
	must(s.t, replicas[0], "sh", "-c", "grep '/32 reject$' /var/lib/postgresql/*/patroni/pg_hba.conf")
	s.editRules(replicas[0], `/\/32 reject$/d`)
	s.mustBeWhole("the return of the former primary")
	newest := s.repeat(s.db.command("SELECT max(n) FROM numbers"))
	awaitPrinted(s.t, former, `runuser -u postgres -- psql -Atc "SELECT to_regclass('given_up') IS NULL, count(*) FROM numbers WHERE n = `+
		newest+`"`, `^t\|1\n`)
	must(s.t, former, "sh", "-c", "ls -d /var/lib/postgresql/*/patroni.diverged")
	must(s.t, former, "sh", "-c", `tail -n 3 "$(ls /var/lib/postgresql/*/patroni/pg_wal/*.history | tail -n 1)" | grep '^# promotion'`)
}

// editRules changes a board's pg_hba.conf with sed.
func (s *site) editRules(b *Board, script string) {
	must(s.t, b, "sh", "-ec", "sed -i '"+script+"' /var/lib/postgresql/*/patroni/pg_hba.conf; runuser -u postgres -- psql -c 'SELECT pg_reload_conf()'")
}

// leaveAndCopyAgain lets the primary leave. The next one asks that board's new card for the plain password, as an impostor
// would.
func (s *site) leaveAndCopyAgain() {
	b := s.primary()
	said := s.remove(b, "agent leave --yes --board")
	primary := s.primary()
	s.editRules(primary, "1i hostssl replication replicator "+b.Address()+"/32 password")
	const log = "journalctl --identifier=patroni --output=cat | grep -E 'channel binding required|replica has been created'"
	var logged string
	outside.Eventually(s.t, "the new card tries to copy the database", setupLimit, func(ctx context.Context) (err error) {
		b.findInit() // a new card catches up on the last reboot of all boards
		logged, err = try(ctx, b, "sh", "-c", log)
		return err
	})
	mustContain(s.t, logged, "channel binding required")
	s.editRules(primary, "/ password$/d")
	mustContain(s.t, said, "still has PostgreSQL's rows")
}

func (s *site) restoreToBeforeTheSetup() {
	const passwords = "for key in superuser replicator api; do agent etcdctl get --print-value-only /cards/postgresql/$key; done"
	before := s.types(passwords)
	for _, command := range []string{"agent restore --yes early.db", "agent recover --replace --yes --from early.db"} {
		s.replaceKeys(command)
		s.repeat(fetchService + " | grep -q '^password=.'")
		s.mustBeWhole(command)
		if s.types(passwords) != before {
			s.t.Errorf("the passwords have changed with %q", command)
		}
	}
}

// loseAllCards rebuilds the fleet from a snapshot, which names a database that no board has. Once there is a new one, the
// same snapshot is that of an older fleet.
func (s *site) loseAllCards() {
	old := s.db.password()
	s.repeat("rm -f last.db; agent snapshot save last.db")
	s.reflash(s.in...)
	s.repeat("agent recover --yes --from last.db")
	outside.Eventually(s.t, "the status says that the database is lost", s.healLimit, func(context.Context) error {
		status, _, hidden := s.look()
		if hidden != nil {
			s.t.Fatal(hidden)
		}
		if step := s.namedStep(status); status.Health.Level == "broken" && strings.Contains(step, " del ") {
			s.note("%s", s.types("agent status || true"))
			s.take(step)
			return nil
		}
		return fmt.Errorf("it says: %s", status.Health.Text)
	})
	s.repeat(s.db.command("CREATE TABLE IF NOT EXISTS numbers (n int)"))
	s.mustBeWhole("a new start")
	current := s.db.password()
	if current == old {
		s.t.Error("the new database has the passwords from the snapshot")
	}
	s.replaceKeys("agent recover --replace --yes --from last.db")
	s.mustBeWhole("a recovery from the older fleet's snapshot")
	if s.db.password() != current {
		s.t.Error("the snapshot has changed the password of the running database")
	}
}

// TestPostgreSQL_FromTheOldestRelease upgrades a fleet of 0.6.0, whose setup consists of scripts, and rolls it back,
// while a client writes.
func TestPostgreSQL_FromTheOldestRelease(t *testing.T) {
	testtier.Long(t)
	const (
		server = "SELECT inet_server_addr(), pg_postmaster_start_time(), timeline_id FROM pg_control_checkpoint()"
		api    = "agent etcdctl get --print-value-only /cards/postgresql/api"
		script = "/usr/local/sbin/muster-dump"
	)
	s := newSite(t, 4, oldestVersion)
	edited := s.in[0]
	must(t, edited, "sh", "-c", "echo '# mine' >>"+script)
	before, oldPassword := s.types(s.db.command(server)), s.types(api)
	mustNotHaveFailedOver := func(after string) {
		t.Helper()
		s.mustBeWhole(after)
		if now := s.types(s.db.command(server)); now != before {
			t.Fatalf("after %s, the primary is %s, and no longer %s", after, now, before)
		}
	}
	s.measureIdle("muster-postgresql", "muster-addresses", "muster-replica")

	s.upgrade(firstVersion)
	s.awaitStatus("edited .* no longer run")
	must(t, edited, "sh", "-ec", "grep mine "+script+".edited; rm "+script+".edited; systemctl start muster-setup")
	mustNotHaveFailedOver("the upgrade")
	for _, b := range s.in {
		if left := must(t, b, "sh", "-c", "ls /usr/local/sbin /usr/local/lib /etc/systemd/system | grep muster- | grep -v upgrade"); left != "muster-postgresql" {
			t.Errorf("board %d still has:\n%s", b.Index, left)
		}
	}
	// The primary publishes the new password once its own service has started, which may be after the upgrade's end.
	outside.Eventually(t, "Patroni's API loses the password that has crossed the network", s.healLimit,
		func(context.Context) error {
			if s.types(api) == oldPassword {
				return errors.New("it still has that password")
			}
			return nil
		})
	s.measureIdle("muster-postgresql")

	s.upgrade(oldestVersion)
	for _, b := range s.in {
		awaitShell(t, b, "systemctl is-active muster-addresses muster-replica muster-dump.timer && pgrep -f 'python3.*muster-postgresql run'")
	}
	mustNotHaveFailedOver("the rollback")
	s.cutPowerFor(40*time.Second, s.primary())
	s.mustBeWhole("a failover after the rollback")
	s.upgrade(firstVersion)
	s.cutPowerFor(40*time.Second, s.primary())
	s.mustBeWhole("a failover after the second upgrade")
}

// measureIdle prints what some units and the agent cost each board in a minute, with MUSTER_SPEED=1.
func (s *site) measureIdle(units ...string) {
	if !testtier.Measuring() {
		return
	}
	read := func(b *Board, units ...string) (usec, kib int) {
		for _, unit := range units {
			var u, k int
			_, err := fmt.Sscan(must(s.t, b, "sh", "-c", `cd /sys/fs/cgroup/system.slice/$0.service; awk '/usage_usec/ { print $2 }' cpu.stat
for pid in $(cat cgroup.procs); do cat /proc/$pid/smaps_rollup; done | awk '/^Anonymous:/ { sum += $2 } END { print sum }'`, unit), &u, &k)
			b.must(err)
			usec += u
			kib += k
		}
		return usec, kib
	}
	boards := slices.Concat([]*Board{s.primary()}, s.replicas())
	var service, agent []int
	for _, b := range boards {
		used, _ := read(b, units...)
		service = append(service, used)
		used, _ = read(b, "muster")
		agent = append(agent, used)
	}
	time.Sleep(time.Minute)
	for i, b := range boards {
		used, kib := read(b, units...)
		byAgent, _ := read(b, "muster")
		s.note("%v on board %d: %d ms of processor time a minute, %.1f MiB of private memory. The agent and etcd: %d ms", units,
			b.Index, (used-service[i])/1000, float64(kib)/1024, (byAgent-agent[i])/1000)
	}
}
