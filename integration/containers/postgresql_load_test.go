package containers

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// loadSite is three boards with PostgreSQL.
type loadSite struct {
	cardOwner
	db *notes
}

func newLoadSite(t *testing.T, equip func(*Board)) loadSite {
	s := loadSite{cardOwner: newCardOwnerOn(t, 3, siteSystem(t))}
	_, s.db = s.preparePostgreSQL("sed -i 's/#healthy_for: auto/healthy_for: 2s/' pg/muster.yaml")
	for _, b := range s.boards {
		equip(b)
	}
	s.switchOn(s.boards...)
	s.awaitProgress(len(s.boards), setupFinished)
	s.awaitStatus("^All is well")
	return s
}

// says requires an exit code and some words.
func (s loadSite) says(code int, command string, words ...string) string {
	s.t.Helper()
	out, err := tryWithin(s.t.Context(), setupLimit, s.laptop, "env", "--chdir=/root", "USER=owner", "HOME=/root", "bash", "-c",
		s.exports+"exec 2>&1; set -o pipefail; "+command+"; echo exit $?")
	if s.t.Logf("\n$ %s\n%s", command, out); err != nil || !strings.HasSuffix(out, fmt.Sprint("exit ", code)) {
		s.t.Fatalf("want exit %d: %v", code, err)
	}
	mustContain(s.t, strings.Join(strings.Fields(out), " "), words...)
	return out
}

// sql takes psql's arguments, and also works while the database is read-only.
func (s loadSite) sql(arguments string) string {
	return "PGSERVICEFILE=<(" + fetchService + ") psql 'service=main target_session_attrs=primary tcp_user_timeout=0' -XqAt -v ON_ERROR_STOP=1 " + arguments
}

func (s loadSite) awaitPrinted(command, want string) {
	s.t.Helper()
	outside.Eventually(s.t, command+" prints "+want, takeOver, func(ctx context.Context) error {
		out, err := s.try(ctx, command)
		if err == nil && out != want {
			return fmt.Errorf("it prints %q", out)
		}
		return err
	})
}

func (s loadSite) primary() (primary *Board) {
	eventually(s.t, "there is a primary", func(ctx context.Context) error {
		address, err := s.try(ctx, s.sql("-c 'SELECT host(inet_server_addr())'"))
		if err == nil {
			primary = s.boards[slices.IndexFunc(s.boards, func(b *Board) bool { return b.Address() == address })]
		}
		return err
	})
	return primary
}

func (s loadSite) dropEverything() {
	s.t.Helper()
	s.types(s.sql("-c 'DROP DATABASE IF EXISTS shop WITH (FORCE)' -c 'DROP TABLE IF EXISTS notes'"))
}

