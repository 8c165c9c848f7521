package containers

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/integration/workload"
)

// postgres is Patroni with PostgreSQL, as patroniRecipe sets them up.
type postgres struct {
	t      *testing.T
	ledger *workload.Ledger
	on     []*Board
}

func installPostgres(t *testing.T, l *workload.Ledger, on []*Board) *postgres {
	typeOnEach(t, patroniRecipe, "", on...)
	return &postgres{t, l, on}
}

// sqlWriter adds a row for each line that it reads. It answers with the error, or with the server that took the row and
// its start time: a failover changes the one, and a demotion the other.
const sqlWriter = `
import sys, psycopg2
db = None
for _ in sys.stdin:
    try:
        db = db or psycopg2.connect(host=sys.argv[1], user="postgres", password=sys.argv[2],
                                    target_session_attrs="read-write", connect_timeout=3)
        with db, db.cursor() as c:
            c.execute("INSERT INTO rows VALUES (now()) RETURNING inet_server_addr(), pg_postmaster_start_time()")
            server = c.fetchone()
        print("primary", *server, flush=True)
    except psycopg2.Error as e:
        db = None
        print("failed:", *str(e).split(), flush=True)
`

// use waits for the primary and its replicas, and starts a writer on a board.
func (p *postgres) use(from *Board) {
	outside.Eventually(p.t, "PostgreSQL works", takeOver, func(ctx context.Context) error {
		return writesToPostgreSQL(ctx, nil, p.on)
	})
	var hosts []string
	for _, b := range p.on {
		hosts = append(hosts, b.Address())
	}
	password, err := postgresPassword(p.t.Context(), from)
	from.must(err)
	cmd, err := from.Command(p.t.Context(), "python3", "-c", sqlWriter, strings.Join(hosts, ","), password)
	from.must(err)
	in, err := cmd.StdinPipe()
	from.must(err)
	out, err := cmd.StdoutPipe()
	from.must(err)
	from.must(cmd.Start())
	p.t.Cleanup(func() { _ = cmd.Wait() }) // killed with the test's context
	answers, primary := bufio.NewScanner(out), ""
	write := func(context.Context) error {
		if _, err := fmt.Fprintln(in); err != nil || !answers.Scan() {
			return errors.New("the program has ended")
		}
		server, written := strings.CutPrefix(answers.Text(), "primary ")
		if !written {
			return errors.New(answers.Text())
		}
		if primary != "" && server != primary {
			p.ledger.Count(workload.Failover, "PostgreSQL", fmt.Errorf("from %s to %s", primary, server))
		}
		primary = server
		return nil
	}
	p.ledger.Repeat(workload.Caller{Name: "SQL writer", Store: "SQL", Pause: workload.WritePause, Call: write})
}

// awaitCycle waits until Patroni has renewed its leadership, which it does every 6 s. Only then has it met what
// happened before.
func (p *postgres) awaitCycle() {
	p.readJournals()
	outside.Eventually(p.t, "Patroni has renewed its leadership", takeOver, func(context.Context) error {
		if !strings.Contains(p.readJournals(), "the leader with the lock") {
			return errors.New("no Patroni says so")
		}
		return nil
	})
}

// readJournals returns what Patroni has logged since the last call, and counts the refusals in it.
func (p *postgres) readJournals() (text string) {
	for _, b := range p.on {
		news := must(p.t, b, "journalctl", "--unit=patroni", "--output=cat", "--cursor-file=/run/patroni.cursor")
		for line := range strings.Lines(news) {
			if refusal := workload.Refusal.FindString(line); refusal != "" {
				p.ledger.Count(workload.LoginRefused, "Patroni on "+b.Hostname(), errors.New(refusal))
			}
		}
		text += news
	}
	return text
}
