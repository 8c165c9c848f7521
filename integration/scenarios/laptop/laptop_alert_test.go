package laptop

import (
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_Alert sets the alarm, first with a mistake, and looks for the URL's token wherever an owner can look.
// TestAlarm in containers waits for the pings to stop and resume.
func TestLaptop_Alert(t *testing.T) {
	testtier.Long(t)
	const token, reply = "5bf66975-d4c7", "only the service may know this"
	f := fleet.New(t, 3)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, HealthyFor: time.Second}, f.Pick(1, 2)...)
	o := owner{Laptop: terminal.NewLaptop(f, f.Board(3), p)}
	var pings atomic.Int32
	var service net.Listener
	if err := o.InNetwork(func() (err error) {
		service, err = net.Listen("tcp", ":9001")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	defer service.Close()
	go http.Serve(service, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/ping/"+token {
			w.WriteHeader(http.StatusNotFound)
		} else {
			pings.Add(1)
		}
		io.WriteString(w, reply)
	}))
	host := "http://" + o.Address() + ":9001"

	seen := o.types("agent profile set $P --yes alert.ping="+host+"/pong/"+token, 0, "HTTP status 404")
	seen += o.types("agent profile set $P --yes alert.ping="+host+"/ping/"+token, 0, "accepted a ping")
	if pings.Load() != 1 {
		t.Errorf("%d pings", pings.Load())
	}
	standby := " --board " + c.Standbys[0].Address()
	seen += o.types("agent status $P"+standby, 0, "All is well", "last ping to "+host+"/...")

	// The masked URL of "profile show" stands for the fleet's.
	seen += o.types("agent profile show $P | agent profile apply $P --yes -", 0, "already use these values")
	o.types("agent profile show $P --full --out - | grep -q "+token+" && grep -q "+token+" lab.yaml", 0)
	for _, command := range []string{"status -v", "status -o json", "doctor -o json", "explain --dump", "events --fleet",
		"rollout -o json", "profile show", "profile back --check", "profile set --check alert.ping="} {
		out, errs, _ := o.Exec(t.Context(), "sh", "-c", ownerEnv+"agent "+command+" $P")
		seen += out + errs
	}
	seen += o.types("agent report $P report.tar.gz && tar -xzOf report.tar.gz >report.txt", 0)
	seen += f.Must(o.Board, "sh", "-c", "cat /tmp/report.txt /tmp/cache/muster/*")
	for _, b := range f.Pick(1, 2) {
		seen += b.Log() + f.Must(b, "agent", "profile", "show")
	}
	for line := range strings.Lines(seen) {
		if strings.Contains(line, token) || strings.Contains(line, reply) {
			t.Errorf("a secret is shown: %s", line)
		}
	}

	boards.Vanish(c.Standbys[0])
	o.Says("agent status --profile lab.yaml", 0, "no pings to", "because "+c.Standbys[0].Hostname+" is offline")
}
