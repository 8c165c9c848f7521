package bench

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
)

// toolEnv names etcd's tools/benchmark, whose module Muster does not depend on.
const toolEnv = "MUSTER_ETCD_BENCHMARK"

// BenchmarkThroughputByEtcdsTool reads pages with `benchmark range`, in short runs that each find the member at rest.
// It is the least favourable comparison: no TLS hides Muster's cost, and only Muster has a memory limit.
func BenchmarkThroughputByEtcdsTool(b *testing.B) {
	if os.Getenv(toolEnv) == "" {
		fmt.Printf("%s=FILE adds a run of etcd's own benchmark\n", toolEnv)
		return
	}
	tool, err := os.ReadFile(os.Getenv(toolEnv))
	if err != nil {
		b.Fatal(err)
	}
	f := fleet.NewAlone(b, 2)
	f.Board(1).LimitMemory(loadedMemory)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, Quota: "2GiB", AutoTiming: true, NoTLS: true}, f.Board(1))
	p := onePlain(b)
	p.client = nil
	p.start(p.Board(1))
	sides := [2]loaded{filled(b, f, nil), filled(b, p.Fleet, nil)}
	for _, s := range sides {
		s.Board(2).WriteFile("/var/lib/benchmark", tool, 0o755)
	}
	var rates [2][]float64
	for round := range setting(b, roundsEnv, loadRounds) {
		for turn := range sides {
			i := (round + turn) & 1
			time.Sleep(time.Second)
			rates[i] = append(rates[i], sides[i].pagesASecond(b))
		}
	}
	fmt.Println(table([]string{"pages/s", "plain etcd", "ratio"}, pairedCells(rates)))
	b.ReportMetric(0, "ns/op")
}

func (s loaded) pagesASecond(b *testing.B) float64 {
	out := s.Must(s.Board(2), "/var/lib/benchmark", "range", "", "--prefix", "--limit=500", "--conns=1", "--clients=1",
		"--total=300", "--endpoints", s.client.Endpoints()[0])
	found := regexp.MustCompile(`Requests/sec:\s*(\S+)`).FindStringSubmatch(out)
	if found == nil || strings.Contains(out, "Error distribution") {
		b.Fatal(out)
	}
	rate, err := strconv.ParseFloat(found[1], 64)
	if err != nil {
		b.Fatal(err)
	}
	return rate
}
