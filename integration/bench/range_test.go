package bench

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// toolEnv names etcd's tools/benchmark, whose module Muster does not depend on.
const toolEnv = "MUSTER_ETCD_BENCHMARK"

// BenchmarkThroughputByEtcdsTool reads pages with `benchmark range`, in short runs that each find the member at rest.
func BenchmarkThroughputByEtcdsTool(b *testing.B) {
	if os.Getenv(toolEnv) == "" {
		fmt.Printf("%s=FILE adds a run of etcd's own benchmark\n", toolEnv)
		return
	}
	tool, err := os.ReadFile(os.Getenv(toolEnv))
	if err != nil {
		b.Fatal(err)
	}
	sides := [2]loaded{loadedOurs(b, 2), loadedPlain(b)}
	env := sides[0].Must(sides[0].Board(1), "agent", "env")
	own := func(name string) string {
		return regexp.MustCompile(`ETCDCTL_` + name + `='?([^'\n]+)`).FindStringSubmatch(env)[1]
	}
	files := [2][3]string{{own("CACERT"), own("CERT"), own("KEY")},
		{plainDir + "ca.pem", plainDir + "node.pem", plainDir + "node-key.pem"}}
	for i, s := range sides {
		s.Board(2).WriteFile("/var/lib/benchmark", tool, 0o755)
		for n, name := range files[i] {
			pem, err := s.Board(1).ReadFile(name)
			if err != nil {
				b.Fatal(err)
			}
			s.Board(2).WriteFile(fmt.Sprint("/var/lib/pem", n), pem, 0o600)
		}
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
	out := s.Must(s.Board(2), "/var/lib/benchmark", "range", "key/", "key0", "--limit", "500", "--total", "300",
		"--endpoints", s.client.Endpoints()[0], "--cacert", "/var/lib/pem0", "--cert", "/var/lib/pem1", "--key", "/var/lib/pem2")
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
