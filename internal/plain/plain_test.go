package plain

import (
	"context"
	"fmt"
	"net"
	"testing"

	"muster/internal/testport"
)

func TestError(t *testing.T) {
	for text, want := range map[string]string{
		fmt.Sprint("read the restart lock: ", context.DeadlineExceeded): "read the restart lock: timed out",
		fmt.Sprint("save snapshot: ", context.Canceled):                 "save snapshot: interrupted",

		"list members: rpc error: code = Unavailable desc = etcdserver: no leader": "list members: etcdserver: no leader",
		`rpc error: code = DeadlineExceeded desc = latest balancer error: last connection error: connection error: ` +
			`desc = "transport: Error while dialing: dial tcp 10.0.0.2:2379: connect: no route to host"`: "there is " +
			"no route to 10.0.0.2:2379",
		`connection error: desc = "transport: authentication handshake failed: tls: bad certificate"`: "the TLS " +
			"handshake failed: tls: bad certificate",

		"dial tcp [fd00::2]:2380: i/o timeout":                                  "[fd00::2]:2380 does not respond",
		"read tcp 10.0.0.1:4711->10.0.0.2:2379: read: connection reset by peer": "10.0.0.2:2379 closed the connection",
		"write board.json: no space left on device":                             "write board.json: no space left on device",
	} {
		if got := Error(text); got != want || Error(got) != got {
			t.Errorf("%s:\ngot  %s\nwant %s", text, got, want)
		}
	}
}

func TestErrorOfAClosedPort(t *testing.T) {
	address := testport.Next().String()
	_, err := net.Dial("tcp", address)
	if got, want := Error(fmt.Sprint(err)), address+" refused the connection"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestList(t *testing.T) {
	names := []string{"a", "b", "c", "d"}
	for n, want := range []string{"", "a", "a, b", "a, b and 1 more", "a, b and 2 more"} {
		if got := List(names[:n], 2); got != want {
			t.Errorf("%d names: got %q, want %q", n, got, want)
		}
	}
}
