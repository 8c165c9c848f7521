package endpoint

import (
	"bufio"
	"context"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"muster/internal/testport"

	"github.com/rs/zerolog"
)

// accept gives each connection to answer, and closes it afterwards.
func accept(t testing.TB, answer func(net.Conn)) (address string, stop func()) {
	t.Helper()
	return acceptAt(t, "127.0.0.1:0", answer)
}

func acceptAt(t testing.TB, at string, answer func(net.Conn)) (address string, stop func()) {
	t.Helper()
	l, err := net.Listen("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				answer(c)
			}()
		}
	}()
	return l.Addr().String(), func() { l.Close() }
}

// member stands in for a member: it answers the first line with its name, and then
// echoes what comes.
func member(t testing.TB, name string) (address string, stop func()) {
	t.Helper()
	return accept(t, func(c net.Conn) {
		r := bufio.NewReader(c)
		r.ReadString('\n')
		io.WriteString(c, name+"\n")
		io.Copy(struct{ io.Writer }{c}, r) // else it holds a pipe, to splice
	})
}

// startEndpoint runs an endpoint until the test ends.
func startEndpoint(t testing.TB) *Proxy {
	t.Helper()
	e, _ := startEndpointUntil(t, endpointMost)
	return e
}

// startEndpointUntil runs an endpoint for so many connections. stop waits until it has ended.
func startEndpointUntil(t testing.TB, limit int, edit ...func(*Proxy)) (e *Proxy, stop func()) {
	t.Helper()
	e = New(testport.Next(), &shelf{}, zerolog.Nop())
	e.limit = limit
	for _, change := range edit {
		change(e)
	}
	return e, run(t, e)
}

// connect connects and says nothing.
func connect(t testing.TB, address string) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(20 * time.Second))
	return c
}

// says connects, asks for a name and reads the answer; "" if the connection is refused or
// closed.
func says(t testing.TB, e *Proxy) (string, net.Conn) {
	t.Helper()
	c := connect(t, e.Address.String())
	io.WriteString(c, "who?\n")
	line, _ := bufio.NewReader(c).ReadString('\n')
	return line, c
}

func TestPrefersItsOwnMember(t *testing.T) {
	e := startEndpoint(t)
	own, stopOwn := member(t, "own")
	other, _ := member(t, "other")
	e.Aim(Members{Own: own, Others: []string{other}}, 0)
	for range 5 {
		if got, _ := says(t, e); got != "own\n" {
			t.Errorf("went to %q", got)
		}
	}
	stopOwn()
	if got, _ := says(t, e); got != "other\n" {
		t.Errorf("with its own member gone it went to %q", got)
	}
}

func TestStandbySpreadsItsClients(t *testing.T) {
	e := startEndpoint(t)
	a, _ := member(t, "a")
	b, _ := member(t, "b")
	e.Aim(Members{Others: []string{a, b}}, 0)
	went := map[string]int{}
	for range 60 {
		to, c := says(t, e)
		c.Close()
		went[to]++
	}
	if went["a\n"] == 0 || went["b\n"] == 0 {
		t.Errorf("60 clients went to %v; one member carries them all", went)
	}
}

func TestWithoutMembersCloses(t *testing.T) {
	e, _ := startEndpointUntil(t, endpointMost, func(e *Proxy) { e.hold = 2 * retryEvery })
	c := connect(t, e.Address.String())
	io.WriteString(c, "who?\n")
	mustEndSoon(t, c)
}

func TestDropsAMemberThatLostItsLeader(t *testing.T) {
	e := startEndpoint(t)
	a, _ := member(t, "a")
	b, _ := member(t, "b")
	e.Aim(Members{Others: []string{a}}, 0)
	_, c := says(t, e)
	e.Aim(Members{}, 0) // nobody better is known: what is open stays open
	io.WriteString(c, "still\n")
	if line, err := bufio.NewReader(c).ReadString('\n'); line != "still\n" {
		t.Fatalf("echo %q, %v", line, err)
	}
	e.Aim(Members{Others: []string{b}}, 0)
	if _, err := c.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Error("the connection to the dropped member is still open")
	}
	if got, _ := says(t, e); got != "b\n" {
		t.Errorf("went to %q", got)
	}
}

func TestKeepsClientsDuringAnElection(t *testing.T) {
	e := startEndpoint(t)
	a, _ := member(t, "a")
	b, _ := member(t, "b")
	e.Aim(Members{Others: []string{a}}, time.Minute)
	_, c := says(t, e)
	e.Aim(Members{Others: []string{b}}, time.Minute) // b has heard of the new leader first
	if got, _ := says(t, e); got != "b\n" {
		t.Errorf("a new client went to %q", got)
	}
	mustStay(t, c)
}

