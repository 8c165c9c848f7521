// Package bench measures fleets beside stock etcd that is run by hand on the same kind of boards: how long a founding
// takes, how long writes stop when something happens, what an idle and a busy fleet cost, how large the agent is. It
// prints and judges nothing, but for an acknowledged write that is missing. `make bench BENCH=Found` runs one of
// them.
package bench
