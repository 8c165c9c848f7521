package containers

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
)

var dumpCost = flag.String("dump-cost", "", "TestPostgreSQLDumpCost times these sizes of SQL, in MB and separated by commas")

// TestPostgreSQLDumpCost prints what a dump and a load take, beside pg_dumpall and psql on the same laptop.
func TestPostgreSQLDumpCost(t *testing.T) {
	if *dumpCost == "" {
		t.Skip("it only measures; -dump-cost turns it on")
	}
	s := newLoadSite(t, func(*Board) {})
	s.types(fetchService + " >service")
	for size := range strings.SplitSeq(*dumpCost, ",") {
		megabytes, err := strconv.Atoi(size)
		s.laptop.must(err)
		rows := fmt.Sprint(megabytes * 10_000) // of 100 bytes
		s.says(0, "rm -f *.gz; "+s.sql(`-c 'CREATE DATABASE shop' -c '\c shop' -c "CREATE TABLE sales AS SELECT n, `+
			`timestamp '2027-01-01' + n * interval '1 s' sold, md5(n::text) receipt, 'an article of the usual kind, number ' || n % 100 article `+
			`FROM generate_series(1, `+rows+`) n" -c 'ALTER TABLE sales ADD PRIMARY KEY (n)' -c 'VACUUM FREEZE'`))
		for _, command := range []string{
			"PGSERVICEFILE=service pg_dumpall -d service=main | gzip >stock.sql.gz",
			"agent postgresql dump shop.sql.gz",
			"gunzip <shop.sql.gz | PGSERVICEFILE=service psql 'service=main tcp_user_timeout=0' -q -v ON_ERROR_STOP=1 >/dev/null",
			"agent postgresql load shop.sql.gz --yes",
		} {
			if strings.Contains(command, "psql") || strings.Contains(command, "load") {
				s.dropEverything()
			}
			s.awaitPrinted(s.sql("-c CHECKPOINT -c 'SELECT count(*) FROM pg_stat_replication WHERE sent_lsn = replay_lsn'"), "2")
			took, laptop, board := s.measure(command)
			t.Logf("%d MB: %.1f s, %d MiB on the laptop, %d MiB more on a board: %s", megabytes, took.Seconds(), laptop>>10, board>>10, command)
			s.awaitPrinted(s.sql(`-c '\c shop' -c 'SELECT count(*) FROM sales'`), rows)
		}
		s.dropEverything()
	}
}

// measure returns the peak of the private memory on the laptop, and its largest rise on a board, in KiB.
func (s loadSite) measure(command string) (took time.Duration, laptop, board int) {
	var idle []int
	for _, b := range s.boards {
		idle = append(idle, clientMemory(b.init()))
	}
	ended, stopped := make(chan struct{}), make(chan struct{})
	run, err := s.laptop.Command(s.t.Context(), "env", "--chdir=/root", "HOME=/root", "bash", "-eo", "pipefail", "-c", s.exports+command)
	s.laptop.must(err)
	began := time.Now()
	s.laptop.must(run.Start())
	go func() {
		defer close(stopped)
		for {
			laptop = max(laptop, clientMemory(run.Process.Pid))
			for i, b := range s.boards {
				board = max(board, clientMemory(b.init())-idle[i])
			}
			select {
			case <-ended:
				return
			case <-time.After(250 * time.Millisecond):
			}
		}
	}()
	err = run.Wait()
	took = time.Since(began)
	close(ended)
	<-stopped
	s.laptop.must(err)
	return took, laptop, board
}

var clientStatus = regexp.MustCompile(`(?s)^Name:\t(?:agent|psql|pg_dump|pg_dumpall|gzip)\n.*\nRssAnon:\s+(\d+)`)

// clientMemory leaves out PostgreSQL's server, which does the same work for both.
func clientMemory(parent int) (kib int) {
	for _, pid := range boards.Descendants(parent) {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // it may have ended
		if found := clientStatus.FindSubmatch(status); found != nil {
			size, _ := strconv.Atoi(string(found[1]))
			kib += size
		}
	}
	return kib
}
