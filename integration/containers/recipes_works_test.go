package containers

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

// postgresPassword returns the superuser's password, which the recipe has generated.
func postgresPassword(ctx context.Context, b *Board) (string, error) {
	password, err := try(ctx, b, "agent", "etcdctl", "get", "--print-value-only", "/passwords/postgresql/postgres")
	if err == nil && len(password) != 32 {
		err = fmt.Errorf("the generated password has %d characters", len(password))
	}
	return password, err
}

// writesToPostgreSQL adds a row as a client does that knows all boards, and reads it on the board that writes.
func writesToPostgreSQL(ctx context.Context, f *Fleet, up []*Board) error {
	password, err := postgresPassword(ctx, up[0])
	if err != nil {
		return err
	}
	database := "postgresql://postgres:" + password + "@board1.local,board2.local,board3.local/postgres" +
		"?target_session_attrs=read-write&connect_timeout=3"
	_, err = try(ctx, up[0], "psql", database, "--set=ON_ERROR_STOP=1", "--command",
		"CREATE TABLE IF NOT EXISTS rows (at timestamptz)", "--command", "INSERT INTO rows VALUES (now())")
	if err != nil {
		return err
	}
	list, err := try(ctx, up[0], "patronictl", "-c", "/etc/patroni/config.yml", "list")
	if err == nil && strings.Count(list, "running")+strings.Count(list, "streaming") < len(up) {
		err = fmt.Errorf("PostgreSQL does not run on all of %d boards:\n%s", len(up), list)
	}
	return err
}

// seesAllBoards wants each Prometheus to scrape exactly the boards that are on, at their present addresses.
func seesAllBoards(ctx context.Context, _ *Fleet, up []*Board) error {
	// Only the last scrape counts: after a restart, a plain query returns the earlier samples for five minutes.
	const scraped = `last_over_time(up{service="muster"}[20s]) == 1`
	for _, b := range up {
		out, err := try(ctx, b, "promtool", "query", "instant", "http://127.0.0.1:9090", scraped)
		if err != nil {
			return err
		}
		missed := func(target *Board) bool { return !strings.Contains(out, `instance="`+target.Address()+`:7980"`) }
		if strings.Count(out, "=>") != len(up) || slices.ContainsFunc(up, missed) {
			return fmt.Errorf("board %d: want %d boards at their present addresses: %s", b.Index, len(up), out)
		}
	}
	return nil
}

// hasOneWorker wants a board that is on to write while it watches. A recent write would not do, because the worker may
// have made it just before the event that stopped it for good.
func hasOneWorker(name string) works {
	return func(ctx context.Context, _ *Fleet, up []*Board) error {
		read := func() (string, error) {
			return try(ctx, up[0], "agent", "etcdctl", "get", "--print-value-only", name+"/last")
		}
		before, err := read()
		if err != nil {
			return err
		}
		for range 15 {
			time.Sleep(200 * time.Millisecond)
			last, err := read()
			if err != nil {
				return err
			}
			host, _, _ := strings.Cut(last, " ")
			if last != before && slices.ContainsFunc(up, func(b *Board) bool { return b.Hostname() == host }) {
				return nil
			}
		}
		return fmt.Errorf("no board that is on has written since %q", before)
	}
}

// kubeToken lets somebody in who may do everything.
const kubeToken = "kube-token"

// keepsObjects has the API server of one board write an object, and wants it from that of each.
func keepsObjects(ctx context.Context, f *Fleet, up []*Board) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	name := fmt.Sprintf("at-%d", time.Now().UnixNano())
	object := fmt.Sprintf(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": %q}}`, name)
	if err := f.askKubernetes(ctx, up[0], http.MethodPost, "", object); err != nil {
		return err
	}
	for _, b := range up {
		if err := f.askKubernetes(ctx, b, http.MethodGet, "/"+name, ""); err != nil {
			return err
		}
	}
	return nil
}

func (f *Fleet) askKubernetes(ctx context.Context, b *Board, method, path, body string) error {
	const objects = "/api/v1/namespaces/default/configmaps"
	url := "https://" + net.JoinHostPort(b.Address(), "6443") + objects + path
	ask, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	ask.Header.Set("Authorization", "Bearer "+kubeToken)
	ask.Header.Set("Content-Type", "application/json")
	// The server has made its certificate itself.
	way := http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return f.lab.Dial(net.Dialer{Timeout: time.Second}, network, address)
		}}
	answer, err := way.RoundTrip(ask)
	if err != nil {
		return fmt.Errorf("board %d: %w", b.Index, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode/100 != 2 {
		why, _ := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
		return fmt.Errorf("board %d: %s %s: %s: %s", b.Index, method, path, answer.Status, why)
	}
	return nil
}

// namesTheDatastore looks at what k3s would read: there is no package of it, nor a module.
func namesTheDatastore(ctx context.Context, _ *Fleet, up []*Board) error {
	for _, b := range up {
		if _, err := try(ctx, b, "grep", "-qx", `datastore-endpoint: "https://127.0.0.1:2379"`,
			"/etc/rancher/k3s/config.yaml.d/muster.yaml"); err != nil {
			return err
		}
	}
	return nil
}