// TestPatienceBeginsWithTheFirstMissing: an agent in a large fleet looks seldom. That a member was last seen well long
// ago closes nothing.
func TestPatienceBeginsWithTheFirstMissing(t *testing.T) {
	const patience = 200 * time.Millisecond
	e := startEndpoint(t)
	a, _ := member(t, "a")
	b, _ := member(t, "b")
	e.Aim(Members{Others: []string{a}}, patience)
	_, c := says(t, e)
	time.Sleep(2 * patience) // the agent looks at nothing meanwhile
	e.Aim(Members{Others: []string{b}}, patience)
	mustStay(t, c)
	// By now the member has been away for longer than an election.
	e.Aim(Members{Others: []string{b}}, patience)
	mustEndSoon(t, c)
}

func TestFallsBackToAMemberWithoutALeader(t *testing.T) {
	e := startEndpoint(t)
	voter, _ := member(t, "voter")
	dead, stop := member(t, "dead")
	stop()
	e.Aim(Members{Others: []string{voter, dead}}, time.Minute)
	e.Aim(Members{Others: []string{dead}}, time.Minute) // its last word was that it is well
	if got, _ := says(t, e); got != "voter\n" {
		t.Errorf("went to %q", got)
	}
}

func TestUsesAVoterWithoutALeaderAsALastResort(t *testing.T) {
	e := startEndpoint(t)
	own, _ := member(t, "own")
	other, stop := member(t, "other")
	members := Members{Others: []string{other}, LastResort: []string{own}}
	e.Aim(members, 0)
	got, c := says(t, e)
	if got != "other\n" {
		t.Errorf("beside a healthy member it went to %q", got)
	}
	c.Close()
	stop()
	if got, c = says(t, e); got != "own\n" {
		t.Fatalf("without another member it went to %q", got)
	}
	if !e.Aim(members, 0) { // gossip has not noticed yet
		t.Error("the endpoint does not ask to be aimed again")
	}
	mustStay(t, c)
	eventually(t, "the check of the healthy members ends", func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		return !e.dropping
	})
	back, _ := member(t, "back")
	e.Aim(Members{Others: []string{back}, LastResort: []string{own}}, 0)
	mustEndSoon(t, c)
}

func TestFallbacks(t *testing.T) {
	for name, c := range map[string]struct{ served, running, want string }{
		"none":                          {"", "", ""},
		"all boards are silent":         {"a b", "", "a b"},
		"the last voter":                {"a b", "c", "c a b"},
		"an election beside a hung one": {"dead electing", "hung electing", "electing hung dead"},
		"the board's own comes first":   {"other own", "own other", "own other"},
	} {
		if got := strings.Join(fallbacks(strings.Fields(c.served), strings.Fields(c.running)), " "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// eventually waits for a condition.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for !ok() {
		if time.Now().After(deadline) {
			t.Fatalf("never: %s", what)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func TestNeverFallsBackToAMemberOfAnotherCluster(t *testing.T) {
	e := startEndpoint(t)
	at, _ := member(t, "voter")
	e.Aim(Members{Others: []string{at}}, time.Minute)
	_, before := says(t, e)
	e.Aim(Members{Others: []string{at}, Foreign: []string{at}}, time.Minute) // one that has moved away
	mustStay(t, before)
	e.Aim(Members{}, time.Minute) // all voters are off
	e.Aim(Members{Foreign: []string{at}, LastResort: []string{at}}, time.Minute)
	if tried := e.backends(); len(tried) > 0 {
		t.Errorf("new clients are sent to %q", tried)
	}
	mustEndSoon(t, before)
}

func TestAnotherClusterGetsNoFurtherRequest(t *testing.T) {
	e := startEndpoint(t)
	at, _ := member(t, "voter")
	e.Aim(Members{Others: []string{at}}, time.Minute)
	_, c := says(t, e)
	e.Aim(Members{Foreign: []string{at}}, time.Minute)
	io.WriteString(c, "a write\n")
	mustEndSoon(t, c)
}

func TestUnverifiedMemberGetsNothing(t *testing.T) {
	connected, received := make(chan struct{}), make(chan []byte, 1)
	wrong, _ := accept(t, func(c net.Conn) {
		close(connected)
		all, _ := io.ReadAll(c)
		received <- all
	})
	right, _ := member(t, "right")
	e, _ := startEndpointUntil(t, endpointMost, func(e *Proxy) {
		e.Verify = func(ctx context.Context, member string) bool {
			select {
			case <-connected: // a check before the dial would leave a gap
			case <-ctx.Done():
			}
			return member == right
		}
	})
	e.Aim(Members{Own: wrong, Others: []string{right}}, 0)
	if got, _ := says(t, e); got != "right\n" {
		t.Fatalf("went to %q", got)
	}
	if got := <-received; len(got) > 0 {
		t.Errorf("the wrong member received %q", got)
	}
}
