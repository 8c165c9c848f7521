package main

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/internal/problem"
)

// oddAgent has odd text in its lists.
type oddAgent struct{}

func (f oddAgent) Register(s *control.Server) {
	s.Answer(control.GetSnapshots, f.Snapshots)
	s.Answer(control.GetArchive, f.Archive)
	s.HandleRestore(f.Restore)
	s.Answer(control.GetCertificates, f.Certificates)
	s.Answer(control.GetUsers, f.Users)
}

func (oddAgent) Snapshots(context.Context) (control.Snapshots, error) {
	return control.Snapshots{Here: []control.Snapshot{{Name: agenttest.ControlCharacters}},
		Elsewhere: []control.KeptBy{{Board: agenttest.ControlCharacters}}}, nil
}

func (oddAgent) Archive(context.Context) ([]control.ArchiveEntry, error) {
	return []control.ArchiveEntry{{Name: agenttest.ControlCharacters, Why: agenttest.ControlCharacters}}, nil
}

func (oddAgent) Restore(_ context.Context, _ control.Restoring, tell func(control.Difference) error) (control.Restored,
	error) {
	return control.Restored{Returned: 1},
		tell(control.Difference{Key: []byte(agenttest.ControlCharacters), Old: []byte(agenttest.ControlCharacters)})
}

func (oddAgent) Certificates(context.Context) ([]control.Certificate, error) {
	return []control.Certificate{{Name: "web", Board: agenttest.ControlCharacters}}, nil
}

func (oddAgent) Users(context.Context) (control.Users, error) {
	return control.Users{Users: []control.User{{Name: agenttest.ControlCharacters,
		Certificates: []control.Certificate{{Board: agenttest.ControlCharacters}},
		Grants: []control.Grant{{Prefix: agenttest.ControlCharacters, Read: true},
			{Prefix: "a", End: agenttest.ControlCharacters, Write: true}}}}}, nil
}

func serveOdd(t *testing.T, a *clitest.Harness) {
	s := agenttest.Healthy()
	s.Board.Why, s.Board.Hint, s.Board.WarningDetails = agenttest.ControlCharacters, agenttest.ControlCharacters,
		[]problem.Problem{{ID: "odd", Fault: agenttest.ControlCharacters, Remedy: problem.Note(agenttest.ControlCharacters)}}
	s.Members[0].Name, s.Members[0].PeerURLs, s.Cluster.Leader, s.Boards[0].Name = agenttest.ControlCharacters,
		[]string{agenttest.ControlCharacters}, new(agenttest.ControlCharacters), agenttest.ControlCharacters
	events := []control.Event{{Number: 1, Name: "restart", Text: agenttest.ControlCharacters,
		Hint: agenttest.ControlCharacters}}
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{s}, EventLog: events, More: oddAgent{},
			Explanation:    control.Explanation{Why: agenttest.ControlCharacters, Saw: []string{agenttest.ControlCharacters}},
			RecoverySource: control.RecoverySource{Name: agenttest.ControlCharacters, Why: agenttest.ControlCharacters},
			BoardReports: control.Reports{Silent: []string{agenttest.ControlCharacters},
				Boards: []control.Report{{Name: agenttest.ControlCharacters, Events: events,
					Warnings: []problem.Problem{{ID: "odd", Fault: agenttest.ControlCharacters}}}}}})
}

func TestVerbs_EscapeControlCharacters(t *testing.T) {
	for _, command := range []string{"status", "members", "explain", "doctor", "events", "events --fleet",
		"access list",
		"cert list", "snapshot list", "salvage", "salvage 0001-removed", "restore --check 0001-7",
		"recover --check", "restore --check ./ODD", "profile check ODD"} {
		a := newTestApp(t)
		serveOdd(t, a)
		args := strings.Fields(command)
		args[len(args)-1] = strings.Replace(args[len(args)-1], "ODD", agenttest.ControlCharacters, 1)
		_, out, errs := a.Do(t, args...)
		if text := out + errs; strings.ContainsAny(text, "\x1b\a\u009b\r\t") || strings.Contains(text, "\nforged") ||
			!strings.Contains(text, `odd\x1b[2J\a\u009b\r\tforged`) {
			t.Errorf("agent %s prints %q", command, text)
		}
	}
}

func TestStatusJSON_KeepsControlCharacters(t *testing.T) {
	a := newTestApp(t)
	serveOdd(t, a)
	var s control.Status
	if _, out, _ := a.Do(t, "status", "-o", "json"); json.Unmarshal([]byte(out), &s) != nil ||
		s.Board.Why != agenttest.ControlCharacters {
		t.Errorf("the reason is %q", s.Board.Why)
	}
}

func TestHints_QuotePaths(t *testing.T) {
	const name = "my $(lab)"
	t.Chdir(t.TempDir())
	a := newTestApp(t)
	_, profile, _ := a.Do(t, "profile", "new")
	if err := os.Mkdir(name, 0o700); err != nil {
		t.Fatal(err)
	}
	for file, text := range map[string]string{"/good.yaml": profile, "/profile.yaml": "broken"} {
		if err := os.WriteFile(name+file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for want, args := range map[string][]string{
		"sudo agent join --profile 'my $(lab)/good.yaml'\n": {"join", "--profile", name + "/good.yaml"},
		"agent profile check 'my $(lab)/profile.yaml'\n":    {"doctor", "--config-dir", name},
	} {
		a := newTestApp(t)
		a.Service.IsRoot = func() bool { return false }
		if _, out, errs := a.Do(t, args...); !strings.Contains(out+errs, want) {
			t.Errorf("agent %q: %s%swant %s", args, out, errs, want)
		}
	}
}
