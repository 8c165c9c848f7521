package bench

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

const (
	// scaleLimit is how long a fleet on one machine may take to be whole again after anything.
	scaleLimit = 5 * time.Minute
	// scaleIdle is for how long an idle fleet is watched.
	scaleIdle = time.Minute
	// moving is how many boards get other addresses at once.
	moving = 10
)

// BenchmarkScale measures fleets of 5, 20 and 50 boards: how long they take to be whole after what befalls them, and
// what an idle standby costs. A board of a large fleet should not cost much more than one of a small fleet. All of them
// share this machine's processors, so the times say more about those than about 50 machines.
func BenchmarkScale(b *testing.B) {
	rows := [][]string{{"boards", "founded, s", "mains cut", "10 move", "leader off: another leads", "on again",
		"upgrade of all", "longest without a write",
		"idle standby: % of a core", "MB resident", "KiB/s", "packets/s"}}
	var idle [][]float64
	for _, n := range []int{5, 20, min(50, boards.Most())} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			times, costs := scaleRow(b, n)
			for _, cost := range costs {
				times = append(times, fmt.Sprintf("%.2f", cost))
			}
			rows, idle = append(rows, times), append(idle, costs)
			b.ReportMetric(0, "ns/op")
		})
	}
	if last := len(idle) - 1; last > 0 {
		ratios := []string{"last : first", "", "", "", "", "", "", ""}
		for i, cost := range idle[last] {
			ratios = append(ratios, fmt.Sprintf("%.2f", cost/idle[0][i]))
		}
		rows = append(rows, ratios)
	}
	fmt.Println("seconds from when the lab has started, moved or asked the last board, until all boards say that all " +
		"is well")
	fmt.Println(table(rows...))
}

// scaleRow has the figures of one fleet.
func scaleRow(b *testing.B, n int) (row []string, idle []float64) {
	f := fleet.NewAlone(b, n).Within(scaleLimit)
	keepNeighbours(f)
	row = []string{strconv.Itoa(n)}
	timed := func(what string, do func(), whole ...outside.Condition) fleet.Roles {
		do()
		begun := time.Now() // the lab itself takes a while to boot 50 boards
		// One board is asked first: to ask 50 again and again takes more processor time than what they do.
		f.Await(what+", as one board sees it", f.Boards()[n-1:], seesAll(n))
		c := f.AwaitRoles(what, f.Boards(), whole...)
		row = append(row, fmt.Sprintf("%.1f", time.Since(begun).Seconds()))
		return c
	}
	profile := scaleProfile(f)
	c := timed("founded", func() { f.Run(profile, f.Boards()...) }, outside.Settled(3, n-3))
	id := f.Members(c.Leader).Cluster()
	whole := []outside.Condition{outside.Settled(3, n-3), outside.OneCluster(id)}
	c = timed("back after a mains cut", func() { f.PowerCut(); f.Run(profile, f.Boards()...) }, whole...)
	c = timed("whole after some moved", func() {
		for _, board := range f.Boards()[:min(moving, n)] {
			board.SetAddress(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, 9, byte(board.Index)}), 16))
		}
	}, append(whole, fleet.AtTheirAddresses(f.Boards()))...)
	gone, cut := c.Leader, time.Now()
	gone.PowerCut()
	f.Await("another member leads", c.Followers[:1], func(views []outside.Status) error {
		if s := views[0]; !s.Quorum() || s.Leader() == "" || s.Leader() == gone.Hostname {
			return fmt.Errorf("quorum %v, leader %q", s.Quorum(), s.Leader())
		}
		return nil
	})
	row = append(row, fmt.Sprintf("%.1f", time.Since(cut).Seconds()))
	c = timed("whole with its former leader", func() { f.Run(profile, gone) }, whole...)
	before, w := f.Await("before the upgrade", f.Boards()), f.Write(c.Voters...)
	c = timed("upgraded", func() {
		for _, board := range f.Boards() {
			f.Must(board, "agent", "service", "restart", "--no-wait") // what the package does
		}
	}, append(whole, restartedSince(before))...)
	row = append(row, fmt.Sprintf("%.1f", w.Stop().Gap.Seconds()))
	f.UntilSilent(b.Context())
	idled := watchIdle(f, c.Standbys)
	time.Sleep(scaleIdle) // the measurement itself
	return row, idled()
}

