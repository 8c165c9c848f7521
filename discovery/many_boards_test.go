package discovery

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/integration/boards"
	"muster/internal/testtier"
)

// setting is a whole number above 0 from the environment.
func setting(t *testing.T, variable string, otherwise int) int {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%q is not a whole number above 0", variable, text)
	}
	return n
}

// meetMany starts the gossip of many boards at once, in one process, and waits until all see each other.
func meetMany(t *testing.T, count int) []*Gossip {
	ip(t, "link", "set", "lo", "up")
	begun, all := time.Now(), make([]*Gossip, count)
	var starting sync.WaitGroup
	for i := range all {
		starting.Go(func() { all[i] = start(t, manyConfig(i, count)) })
	}
	starting.Wait()
	if t.Failed() {
		t.FailNow()
	}
	t.Logf("%d boards started after %v", count, time.Since(begun))
	for missing(all) > 0 {
		if time.Since(begun) > 2*time.Minute {
			t.Fatalf("after %v boards are not seen %d times", time.Since(begun), missing(all))
		}
		time.Sleep(time.Duration(count) * time.Millisecond) // to look more often would cost more than the gossip
	}
	t.Logf("they all see each other after %v", time.Since(begun))
	return all
}

// More boards appear at once than a board asks at a time.
func TestManyBoardsMeet(t *testing.T) {
	inNamespaces(t, 1, func(t *testing.T, _ int) { meetMany(t, 2*maxAsking) })
}

// TestManyBoards measures the failure detector in real time, where a board without processor time is dead. A third
// of all datagrams is lost, and each second another board hears and says nothing for two seconds. Nobody is taken for
// dead, not even for a moment. `make scale` has ten minutes of that, with 200 and with 500 boards.
func TestManyBoards(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs a processor of its own; run: make speed")
	}
	testtier.Timed(t)
	count, span := setting(t, "MUSTER_BOARDS", 40), time.Duration(setting(t, "MUSTER_SECONDS", 20))*time.Second
	boards.Require(t, map[string]string{"nft": "nftables"})
	inNamespaces(t, 1, func(t *testing.T, _ int) {
		all := meetMany(t, count)
		whole := time.Now()
		dropDatagrams(t)
		for begun := time.Now(); time.Since(begun) < span; time.Sleep(time.Second) {
			stalled := manyAddress(rand.IntN(count))
			nft(t, fmt.Sprintf("add element ip lossy stalled { %s timeout 2s }", stalled))
		}
		if n := markedDead(all, whole); n > 0 {
			t.Errorf("in %v living boards were taken for dead %d times", span, n)
		}
	})
}

// manyConfig is the configuration of board i of many, from 0. Three of them are seeds.
func manyConfig(i, count int) Config {
	at := manyAddress(i).String()
	metadata := withText(Metadata{Board: boardID(i + 1), Life: boardID(i + 2), Name: "raspberrypi", Seq: 1},
		fmt.Sprintf(`"r":"standby","s":"join/standby","p":%q,"u":"https://%s:2380","k":"https://%s:2379","B":%d,"V":3,`+
			`"8":%q,"v":"1.0.0"`, boardID(1), at, at, count, boardID(3)))
	c := Config{Cluster: "lab", Secrets: Secrets{Used: Secret{Key: testKey(7)}}, Address: manyAddress(i),
		Port: testPort, Expected: count, Metadata: metadata, Log: zerolog.Nop()}
	for seed := range min(3, i) {
		c.Seeds = append(c.Seeds, Seed{Host: manyAddress(seed).String(), Port: testPort})
	}
	return c
}

func manyAddress(i int) netip.Addr {
	return netip.AddrFrom4([4]byte{127, 1, byte(i / 250), byte(i%250 + 1)})
}

// living counts the others that are seen alive.
func (v *view) living() (n int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, p := range v.entries {
		if p.Alive {
			n++
		}
	}
	return n
}

// missing counts the boards that others do not see alive, once for each that does not.
func missing(all []*Gossip) (n int) {
	for _, g := range all {
		n += len(all) - 1 - g.view.living()
	}
	return n
}

// markedDead counts the boards that others take for dead, or have taken for dead since a time at which all were seen.
func markedDead(all []*Gossip, since time.Time) (n int) {
	for _, g := range all {
		for _, p := range g.Peers() {
			if p.Alive && p.Since.After(since) {
				n++
			}
		}
	}
	return n + missing(all)
}

// dropDatagrams loses three of ten, and all packets from and to the boards that are stalled.
func dropDatagrams(t *testing.T) {
	t.Helper()
	nft(t, `table ip lossy {
		set stalled { type ipv4_addr; flags timeout; }
		chain arrivals {
			type filter hook input priority 0;
			ip saddr @stalled drop
			ip daddr @stalled drop
			meta l4proto udp numgen random mod 10 < 3 drop
		}
	}`)
}

func nft(t *testing.T, rules string) {
	t.Helper()
	cmd := exec.Command("nft", "-f", "-")
	cmd.Stdin = strings.NewReader(rules)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("nft: %v: %s", err, out)
	}
}
