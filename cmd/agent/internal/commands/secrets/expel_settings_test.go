package secrets

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

// editedAgent is an agent whose editions can change between two questions.
type editedAgent struct {
	*agenttest.Agent
	editions [2]control.Edition
	asked    atomic.Int32
}

func (e *editedAgent) Register(s *control.Server) {
	e.Agent.Register(s)
	s.Answer(control.GetEditions, e.Editions)
	s.Answer(control.GetRollout, e.Rollout)
}

func (e *editedAgent) Editions(context.Context) (control.Editions, error) {
	desired := e.editions[min(e.asked.Add(1), 2)-1]
	if desired.Number < 0 {
		return control.Editions{}, errors.New("busy")
	}
	return control.Editions{Desired: desired}, nil
}

func (*editedAgent) Rollout(context.Context) (control.Rollout, error) { return control.Rollout{}, nil }

func TestExpelShowsTheEditionThatStays(t *testing.T) {
	edition := func(number int64, quota string) control.Edition {
		return control.Edition{Number: number, Values: map[string]string{"etcd.quota": quota, "voters": "3"}}
	}
	secret := func(name string) []control.Status {
		return []control.Status{{Rollout: &control.Rollout{},
			Fleet: &control.Fleet{Cluster: "lab", Secret: control.Secret{Name: name, Phase: control.SecretSettled}}}}
	}
	const done = "The old secret no longer works"
	for name, tt := range map[string]struct {
		editions    [2]control.Edition // before and after the expulsion
		want, never []string           // want is in order, and each appears once
	}{
		"none": {want: []string{done}, never: []string{"revision", "profile back"}},
		"one": {[2]control.Edition{edition(2, "16MiB"), edition(2, "16MiB")},
			[]string{"revision 2 stays", "etcd.quota: 16MiB (this board's profile file has 2GiB)",
				`"agent profile back"`, done},
			[]string{"voters"}},
		"one like the file": {[2]control.Edition{edition(2, "2GiB"), edition(2, "2GiB")},
			[]string{"revision 2 stays in effect. It matches", done}, []string{"profile back"}},
		"one that the thief applies meanwhile": {[2]control.Edition{{}, edition(1, "1\x1b[2J")},
			[]string{done, "revision 1 stays", `"agent profile back"`}, []string{"\x1b"}},
		"an error stops nothing": {[2]control.Edition{{Number: -1}, {Number: -1}},
			[]string{"Cannot read the fleet's settings", done}, nil},
	} {
		a := newTestApp(t)
		file, err := profiles.New(profiles.NewOptions{Cluster: "lab", Boards: 4})
		if err := errors.Join(err, os.MkdirAll(a.RunDir+"/etc", 0o700),
			os.WriteFile(placing.ProfilePath(a.RunDir+"/etc"), file, 0o600)); err != nil {
			t.Fatal(err)
		}
		l, err := net.Listen("unix", control.SocketPath(a.RunDir))
		if err != nil {
			t.Fatal(err)
		}
		server := &http.Server{Handler: agenttest.Handler(&editedAgent{editions: tt.editions,
			Agent: &agenttest.Agent{More: &agenttest.Issuer{}, Statuses: secret("former00"),
				After: secret("ours0000")}})}
		go func() { _ = server.Serve(l) }()
		code, out, errs := a.Do(t, "expel", "pi-12", "--yes")
		server.Close()
		last := -1
		for _, want := range tt.want {
			at := strings.Index(out, want)
			if code != exit.Done || at <= last || strings.Count(out, want) != 1 {
				t.Errorf("%s: exit %d; %q is missing, repeated or too early:\n%s%s", name, code, want, out, errs)
			}
			last = at
		}
		for _, unwanted := range tt.never {
			if strings.Contains(out, unwanted) {
				t.Errorf("%s has %q:\n%s", name, unwanted, out)
			}
		}
	}
}
