package endpoint

import (
	"bufio"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// slowly stands in for a member that is far or busy: each answer takes a while.
func slowly(t testing.TB, name string, after time.Duration) (address string) {
	t.Helper()
	address, _ = accept(t, func(c net.Conn) {
		for lines := bufio.NewScanner(c); lines.Scan(); {
			time.Sleep(after)
			io.WriteString(c, name+"\n")
		}
	})
	return address
}

// mustEndSoon wants a connection to be closed by the endpoint.
func mustEndSoon(t *testing.T, c net.Conn) {
	t.Helper()
	if _, err := c.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("the connection is still open: %v", err)
	}
}

// mustStay wants the endpoint not to end a connection: for longer than it waits for a quiet moment to do so.
func mustStay(t *testing.T, c net.Conn) {
	t.Helper()
	c.SetReadDeadline(time.Now().Add(2 * drainTimeout))
	if _, err := c.Read(make([]byte, 1)); !os.IsTimeout(err) {
		t.Errorf("the connection does not stay: %v", err)
	}
	c.SetReadDeadline(time.Now().Add(20 * time.Second))
}

func TestLeavesItsMemberBetweenTwoQuestions(t *testing.T) {
	e := startEndpoint(t)
	answer := make(chan string, 2)
	answer <- "own\n"
	answer <- "own\n"
	own, _ := accept(t, func(c net.Conn) {
		for lines := bufio.NewScanner(c); lines.Scan(); {
			io.WriteString(c, <-answer)
		}
	})
	other, _ := member(t, "other")
	e.Aim(Members{Own: own, Others: []string{other}}, time.Minute)
	_, idle := says(t, e)
	_, asks := says(t, e)
	io.WriteString(asks, "more\n")
	eventually(t, "the question is on its way", func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		for r := range e.open {
			if r.asked.Load() {
				return true
			}
		}
		return false
	})
	e.mu.Lock()
	for r := range e.open {
		r.connectedAt = r.connectedAt.Add(-firstRequest)
	}
	e.mu.Unlock()
	time.AfterFunc(drainTimeout/10, func() { answer <- "own\n" })
	e.Leave()
	if line, err := bufio.NewReader(asks).ReadString('\n'); line != "own\n" {
		t.Errorf("the answer was lost: %q, %v", line, err)
	}
	mustEndSoon(t, asks)
	mustEndSoon(t, idle)
	if got, _ := says(t, e); got != "other\n" {
		t.Errorf("went to %q", got)
	}
}

// Between its handshake and its first request a client looks idle, but would not see the close before it sends.
func TestLeavesANewClientTimeForItsFirstRequest(t *testing.T) {
	e := startEndpoint(t)
	own, _ := member(t, "own")
	other, _ := member(t, "other")
	e.Aim(Members{Own: own, Others: []string{other}}, time.Minute)
	begun := time.Now()
	_, c := says(t, e)
	go e.Leave()
	mustEndSoon(t, c)
	if age := time.Since(begun); age < firstRequest {
		t.Errorf("the connection was closed %v after its start", age)
	}
}

func TestLeavesAMemberThatDoesNotAnswer(t *testing.T) {
	e := startEndpoint(t)
	other, _ := member(t, "other")
	e.Aim(Members{Own: mute(t), Others: []string{other}}, time.Minute)
	c := connect(t, e.Address.String())
	io.WriteString(c, "who?\n")
	eventually(t, "it has a member", relaying(e))
	e.Leave()
	mustEndSoon(t, c)
}

func TestStaysWithTheOnlyMember(t *testing.T) {
	e := startEndpoint(t)
	own, _ := member(t, "own")
	e.Aim(Members{Own: own}, time.Minute)
	_, c := says(t, e)
	e.Leave()
	io.WriteString(c, "still\n")
	if line, err := bufio.NewReader(c).ReadString('\n'); line != "still\n" {
		t.Errorf("echo %q, %v", line, err)
	}
}

func TestLeavesAMemberThatWillRestart(t *testing.T) {
	e := startEndpoint(t)
	soon, _ := member(t, "soon")
	stays, _ := member(t, "stays")
	e.Aim(Members{Others: []string{soon}}, time.Minute)
	_, c := says(t, e)
	e.Aim(Members{Leaving: []string{soon}}, time.Minute)
	io.WriteString(c, "still\n")
	if line, err := bufio.NewReader(c).ReadString('\n'); line != "still\n" {
		t.Fatalf("there is no other one: echo %q, %v", line, err)
	}
	e.Aim(Members{Others: []string{stays}, Leaving: []string{soon}}, time.Minute)
	mustEndSoon(t, c)
	for range 5 {
		if got, _ := says(t, e); got != "stays\n" {
			t.Errorf("went to %q", got)
		}
	}
}

