package discovery

import (
	"fmt"
	"io"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// BenchmarkManyBoards prints after how many seconds all of so many boards see each other that start at once, and how
// that compares with memberlist alone, whose nodes join three others until that worked. All are in this process. Where
// that takes longer than wholeWithin, it prints wholeWithin.
func BenchmarkManyBoards(b *testing.B) {
	counts := []int{20, 50, 100, 200, 500}
	if one, err := strconv.Atoi(os.Getenv("MUSTER_BOARDS")); err == nil {
		counts = []int{one}
	}
	for _, n := range counts {
		b.Run(fmt.Sprint(n, "/ours"), func(b *testing.B) { b.ReportMetric(startOurs(b, n).Seconds(), "s") })
		b.Run(fmt.Sprint(n, "/memberlist"), func(b *testing.B) { b.ReportMetric(startAlone(b, n).Seconds(), "s") })
	}
}

// startOurs starts n boards, and ends them when they all see each other.
func startOurs(b *testing.B, n int) time.Duration {
	begun, all := time.Now(), make([]*Gossip, n)
	defer atOnce(n, func(i int) { all[i].halt() })
	atOnce(n, func(i int) {
		var err error
		if all[i], err = Start(b.Context(), manyConfig(i, n)); err != nil {
			b.Error(err)
		}
	})
	return untilNone(b, begun, func() int { return missing(all) })
}

func startAlone(b *testing.B, n int) time.Duration {
	begun, all := time.Now(), make([]*memberlist.Memberlist, n)
	defer atOnce(n, func(i int) { _ = all[i].Shutdown() })
	atOnce(n, func(i int) {
		c := memberlist.DefaultLANConfig()
		c.Name, c.LogOutput, c.SecretKey, c.EnableCompression = manyAddress(i).String(), io.Discard, testKey(7), false
		c.BindAddr, c.BindPort, c.AdvertiseAddr, c.AdvertisePort = c.Name, testPort, c.Name, testPort
		c.Delegate = sameMeta(strings.Repeat("m", 250)) // as large as a board's metadata
		var err error
		if all[i], err = memberlist.Create(c); err != nil {
			b.Error(err)
		}
	})
	var seeds []string
	for i := range min(3, n) {
		seeds = append(seeds, netip.AddrPortFrom(manyAddress(i), testPort).String())
	}
	go atOnce(n, func(i int) {
		for b.Context().Err() == nil {
			if joined, _ := all[i].Join(seeds); joined > 0 {
				return
			}
		}
	})
	return untilNone(b, begun, func() (n int) {
		for _, m := range all {
			n += len(all) - m.NumMembers()
		}
		return n
	})
}

// wholeWithin bounds how long it is waited until all boards see each other.
const wholeWithin = 100 * time.Second

func untilNone(b *testing.B, begun time.Time, missing func() int) time.Duration {
	for missing() > 0 {
		if time.Since(begun) > wholeWithin {
			b.Logf("after %v boards are not seen %d times", wholeWithin, missing())
			return wholeWithin
		}
		time.Sleep(max(50*time.Millisecond, time.Since(begun)/20)) // to look more often would cost more than the gossip
	}
	return time.Since(begun)
}

func atOnce(n int, do func(i int)) {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { do(i) })
	}
	all.Wait()
}

// sameMeta is a memberlist delegate that has meta data, and nothing else.
type sameMeta string

func (m sameMeta) NodeMeta(int) []byte           { return []byte(m) }
func (sameMeta) NotifyMsg([]byte)                {}
func (sameMeta) GetBroadcasts(int, int) [][]byte { return nil }
func (sameMeta) LocalState(bool) []byte          { return nil }
func (sameMeta) MergeRemoteState([]byte, bool)   {}
