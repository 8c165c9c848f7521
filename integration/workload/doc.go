// Package workload has clients that work all the time and remember what became of their requests, so that a test can
// say what an event in a cluster's life costs those who use it. A Writer puts keys. The clients of a Ledger hold what
// applications hold: logins, leases, locks and watches.
package workload