// TestPostgreSQLLoad interrupts loads in several ways, and repeats them as their hints say.
func TestPostgreSQLLoad(t *testing.T) {
	testtier.Extended(t)
	s := newLoadSite(t, func(b *Board) {
		if b.GiveCard(); b.Index == 1 {
			b.GiveStick(1024)
		}
	})
	s.types(s.sql(`-c "CREATE ROLE app LOGIN PASSWORD 'own'" -c 'CREATE DATABASE shop OWNER app' -c 'CREATE TABLE notes AS SELECT 1 n' ` +
		`-c '\c shop' -c 'CREATE TABLE sales AS SELECT n, md5(n::text) FROM generate_series(1, 2000000) n'`))
	s.types(s.sql(`-c 'ALTER DATABASE postgres SET search_path = "$user", "Till", public' -c "ALTER ROLE app IN DATABASE postgres SET my.note = 'it''s'" ` +
		`-c "ALTER ROLE ALL SET timezone = 'Europe/Berlin'" -c 'GRANT CREATE ON DATABASE postgres TO app' -c 'REVOKE TEMP ON DATABASE postgres FROM PUBLIC'`))
	properties := s.sql(`-c 'SELECT setconfig FROM pg_db_role_setting ORDER BY 1' ` +
		`-c "SELECT unnest(datacl)::text FROM pg_database WHERE datname = 'postgres' ORDER BY 1"`)
	before := s.types(properties)
	mustBeWhole := func() {
		t.Helper()
		s.awaitPrinted(s.sql(`-c 'SELECT count(*) FROM notes' -c '\c shop' -c 'SELECT count(*) FROM sales' -c 'SHOW transaction_read_only'`),
			"1\n2000000\noff")
	}

	t.Log("a card without room for a dump")
	keeper := s.boards[0]
	must(t, keeper, "chown", "_muster", stickDir)
	s.says(0, "agent profile set backup.to="+stickDir+" --yes")
	emptyCard := fillCard(t, keeper, 280)
	must(t, keeper, "sh", "-c", dumpAgain)
	s.awaitStatus("^Dumps: .*last external copy")
	must(t, keeper, "sh", "-ec", "test ! -e "+dumpDir+"newest.sql.gz; zgrep -q 'cluster dump complete' "+stickDir+"/*/postgresql/0001-*")
	s.says(0, "agent postgresql dump shop.sql.gz --board "+keeper.Address()) // in several parts
	emptyCard()
	s.says(0, "agent postgresql dump --warn-after 1s -- dd of=export.sql.gz status=none", "expects the next export")
	s.awaitStatus("expects an export of PostgreSQL")
	s.says(0, "agent postgresql dump --stop")
	s.awaitStatus("^All is well")
	s.says(5, "agent postgresql load shop.sql.gz --yes", "already has tables")

	// These dumps stop after the first table, in the database postgres, until a file exists on the primary or for good.
	s.types(`variant() { zcat shop.sql.gz | sed "/^-- Database \"shop\" dump/i $1" | gzip -1 >$2; }`,
		`variant "DO 'BEGIN WHILE pg_stat_file(''/var/lib/postgresql/go-on'', true) IS NULL LOOP PERFORM pg_sleep(0.2); END LOOP; END'; ALTER TABLE public.notes OWNER TO app;" slow.sql.gz`,
		`variant "CREATE SUBSCRIPTION prices CONNECTION 'host=/none' PUBLICATION prices WITH (connect = false); CREATE EXTENSION missing;" bad.sql.gz`)
	halfway := func() (stop func()) {
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_, err := s.try(ctx, "agent postgresql load slow.sql.gz --yes 2>&1")
			t.Log(err)
		}()
		s.awaitPrinted(s.sql(`-c "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"`), "1")
		s.awaitStatus("loading a dump")
		return func() { cancel(); <-ended }
	}
	goOn := func(command string) {
		for _, b := range s.boards {
			must(t, b, command, "/var/lib/postgresql/go-on")
		}
	}

	t.Log("the command is killed, and the load goes on")
	s.dropEverything()
	halfway()()
	s.says(5, "agent postgresql load shop.sql.gz --yes", "another dump is being loaded")
	s.says(1, "agent postgresql dump half.sql.gz", "has not finished")
	s.says(1, s.sql("-c 'CREATE TABLE early ()'"), "read-only")
	asApp := strings.Replace(s.sql("-c 'BEGIN READ WRITE' -c 'CREATE TABLE mine ()' -c ROLLBACK"), "service=main", "service=main user=app password=own dbname=shop", 1)
	s.says(2, asApp, "rejects connection")
	// The reader holds a table that the rest of the dump alters.
	s.types("(" + s.sql("-c BEGIN -c 'TABLE notes' -c 'SELECT pg_sleep(3600)'") + ") >/dev/null 2>&1 &")
	s.awaitPrinted(s.sql(`-c "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"`), "2")
	goOn("touch")
	s.says(0, "agent postgresql load slow.sql.gz --yes", "an earlier run", "has been loaded")
	s.says(0, asApp)
	goOn("rm")
	mustBeWhole()

	t.Log("the primary loses power")
	s.dropEverything()
	stop := halfway()
	primary := s.primary()
	primary.wired.Unplug()
	primary.PowerCut()
	s.awaitStatus("stopped halfway")
	stop()
	s.says(0, "cat shop.sql.gz | agent postgresql load - --yes", "stopped halfway", "has been loaded")
	mustBeWhole()
	s.awaitPrinted(properties, before)
	s.says(0, "agent postgresql dump - | zgrep -c '^2000000'")
	primary.wired.Plug()
	s.switchOn(primary)
	s.awaitStatus("^All is well")

	t.Log("a statement fails, and the owner keeps what there is")
	s.dropEverything()
	for range 2 {
		s.says(1, "agent postgresql load bad.sql.gz --yes", `extension "missing"`)
	}
	s.awaitStatus("stopped halfway")
	hint := regexp.MustCompile(`psql '[^']*' -c '[^']*'`).FindString(s.types("agent status -o json || true"))
	s.types("PGSERVICEFILE=<(" + fetchService + ") " + hint)
	s.awaitStatus("^All is well")
	s.says(5, "agent postgresql load shop.sql.gz --yes", `such as "notes"`)

	t.Log("a card has no room for the rows")
	s.dropEverything()
	emptyCard = fillCard(t, s.primary(), 380)
	s.says(1, "agent postgresql load shop.sql.gz --yes --board "+s.primary().Address(), "no room for this dump")
	emptyCard()
	s.says(0, "agent postgresql load shop.sql.gz --yes")
	mustBeWhole()

	t.Log("dumps of stock pg_dumpall and of earlier releases")
	s.dropEverything()
	s.says(0, "agent postgresql load <(zcat shop.sql.gz | sed 1,2d) --yes")
	s.says(0, fetchService+" >service; PGSERVICEFILE=service pg_dumpall -d service=main >stock.sql")
	s.dropEverything()
	s.says(0, "agent postgresql load stock.sql --yes")
	mustBeWhole()

	t.Log("the only board with the rows is off")
	for _, b := range s.boards {
		must(t, b, "systemctl", "stop", "patroni")
	}
	holder := s.boards[2]
	name := must(t, holder, "hostname")
	holder.ShutDown()
	for _, b := range s.boards[:2] {
		must(t, b, "sh", "-ec", "rm -r /var/lib/postgresql/*/patroni*; systemctl start --no-block patroni")
	}
	s.awaitStatus("Offline: " + name)
	s.says(5, "agent postgresql load shop.sql.gz --yes", "newer rows may be on "+name, "agent forget "+name)
	refusal := s.says(5, "agent forget "+name+" --yes", "still a cluster member")
	s.says(0, regexp.MustCompile(`agent etcdctl member remove \w+`).FindString(refusal))
	s.awaitPrinted("agent forget "+name+" --yes >/dev/null && echo forgotten", "forgotten")
	s.says(0, "agent postgresql load shop.sql.gz --yes", "create a new one", "has been loaded", "new password")
	mustBeWhole()
	s.awaitPrinted(properties, before)
}
