package start

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/ports"
)

func TestJoinChangesNothingBesideAProgramOnItsPorts(t *testing.T) {
	for code, failure := range map[int]error{exit.Refused: nil, exit.Failed: errors.New("k3s-server is hidden")} {
		a := newTestApp(t) // fails the test if the service is enabled
		a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
		a.Service.Listeners = func(context.Context) ([]ports.Listener, error) {
			return ports.Parse("TCP 00000000:094C 7 k3s-server"), failure
		}
		got, _, errs := a.Do(t, "join", "--no-wait", "--profile", clitest.WriteProfile(t, "lab"))
		if made, _ := os.ReadDir(a.RunDir); got != code || !strings.Contains(errs, "k3s-server") || len(made) > 0 {
			t.Errorf("exit %d, want %d; made %v\n%s", got, code, made, errs)
		}
	}
}

func TestJoinAgainBesideAProgramOnItsPorts(t *testing.T) {
	for name, test := range map[string]struct {
		status    control.Status
		dashboard string
		code      int
	}{
		"a member keeps its ports":  {agenttest.Healthy(), "7980", exit.Done},
		"a member gets a taken one": {agenttest.Healthy(), "7981", exit.Refused},
		"there is no cluster yet":   {agenttest.Founding(), "7980", exit.Refused},
		"the board has left":        {agenttest.Gone(), "7980", exit.Refused},
	} {
		t.Run(name, func(t *testing.T) {
			a, path := newTestApp(t), clitest.WriteProfile(t, "lab")
			text, errRead := os.ReadFile(path)
			_, errPlace := a.Daemon.Place(a.RunDir+"/etc", a.RunDir+"/state", path)
			if err := errors.Join(errRead, errPlace); err != nil {
				t.Fatal(err)
			}
			clitest.MustWrite(t, path, append(text, "page: {listen: 127.0.0.1:"+test.dashboard+"}\n"...))
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{test.status}})
			a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
			a.Service.EnableStart = func(context.Context, bool) error { return nil }
			a.Service.Listeners = func(context.Context) ([]ports.Listener, error) {
				return ports.Parse("TCP 00000000:1F2C 7 nginx\nTCP 00000000:1F2D 7 nginx"), nil
			}
			if code, out, errs := a.Do(t, "join", "--no-wait", "--profile", path); code != test.code {
				t.Errorf("exit %d, want %d\n%s%s", code, test.code, out, errs)
			}
		})
	}
}
