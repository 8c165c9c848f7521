package page

import (
	"fmt"
	"html"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/bootstrap"
	"muster/internal/problem"
)

// These tests go through the catalogue, and demand of each kind that pi-1 shows it when pi-2 has it. The scenarios
// named TestHealth_* compare the same outputs on real boards.

// derivedWarnings are not shared, because every board finds them by itself, in this source.
var derivedWarnings = map[string][]string{
	"the gossip metadata of the board at fault": {"access", "access/pending", "alarm/corrupt", "alarm/space",
		"application/down", "application/failing", "disk/peer", "downgrade", "link/loss", "memory", "memory/clients", "memory/data",
		"memory/keys", "memory/leases", "memory/quota", "memory/revisions", "memory/standby", "profiles", "secret",
		"settings", "space", "version/too-old"},
	"gossip's list of boards": {"flapping", "gossip/crowded", "profile/unmatched"},
	"records that all boards replicate": {"alert/ping", "backup/copy", "backup/export", "backup/snapshot", "eject/down",
		"forgotten-writes", "lost-writes", "order/unfinished", "rollout/confirm", "rollout/failed", "rollout/halted",
		"unsure-writes"},
	"its own reads from the cluster": {"member/unstarted", "quorum"},
	"the reports that each board with PostgreSQL sends to all": {"postgresql/full", "postgresql/password", "postgresql/primary",
		"postgresql/replica", "postgresql/single", "postgresql/space", "postgresql/split", "postgresql/writes"},
}

// checksInStatus says under which name status reports what one of doctor's checks finds.
var checksInStatus = map[string][]string{
	"the warning or the state of the same ID": {"address/gone", "address/shared", "disk/full", "disk/read-only",
		"link/loss", "lost-quorum", "memory", "port/large", "seat/replace"},
	"the same check, on gossip and the member list": {"agent", "boards", "gone", "voters"},
	"the warnings port/*, or an unhealthy board":    {"port", "etcd"},
	"an offline board": {"cut-off"},
}

// localChecks are those that another board's status does not show, with the reason.
var localChecks = map[string]string{
	"certificates": "only doctor collects the expiry dates, and each board's clock to compare them with",
	"clock":        "only doctor measures the clocks against each other",
	"port/remote":  "it is about the path from one laptop",
	"profile":      "the command finds it where no agent answers, and the others see an offline board",
	"roles":        "only doctor reads etcd's users, because each such read is an entry in the raft log",
	"secret":       "only boards that hear a stranger report it, and a board of the fleet with another secret is offline",
	"silent":       "it is about one of doctor's own questions",
}

func listed(lists map[string][]string, id string) bool {
	for _, ids := range lists {
		if slices.Contains(ids, id) {
			return true
		}
	}
	return false
}

// gossiped returns what other boards read of a board that has had these warnings for a minute.
func gossiped(t *testing.T, warnings []problem.Problem) *control.SharedWarning {
	t.Helper()
	o := bootstrap.Observation{Now: time.Unix(1000, 0), Local: warnings}
	s := bootstrap.Fold(bootstrap.State{}, o)
	o.Now = o.Now.Add(time.Minute)
	text, err := bootstrap.EncodeMetadata(bootstrap.Metadata(bootstrap.Fold(s, o), bootstrap.Own{}), 512)
	if err != nil {
		t.Fatal(err)
	}
	p, err := bootstrap.DecodeMetadata(text)
	if err != nil {
		t.Fatal(err)
	}
	return new(control.SharedWarning(p.Worst))
}

