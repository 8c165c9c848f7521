package laptop

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_ServesTheDashboard of boards that serve none, through the loss of the reporting board and of the network.
func TestLaptop_ServesTheDashboard(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Page: "off"}, f.Pick(1, 2, 3, 4)...)
	l, first := terminal.NewLaptop(f, f.Board(5), p), c.Followers[0]
	l.Says("agent page --profile lab.yaml", 1, "agent page --profile lab.yaml", "--serve")

	server := l.StartCommand("sh", "-c",
		terminal.Env+"exec agent page --serve --profile lab.yaml --board "+first.Address()+" >url")
	l.Says("cat url", 0, "http://127.0.0.1:")
	url := strings.TrimSpace(f.Must(l.Board, "cat", "/tmp/url"))
	client := http.Client{Timeout: fleet.CallLimit, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return l.Dial(net.Dialer{}, network, address)
		}}}
	shows := func(url string, code int, want ...string) {
		t.Helper()
		f.Eventually(fmt.Sprintf("the dashboard shows %q", want), func(context.Context) error {
			resp, err := client.Get(url)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			text, err := io.ReadAll(resp.Body)
			for _, part := range want {
				if resp.StatusCode != code || !strings.Contains(string(text), part) {
					return fmt.Errorf("%s, want %d and %q:\n%s", resp.Status, code, part, text)
				}
			}
			return err
		})
	}
	shows(url, 200, "All is well", "Reported by "+first.Hostname, "<time>")
	shows(url+"metrics", 404, "not found")
	shows("http://"+strings.Split(url, "/")[2], 403, "open the full URL")

	boards.Vanish(first)
	offline := `id="board-` + first.Hostname + `" class="gone"`
	shows(url, 200, offline, "Writes still work")
	l.Unplug()
	shows(url, 200, "Cannot reach the fleet")
	l.Says("agent page --serve --profile lab.yaml", 3, "cannot reach any board")
	l.Plug()
	shows(url, 200, offline)

	if err := server.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), fleet.CallLimit)
	defer cancel()
	if code, err := server.Wait(ctx); code != 0 || err != nil {
		t.Errorf("after Ctrl-C: exit %d, %v", code, err)
	}
}
