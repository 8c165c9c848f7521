package discovery

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
)

// namespaceVariable marks the subprocess which is board number N inside its namespace.
const namespaceVariable = "DISCOVERY_TEST_NAMESPACE"

// inNamespaces runs the body in n network namespaces at the same time, each by a
// subprocess of this test. Two of them are joined by a cable, named eth0 at both ends.
func inNamespaces(t *testing.T, n int, body func(t *testing.T, board int)) {
	t.Helper()
	if number, err := strconv.Atoi(os.Getenv(namespaceVariable)); err == nil {
		body(t, number)
		return
	}
	if os.Getuid() != 0 {
		boards.Refuse(t, "network namespaces need root")
	}
	if _, err := exec.LookPath("ip"); err != nil {
		boards.Refuse(t, "ip is missing; run: apt-get install iproute2")
	}
	var names []string
	for i := range n {
		name := fmt.Sprintf("disc-%d-%d", os.Getpid(), i+1)
		out, err := exec.Command("ip", "netns", "add", name).CombinedOutput()
		if strings.Contains(string(out), "not permitted") {
			boards.Refuse(t, "this root may not make network namespaces (a container without CAP_SYS_ADMIN?)")
		}
		if err != nil {
			t.Fatalf("ip netns add %s: %v\n%s", name, err, out)
		}
		t.Cleanup(func() { ip(t, "netns", "del", name) })
		names = append(names, name)
	}
	if n == 2 {
		ip(t, "-n", names[0], "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", names[1])
	}
	var limit time.Duration // none, unless this test has one
	if end, ok := t.Deadline(); ok {
		limit = time.Until(end) - time.Second
	}
	var running sync.WaitGroup
	for i, name := range names {
		running.Go(func() {
			cmd := exec.CommandContext(t.Context(), "ip", "netns", "exec", name,
				os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", "-test.timeout="+limit.String())
			cmd.Env = append(os.Environ(), namespaceVariable+"="+strconv.Itoa(i+1))
			var out bytes.Buffer
			cmd.Stdout, cmd.Stderr = &out, &out
			// What a board skips would count as done here.
			if err := cmd.Run(); err != nil || strings.Contains(out.String(), "--- SKIP") {
				t.Errorf("board %d: %v\n%s", i+1, err, out.String())
			} else if testing.Verbose() {
				t.Logf("board %d:\n%s", i+1, out.String())
			}
		})
	}
	running.Wait()
}

// TestBoardsRequired: where boards are required, a machine without them fails.
func TestBoardsRequired(t *testing.T) {
	for required, words := range map[string]string{"": "--- SKIP", "1": "--- FAIL"} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSeedInLocal$", "-test.v")
		// Without a PATH there is no ip.
		cmd.Env = []string{boards.RequireEnv + "=" + required}
		out, err := cmd.CombinedOutput()
		if (err != nil) != (required != "") || !strings.Contains(string(out), words) {
			t.Errorf("%s=%q: %v\n%s", boards.RequireEnv, required, err, out)
		}
	}
}
