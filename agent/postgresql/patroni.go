package postgresql

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/agent/postgresql/decision"
	"muster/internal/quote"
)

const (
	apiPort = "8008"
	sqlPort = "5432"
)

// patroniState is the answer of Patroni's API.
type patroniState struct {
	Role     string `json:"role"`
	State    string `json:"state"`
	Timeline uint32 `json:"timeline"`
	Database string `json:"database_system_identifier"`
	WAL      struct {
		Received uint64 `json:"received_location"`
		Replayed uint64 `json:"replayed_location"`
	} `json:"xlog"`
}

func askPatroni(ctx context.Context, host string) (state patroniState, err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(host, apiPort)+"/patroni", nil)
	if err != nil {
		return state, err
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return state, err
	}
	defer response.Body.Close()
	return state, json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&state)
}

// position returns how far a running replica of this database has got.
func (s patroniState) position(database string) (_ decision.Position, known bool) {
	if s.Role != "replica" || s.State != "running" || s.Timeline == 0 || s.Database != database {
		return decision.Position{}, false
	}
	return decision.Position{Timeline: s.Timeline, End: max(s.WAL.Received, s.WAL.Replayed)}, true
}

// askPositions asks Patroni on all boards. One that does not answer is left out, which means unknown.
func askPositions(ctx context.Context, boards []decision.Board, database string) map[string]decision.Position {
	positions := map[string]decision.Position{}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, b := range boards {
		if !b.Online {
			continue // another board may have its address by now
		}
		asking.Go(func() {
			state, err := askPatroni(ctx, b.Host())
			if position, known := state.position(database); err == nil && known {
				mu.Lock()
				defer mu.Unlock()
				positions[b.ID] = position
			}
		})
	}
	asking.Wait()
	return positions
}

// logLine finds the errors of Patroni, of its tools, and of PostgreSQL's own processes. It leaves out those of
// statements, which may quote rows.
var logLine = regexp.MustCompile(`(?:,\d{3} (?:ERROR|CRITICAL): |(?:FATAL|PANIC): +|(?:pg_\w+|initdb): error: )(.*)`)

// noise is logged whenever Patroni asks a server that is starting or stopping, or follows the error that names
// the cause of a failed copy.
var noise = regexp.MustCompile(`the database system is |due to administrator command|get_postgresql_status|` +
	`Error when fetching backup|failed to bootstrap from`)

// readLastError returns the last error that Patroni's unit has logged in the last minutes, or "".
func readLastError(ctx context.Context, c *config) string {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	log, _ := exec.CommandContext(ctx, "journalctl", "--boot", "--unit=patroni", "--since=-3min", "--lines=300",
		"--output=cat").Output() // the error is only an explanation
	logins := c.PostgreSQL.Logins
	return lastError(string(log), logins.Superuser.Password, logins.Replication.Password, c.API.Login.Password, c.Etcd.Password)
}

func lastError(log string, secrets ...string) string {
	for _, line := range slices.Backward(strings.Split(log, "\n")) {
		found := logLine.FindStringSubmatch(line)
		if found == nil || noise.MatchString(line) {
			continue
		}
		text := found[1]
		if at := strings.Index(text, "token"); at >= 0 { // Patroni logs one that etcd has rejected
			text = text[:at] + "token"
		}
		for _, secret := range secrets {
			if secret != "" {
				text = strings.ReplaceAll(text, secret, "…")
			}
		}
		return quote.Cut(quote.Text(strings.TrimSpace(text)), 300)
	}
	return ""
}