// A member with TLS tells its clients to go before a restart, but not before its removal.
func TestLeavesTheDrainingToMembersThatDoIt(t *testing.T) {
	e := startEndpoint(t)
	e.mu.Lock()
	e.OwnMemberDrains = true
	e.mu.Unlock()
	own, _ := member(t, "own")
	stays, _ := member(t, "stays")
	e.Aim(Members{Own: own, Others: []string{stays}}, time.Minute)
	_, c := says(t, e)
	e.Leave()
	if got, _ := says(t, e); got != "stays\n" {
		t.Errorf("a new client went to %q", got)
	}
	e.Aim(Members{Others: []string{stays}, Restarting: []string{own}}, time.Minute)
	mustStay(t, c)
	e.Aim(Members{Others: []string{stays}, Leaving: []string{own}}, time.Minute)
	mustEndSoon(t, c)
}

// An idle gRPC client has often sent the last bytes, which are a window update. It must not hold up a restart.
func TestSignalsAreNoRequests(t *testing.T) {
	record := func(payload int) []byte {
		return append([]byte{23, 3, 3, 0, byte(17 + payload)}, make([]byte, 17+payload)...)
	}
	r := &relay{client: new(net.TCPConn), member: new(net.TCPConn), recordLatency: func(string, time.Duration) {}}
	for _, step := range []struct {
		what  string
		from  *net.TCPConn
		data  []byte
		asked bool
	}{
		{"a small request", r.client, record(37), true},
		{"the answer to an earlier ping", r.member, record(17), true},
		{"two signals in one read", r.member, append(record(13), record(17)...), true},
		{"the response", r.member, record(60), false},
		{"a window update and a ping", r.client, record(30), false},
		{"a request without TLS", r.client, []byte("who?\n"), true},
	} {
		if r.heard(step.from, step.data); r.asked.Load() != step.asked {
			t.Errorf("after %s, asked is %v", step.what, !step.asked)
		}
	}
}

func TestMovesClientsHome(t *testing.T) {
	e := startEndpoint(t)
	own, _ := member(t, "own")
	other, _ := member(t, "other")
	e.Aim(Members{Others: []string{other}}, time.Minute)
	_, c := says(t, e)
	e.Aim(Members{Own: own, Others: []string{other}}, time.Minute)
	io.WriteString(c, "still\n")
	if line, err := bufio.NewReader(c).ReadString('\n'); line != "still\n" {
		t.Fatalf("moved at once: echo %q, %v", line, err)
	}
	e.mu.Lock()
	e.homeSince = e.homeSince.Add(-homeAfter)
	e.mu.Unlock()
	e.Aim(Members{Own: own, Others: []string{other}}, time.Minute)
	mustEndSoon(t, c)
	if got, _ := says(t, e); got != "own\n" {
		t.Errorf("went to %q", got)
	}
}

func TestPrefersTheNearAndIdle(t *testing.T) {
	e := startEndpoint(t)
	const took = 20 * time.Millisecond
	far := slowly(t, "far", took)
	e.Aim(Members{Others: []string{far}}, time.Minute)
	says(t, e)
	e.mu.Lock()
	measured := e.latencies[far].took
	e.mu.Unlock()
	if measured < took {
		t.Errorf("the first answer took at least %v, and %v was measured", took, measured)
	}
	e.Aim(Members{Others: []string{far, "near:2379"}}, time.Minute)
	first := map[string]bool{}
	for range 100 {
		first[e.backends()[0]] = true
	}
	if len(first) != 2 {
		t.Errorf("while nothing is known of one, %v come first", first)
	}
	e.recordLatency("near:2379", time.Millisecond)
	for range 100 {
		if got := e.backends()[0]; got == far {
			t.Fatal("the far one comes first")
		}
	}
}

func TestWorse(t *testing.T) {
	for _, tt := range []struct {
		one, other time.Duration // 0: not known
		want       bool
	}{
		{20 * time.Millisecond, time.Millisecond, true},
		{time.Millisecond, 20 * time.Millisecond, false},
		{3 * time.Millisecond, time.Millisecond, false}, // as good, on a network with others
		{90 * time.Millisecond, 50 * time.Millisecond, false},
		{20 * time.Millisecond, 0, false},
		{0, time.Millisecond, false},
	} {
		if got := (latency{took: tt.one}).worse(latency{took: tt.other}); got != tt.want {
			t.Errorf("%v beside %v: worse %v, want %v", tt.one, tt.other, got, tt.want)
		}
	}
}

func TestConnectionThatMustEndDoesSoThoughItWasToMove(t *testing.T) {
	e := startEndpoint(t)
	busy := slowly(t, "busy", time.Minute)
	stays, _ := member(t, "stays")
	e.Aim(Members{Own: busy, Others: []string{stays}}, time.Minute)
	c := connect(t, e.Address.String())
	io.WriteString(c, "a question without an answer\n")
	eventually(t, "it is relayed", relaying(e))
	e.mu.Lock()
	e.drain(func(*relay) bool { return true }, false)
	e.mu.Unlock()
	e.Leave()
	mustEndSoon(t, c)
}