func scaleProfile(f *fleet.Fleet) []byte {
	return fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: len(f.Boards()), Voters: 3,
		Seeds: []string{f.Board(1).Address(), f.Board(2).Address(), f.Board(3).Address()}}.YAML()
}

// BenchmarkOverload starts 50 boards together, empty and then after a power cut. `make scale` gives them one processor
// to share, so all answers come late. It fails if their retries keep them from ever becoming whole.
func BenchmarkOverload(b *testing.B) {
	n := min(50, boards.Most())
	f := fleet.NewAlone(b, n).Within(scaleLimit)
	profile := scaleProfile(f)
	for _, what := range []string{"founded", "restarted"} {
		f.Run(profile, f.Boards()...)
		begun := time.Now()
		f.Await(what+", as one board sees it", f.Boards()[n-1:], seesAll(n))
		f.AwaitRoles(what, f.Boards(), outside.Settled(3, n-3))
		b.ReportMetric(time.Since(begun).Seconds(), what+"-s")
		f.PowerCut()
	}
	b.ReportMetric(0, "ns/op")
}

// keepNeighbours lets each board keep its ARP entries, as a machine of its own does: Linux drops none while it has
// fewer than 128 (gc_thresh1 in arp(7)). It counts those of all namespaces together, though. So a large lab would
// broadcast for them every minute, and every board would count those packets.
func keepNeighbours(f *fleet.Fleet) {
	for _, board := range f.Boards() {
		f.Must(board, "sh", "-c", "echo 3600 >/proc/sys/net/ipv4/neigh/eth0/gc_stale_time")
	}
}

// restartedSince wants each agent to have started after the one that gave the status before.
func restartedSince(before []outside.Status) outside.Condition {
	return func(views []outside.Status) error {
		for i, s := range views {
			if !s.Board.AgentSince.After(before[i].Board.AgentSince) {
				return fmt.Errorf("%s has not restarted", s.Board.Name)
			}
		}
		return nil
	}
}

// seesAll wants a board to see a quorum, and n living boards, three of them voters, the others standbys.
func seesAll(n int) outside.Condition {
	return func(views []outside.Status) error {
		roles := map[string]int{}
		for _, b := range views[0].Boards {
			if b.Alive {
				roles[b.Role]++
			}
		}
		if !views[0].Quorum() || roles["voter"] != 3 || roles["standby"] != n-3 {
			return fmt.Errorf("quorum %v, roles %v", views[0].Quorum(), roles)
		}
		return nil
	}
}

// watchIdle begins to measure what a standby costs on average. The function that it returns ends that: per cent of a
// core, MB resident, KiB/s and packets/s.
func watchIdle(f *fleet.Fleet, on []*boards.Board) func() []float64 {
	before, begun := usageNow(f, on), time.Now()
	bytesBefore, packetsBefore := traffic(f, on)
	return func() []float64 {
		used, seconds, resident := usageNow(f, on).since(f.T, before), time.Since(begun).Seconds(), int64(0)
		bytes, packets := traffic(f, on)
		for _, board := range on {
			for pid := range board.Processes() {
				resident += memoryOf(f.T, pid).resident
			}
		}
		each := float64(len(on))
		return []float64{100 * used.cpu.Seconds() / seconds / each, float64(resident) / 1e6 / each,
			float64(bytes-bytesBefore) / 1024 / seconds / each, float64(packets-packetsBefore) / seconds / each}
	}
}

// traffic is how much these boards have received and sent.
func traffic(f *fleet.Fleet, on []*boards.Board) (bytes, packets int64) {
	f.T.Helper()
	count := func(board *boards.Board, name string) int64 {
		text, err := board.ReadFile("/sys/class/net/eth0/statistics/" + name)
		n, err2 := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err := errors.Join(err, err2); err != nil {
			f.T.Fatal(err)
		}
		return n
	}
	for _, board := range on {
		bytes += count(board, "rx_bytes") + count(board, "tx_bytes")
		packets += count(board, "rx_packets") + count(board, "tx_packets")
	}
	return bytes, packets
}
