package bench

import (
	"context"
	"fmt"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

// proxied is our way with `agent proxy` on the last machine, in the place of a standby and its local endpoint.
type proxied struct{ way }

func (p proxied) start(voters int, on []*boards.Board) { p.way.start(voters, on[:voters]) }

func (p proxied) founded(_ context.Context, c fleet.Roles) error {
	p.way.(*ours).Export(c.Leader, c.Standbys[0])
	c.Standbys[0].Start("proxy", fleet.ExportDir)
	return nil
}

// BenchmarkProxyStall is BenchmarkOutage for clients of `agent proxy`, when the leader loses power.
func BenchmarkProxyStall(b *testing.B) {
	ours, plain := oursOn(newLifeLabOf(b, outageVoters+1)), byHandOn(newLifeLabOf(b, outageVoters+1))
	ours.way = proxied{ours.way}
	e := lifeEvent{name: "proxy", play: outage{leader: true, do: lose}.play}
	var row lifeRow
	for n := range setting(b, roundsEnv, defaultLifeRounds) {
		row.ours, row.byHand = append(row.ours, ours.play(e, n)), append(row.byHand, plain.play(e, n))
	}
	line := func(name string, r route) []string {
		return append([]string{name}, sideBySide(row.ours.stallsOn(r), row.byHand.stallsOn(direct), false, false)...)
	}
	b.ReportMetric(0, "ns/op")
	fmt.Printf("longest stall of a client that sends one put at a time when the leader loses power, in ms\n%s\n",
		table([]string{"connected to", "proxy", "max", "plain etcd at a follower", "max", "ratio"},
			line("a follower", viaSpared), line("the leader", viaStruck)))
}

// BenchmarkProxyThroughput saturates one member with data through `agent proxy` and directly, in turns. At first the
// member, the proxy and the clients compete for all cores. Then the member has one core to itself, as a board that
// shares none with its clients' machine.
func BenchmarkProxyThroughput(b *testing.B) {
	f := loadedOurs(b, 2)
	board, machine := f.Board(1), f.Board(2)
	f.Export(board, machine)
	proxy := machine.Start("proxy", fleet.ExportDir)
	var sides [2]loaded
	for i, urls := range [][]string{{localEndpoint}, fleet.ClientURLs(f.Pick(1))} {
		client, err := workload.Client(b.Context(), machine.Dial, f.TLSOf(board), time.Minute, urls)
		if err != nil {
			b.Fatal(err)
		}
		defer client.Close()
		f.Eventually("the member answers", func(ctx context.Context) error {
			_, err := client.Get(ctx, "key/")
			return err
		})
		sides[i] = loaded{f.Fleet, client}
	}
	b.Run("shared cores", func(b *testing.B) { compareLoads(b, sides, "direct") })
	b.Run("separate cores", func(b *testing.B) {
		var all unix.CPUSet
		if err := unix.SchedGetaffinity(0, &all); err != nil {
			b.Fatal(err)
		}
		cores := uint64(all[0])
		first := cores & -cores
		for pid := range board.Processes() {
			runOn(b, first, pid)
		}
		runOn(b, cores-first, proxy.PID())
		runOn(b, cores-first, unix.Getpid())
		defer runOn(b, cores, unix.Getpid())
		compareLoads(b, sides, "direct")
	})
}

// runOn confines all threads of a process to a mask of cores.
func runOn(b *testing.B, cores uint64, pid int) {
	if out, err := exec.Command("taskset", "-ap", fmt.Sprintf("%x", cores), fmt.Sprint(pid)).CombinedOutput(); err != nil {
		b.Fatalf("taskset: %v: %s", err, out)
	}
}
