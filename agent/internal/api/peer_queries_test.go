package api

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"muster/agent/internal/peer/peertest"
	"muster/discovery"
	"muster/internal/problem"
)

// amid gives a server living boards. others gets each question to one of them, and may answer in any board's name.
func amid(s *Server, living []string, others func(to string, datagram bool, answer func(string, PeerQuery))) {
	go func() { <-s.RollCalls <- living }()
	s.router.Serve(PeerQueries, s.Answer)
	s.router.Connect(peertest.Link(func(to string, payload []byte, datagram bool) error {
		var q PeerQuery
		err := json.Unmarshal(payload, &q)
		others(to, datagram, func(from string, a PeerQuery) {
			a.Consult, a.Number = queryAnswer, q.Number
			text, _ := json.Marshal(a)
			_ = s.router.Receive(discovery.Message{From: from, Payload: text})
		})
		return err
	}))
}

// The test is the loop: it takes the request only after Answer has returned.
func TestForwardedRequestDoesNotHoldTheLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		router, sent := peertest.Capture()
		s := NewServer(router)
		s.Answer("b", PeerQuery{Consult: queryAsk, Number: 7, Recover: &ForwardedRecovery{}})
		(<-s.Requests).Answer <- problem.RequestRefused.Found("no")
		if got := <-sent; got != `{"format":1,"consult":"answer","number":7,"refusal":"no",`+
			`"refused":{"id":"order","grade":"weak"}}` {
			t.Error(got)
		}
	})
}

func TestBugReportsKeepTheirBytes(t *testing.T) {
	peertest.RoundTrip(t, boardActions,
		`{"format":1,"recall":"action","action":{"number":7,"board":{"id":"a"},"signed":{"text":"t\n","signature":"s"}}}`,
		`{"format":1,"recall":"action","action":{"number":7,"answer":true,"failure":"no"}}`)
	peertest.RoundTrip(t, bugReports, `{"format":1,"recall":"dossier","dossier":{"number":7}}`,
		`{"format":1,"recall":"dossier","dossier":{"number":7,"dossier":{"log":[]}}}`)
}
