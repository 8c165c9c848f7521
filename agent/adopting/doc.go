// Package adopting moves an etcd cluster that was set up by hand to Muster, keeping its members and its data.
//
// `agent adopt` finds the etcd server on this board, checks that Muster can use its data, stops it, and gives the agent
// a converted copy. The original data is only read and renamed, so the adoption can be undone. `agent eject` goes the
// other way, and writes the files that a stock etcd needs to run the member.
//
// # Steps on one board
//
//  1. Inspect the cluster, and refuse it if it is unsuitable (preflight.go, refusal.go, settings.go, addresses.go).
//     This step writes nothing.
//  2. Record the adoption (journal.go). Write adoption.json beside the profile, then adopting.json in the state
//     directory, then the profile.
//  3. Wait for the restart lock, or for all other boards (barrier.go).
//  4. Fence the old server, so that it cannot start again (fence.go).
//  5. Stop the server and disable its unit (takeover.go).
//  6. Convert a copy of the data into etcd.staging, and rename that to etcd.given. The agent continues from there.
//
// An error in step 2 or 3 rolls everything back. After a power cut in those steps, the agent waits and prints the
// command to repeat. From step 4 on, repeating the command resumes the adoption. The journal is in the configuration
// directory, which the service cannot write to, because `--undo` runs the program named in it as root.
//
// The fence is a text file that replaces the directory "member". Moving the directory away would not be enough, because
// etcd creates a new cluster if it is empty or missing. A single renameat2 swaps the two, so the name always exists.
//
// A systemd unit is stopped only if it belongs to etcd alone. It must be a system service that has etcd in its name or
// starts the server, and its control group must contain only the server and the scripts that wait for it. Otherwise
// only the process gets a signal. The signal is SIGTERM, because etcd 3.5.0 to 3.5.2 can lose a write when killed. A
// leader then spends some seconds looking for a successor, while the other boards continue without it.
//
// # Who can reach the data
//
// An adoption must not expose the data to a new network. Without TLS, the member may therefore only use an address at
// which the old server already serves clients over http. Any port counts, because Muster cannot see firewalls. A
// changed port or a newly opened peer port is only announced. A private single member may switch straight to https,
// because it has no peer that would lose contact.
//
// # Why boards need not agree on the outcome
//
// From etcd 3.6.11 on, old and adopted members work together, and boards adopt one at a time under the restart lock.
// Older members all change at once, behind a barrier ([Meet]). The barrier only keeps the outage short; safety does not
// depend on it.
//
// A server before 3.6 logs a request of the v2 API at each start, which crashes etcd 3.7. An adopted member therefore
// refuses older peers until the cluster version has risen (etcd.Config.RefuseOlderPeers). To raft, old and adopted
// members are two sides of a partition, and the majority side works. A member may change sides at any time if it takes
// its log and its vote along:
//
//   - Adopting is always safe. A board does not wait if it finds an adopted peer, or if it resumes while the cluster is
//     incomplete.
//   - Undoing is safe as long as the copy has not accepted an entry or voted for another member (etcd.Stock.Overtaken).
//     A minority does neither, because PreVote keeps it from starting an election. Each board decides from its own
//     disk.
//
// `--undo` is also refused while a majority is adopted. It would be safe, but would leave the old server without a
// cluster.
//
// # The conversion
//
// etcd 3.7 reads the member list from the database. Before 3.6 the authoritative list is in the v2 store, and the
// database's copy misses promotions and keeps members from before a restore. The conversion therefore rebuilds the list
// from the snapshot file and the log, as the old server does. `--check` compares the result with the server's own
// answer. The new log begins where the database ends, and v2 requests after that point become empty entries.
//
// Copying through the API, as `etcdctl make-mirror` does, would need the memory of two clusters, change every revision,
// and end all watches and leases. Converting in place would save the time and space of one copy, but could not be
// undone.
package adopting