// mustAgree wants status, doctor, the dashboard and the metrics of pi-1 to show one problem of pi-2, whose report is
// all that doctor has in addition. It returns the metrics.
func mustAgree(t *testing.T, s control.Status, report control.Report, kind *problem.Kind) string {
	t.Helper()
	reports := control.Reports{Status: &s, Voters: 3}
	for _, b := range s.Boards {
		r := control.Report{Board: b.ID, Name: b.Name, Role: *b.Role, State: *b.State, Standing: b.Standing}
		if b.Name == "pi-2" {
			r.Warnings, r.Why = report.Warnings, report.Why
		}
		reports.Boards = append(reports.Boards, r)
	}
	status, asked := doctor.OfStatus(s), doctor.Diagnose(doctor.Observations{Reports: reports})
	found := status.Problems()
	if len(found) != 1 || found[0].ID != kind.ID || string(found[0].Grade) != string(kind.Grade) ||
		!slices.Equal(found[0].Boards, []string{"pi-2"}) || !strings.Contains(found[0].Fault, "pi-2") ||
		strings.Contains(found[0].Fault, "this board") || !strings.Contains(strings.Join(found[0].Remedy.Steps.Lines(), " "), "agent doctor") {
		t.Errorf("%s: status has %+v", kind.ID, found)
		return ""
	}
	// Doctor replaces what boards say about ports by its own probes, and this fleet has made none.
	probed := strings.HasPrefix(kind.ID, "port/")
	if !probed && asked.Health.Level != status.Health.Level {
		t.Errorf("%s: status says %+v, and doctor %+v", kind.ID, status.Health, asked.Health)
	}
	s.Health = status.Health
	server := open(&board{status: s})
	page := strings.NewReplacer("<code>", "`", "</code>", "`").Replace(read(server, "/").Body.String())
	if want := fmt.Sprintf("<li class=%q>%s", gradeClass(kind.Grade), found[0].Fault); !strings.Contains(html.UnescapeString(page), want) {
		t.Errorf("%s: the dashboard lacks %s", kind.ID, want)
	}
	metrics := read(server, "/metrics").Body.String()
	if want := fmt.Sprintf("muster_health{level=%q} 1", kind.Grade); !strings.Contains(metrics, want) {
		t.Errorf("%s: the metrics lack %s", kind.ID, want)
	}
	return metrics
}

func TestEveryWarningIsSeenFromAnotherBoard(t *testing.T) {
	for _, kind := range problem.Kinds(problem.Warning) {
		warnings := bootstrap.Warn(kind.Found("a fault"))
		s := four()
		s.Boards[1].Warning = gossiped(t, warnings)
		if listed(derivedWarnings, kind.ID) {
			if w, warns := s.Boards[1].Warns(); warns {
				t.Errorf("all boards would share %+v", w)
			}
			continue
		}
		metrics := mustAgree(t, s, control.Report{Warnings: warnings}, kind)
		want := fmt.Sprintf(`muster_board_warning{grade=%q,id="b",name="pi-2",warning=%q} 1`, kind.Grade, kind.ID)
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

// The other states are steps that end without help. One that lasts has a warning, or makes its board unhealthy.
func TestEveryBrokenStateIsSeenFromAnotherBoard(t *testing.T) {
	for _, kind := range problem.Kinds(problem.State) {
		if kind.Grade != problem.Broken {
			continue
		}
		s := four()
		standing := bootstrap.StandingOf(bootstrap.Peer{Alive: true, Role: "voter", State: bootstrap.Row(kind.ID)})
		s.Boards[1].State, s.Boards[1].Standing = &kind.ID, string(standing)
		mustAgree(t, s, control.Report{Why: "a fault"}, kind)
	}
}

func TestEveryCheckIsInStatusOrListedAsLocal(t *testing.T) {
	for _, kind := range problem.Kinds(problem.Check) {
		ways := 0
		// A precaution does not lower the health, so it is no part of the verdict.
		for _, applies := range []bool{kind.Precaution || kind.Grade == problem.Fine, listed(checksInStatus, kind.ID),
			localChecks[kind.ID] != ""} {
			if applies {
				ways++
			}
		}
		if ways != 1 {
			t.Errorf("say how another board's status shows the check %s, or why it does not", kind.ID)
		}
	}
}
