package agent

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/internal/alert"
	"muster/agent/internal/api"
	"muster/agent/internal/databasewatch"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/peer"
	"muster/agent/internal/peer/peertest"
	"muster/agent/internal/rollouts"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/problem"
)

// TestReportsComeWithoutControlCharacters: a peer's report is printed on a terminal.
func TestReportsComeWithoutControlCharacters(t *testing.T) {
	hostile := "\x1b[2Jpi\u202e-2\u009b1m\n"
	sent, err := json.Marshal(api.PeerQuery{Consult: "answer", Number: 1<<63 + 1,
		Report: &control.Report{Name: hostile, Warnings: []problem.Problem{{Fault: hostile}},
			Events: []control.Event{{Number: 1<<63 + 1, Text: hostile}}}})
	if err != nil {
		t.Fatal(err)
	}
	var m api.PeerQuery
	var r peer.Router
	r.Handle(api.PeerQueries, func(_ string, got api.PeerQuery) { m = got })
	if err := r.Receive(discovery.Message{Payload: sent}); err != nil {
		t.Fatal(err)
	}
	const clean = "[2Jpi-21m"
	if m.Number != 1<<63+1 || m.Report.Name != clean || m.Report.Warnings[0].Text() != clean ||
		m.Report.Events[0].Text != clean || m.Report.Events[0].Number != 1<<63+1 {
		t.Errorf("%+v", m.Report)
	}
}

// goldenMessages returns the bytes that boards send, by kind.
func goldenMessages(t *testing.T) map[string][]string {
	text, err := os.ReadFile("testdata/messages.txt")
	if err != nil {
		t.Fatal(err)
	}
	golden := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		kind, message, _ := strings.Cut(strings.TrimSpace(line), " ")
		golden[kind] = append(golden[kind], message)
	}
	return golden
}

func TestMessagesKeepTheirBytes(t *testing.T) {
	golden := goldenMessages(t)
	peertest.RoundTrip(t, foundingMessages, golden["founding"]...)
	peertest.RoundTrip(t, witnessQuestions, golden["recall-ask"]...)
	peertest.RoundTrip(t, witnessAnswers, golden["recall-answer"]...)
	peertest.RoundTrip(t, unreachedPorts, golden["unreached"]...)
	peertest.RoundTrip(t, admittedPorts, golden["admitted"]...)
	peertest.RoundTrip(t, missedFor, golden["missed"]...)
	peertest.RoundTrip(t, alert.Attempts, golden["ping"]...)
	peertest.RoundTrip(t, databasewatch.Messages, golden["postgresql"]...)
	peertest.RoundTrip(t, rollouts.Messages, golden["rollout"]...)
	peertest.RoundTrip(t, api.PeerQueries, golden["consult"]...)
	peertest.RoundTrip(t, newsOf(lostwrites.Record), golden["ledger"]...)
	peertest.RoundTrip(t, newsOf(backupsRecord), golden["backups"]...)
	peertest.RoundTrip(t, newsOf(departuresRecord), golden["departures"]...)
	peertest.RoundTrip(t, newsOf(accessRecord), golden["access"]...)
}

func newsOf[T any](name peer.Record[T]) peer.Kind[T] { return peer.Named[T](string(name)) }

func mirror[T any](r *peer.Router, name peer.Record[T]) {
	r.Follow(name, func(heard T) { r.Offer(name, heard) })
}

func TestSharedStateKeepsItsBytes(t *testing.T) {
	for _, want := range goldenMessages(t)["shared"] {
		r, sent := peertest.Capture()
		mirror(r, certificatesRecord)
		mirror(r, lostwrites.Record)
		mirror(r, backupsRecord)
		mirror(r, departuresRecord)
		r.FollowPlan(func(p founding.Plan) { r.SharePlan(p) })
		r.Offer(lostwrites.Record, bootstrap.Ledger{})
		r.Offer(departuresRecord, nil)
		if err := r.Receive(discovery.Message{Payload: []byte(want), Shared: true}); err != nil || len(sent) != 1 {
			t.Fatalf("shared %d times: %v", len(sent), err)
		}
		if got := <-sent; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
