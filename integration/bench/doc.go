// Package bench compares Muster with stock etcd on the same kind of boards. It measures the time to bootstrap, the
// pause in writes after a fault, throughput, the cost of a fleet, and the size of the agent. Timings depend on the
// machine, so a benchmark only prints ratios. It does fail if an acknowledged write is missing. Run one with `make
// bench BENCH=Found`.
package bench
