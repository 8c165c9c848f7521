package containers

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// numberClient is a client on the laptop that commits ten numbers a second, and records each one that is confirmed.
type numberClient struct {
	laptop *Board

	mu        sync.Mutex
	service   string // the fleet's service file
	confirmed []int
	last      time.Time // of the last confirmation
	longest   time.Duration
	failure   error
}

var serviceSettings = regexp.MustCompile(`(?s)\[main\]\nhost=(\S+)\n.*?password=(\S+)\n`)

func (w *numberClient) use(service string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.service = service
}

// connect finds the primary as libpq does with the service main.
func (w *numberClient) connect(ctx context.Context) (*pgconn.PgConn, error) {
	w.mu.Lock()
	found := serviceSettings.FindStringSubmatch(w.service)
	w.mu.Unlock()
	if found == nil {
		return nil, fmt.Errorf("the service file has no hosts or no password")
	}
	config, err := pgconn.ParseConfig("user=postgres dbname=postgres sslmode=require channel_binding=require " +
		"target_session_attrs=read-write connect_timeout=1 host=" + found[1] + " password=" + found[2])
	if err != nil {
		return nil, err
	}
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		return w.laptop.wired.Dial(net.Dialer{Timeout: time.Second}, network, address)
	}
	return pgconn.ConnectConfig(ctx, config)
}

// rows runs a query on a connection of its own.
func (w *numberClient) rows(ctx context.Context, query string) ([][][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	conn, err := w.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, query).ReadAll()
	if err != nil {
		return nil, err
	}
	return results[0].Rows, nil
}

func (w *numberClient) run(ctx context.Context) {
	var conn *pgconn.PgConn
	for n := 1; ctx.Err() == nil; n++ {
		attempt, cancel := context.WithTimeout(ctx, 12*time.Second) // as tcp_user_timeout in the service file
		var err error
		if conn == nil {
			conn, err = w.connect(attempt)
		}
		if err == nil {
			if _, err = conn.Exec(attempt, fmt.Sprintf("INSERT INTO numbers VALUES (%d)", n)).ReadAll(); err != nil {
				_ = conn.Close(attempt)
			}
		}
		cancel()
		if err != nil {
			conn = nil
		}
		w.record(n, err)
		time.Sleep(100 * time.Millisecond)
	}
}

func (w *numberClient) record(n int, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure = err; err != nil {
		return
	}
	if !w.last.IsZero() {
		w.longest = max(w.longest, time.Since(w.last))
	}
	w.last = time.Now()
	w.confirmed = append(w.confirmed, n)
}

// works returns nil if a commit was confirmed just now.
func (w *numberClient) works() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure != nil || time.Since(w.last) > 5*time.Second {
		return fmt.Errorf("the last commit was confirmed %v ago: %v", time.Since(w.last).Round(time.Second), w.failure)
	}
	return nil
}

// takeLongestPause returns the longest time between two confirmations since the last call.
func (w *numberClient) takeLongestPause() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	longest := w.longest
	w.longest = 0
	return longest.Round(100 * time.Millisecond)
}

// takeLost returns the confirmed numbers that the database lacks, and no longer expects them.
func (w *numberClient) takeLost(ctx context.Context) (lost []int, total int, err error) {
	w.mu.Lock()
	confirmed := slices.Clone(w.confirmed)
	w.mu.Unlock()
	rows, err := w.rows(ctx, "SELECT n FROM numbers")
	if err != nil {
		return nil, 0, err
	}
	stored := map[int]bool{}
	for _, row := range rows {
		n, _ := strconv.Atoi(string(row[0]))
		stored[n] = true
	}
	lost = slices.DeleteFunc(slices.Clone(confirmed), func(n int) bool { return stored[n] })
	w.mu.Lock()
	defer w.mu.Unlock()
	w.confirmed = slices.DeleteFunc(w.confirmed, func(n int) bool { _, is := slices.BinarySearch(lost, n); return is })
	return lost, len(confirmed), nil
}
