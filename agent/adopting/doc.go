// Package adopting takes over a member of an etcd cluster that was set up by hand. `agent adopt` finds the server on
// this board, checks that Muster can continue with its data, stops it, and hands a converted copy of the data to the
// agent. The cluster keeps its members and its data. `agent eject` does the reverse: it writes the files that a stock
// etcd needs to run the member.
//
// # Steps on one board
//
//  1. Survey the cluster and refuse it if it is unfit (survey.go, refusal.go, settings.go, addresses.go). Nothing is
//     written.
//  2. Begin (journal.go): write adoption.json beside the profile, adopting.json in the state directory, then the
//     profile.
//  3. Wait for the restart lock, or for all boards (barrier.go).
//  4. Fence the old server (fence.go).
//  5. Stop the server and disable its unit (takeover.go).
//  6. Convert a copy of the data into etcd.staging, and rename that to etcd.given. The agent continues from there.
//
// An error in steps 2 and 3 rolls everything back; after a power cut there, the agent holds and prints the command to
// repeat. From step 4 on the old server cannot start, and the same command resumes. The original data is only read and
// renamed. The journal is in the configuration directory because `--undo` runs the program that it names as root, and
// the service can write to the state directory.
//
// The fence is a text file in the place of the directory "member", because etcd founds a new cluster on an empty or
// missing one. One renameat2 swaps the two, so no boot finds the name missing.
//
// A systemd unit is stopped only if it is etcd's own: a system service that has etcd in its name or starts the server, and
// whose control group holds only the server and the scripts that wait for it. Otherwise only the process gets a signal.
// That signal is SIGTERM, because etcd 3.5.0 to 3.5.2 can lose a write when killed. A leader then spends some seconds
// looking for a successor while the other boards continue without it.
//
// # Who can reach the data
//
// Without TLS the member may only take an address at which the old server already serves clients by http. Any port
// counts, because Muster cannot see a firewall; a changed port and a newly opened peer port are only announced. A
// single member that is private may go straight to https, because it has no peer that would lose it.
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
//   - Forward is always safe. A board that finds an adopted peer, or resumes without a whole cluster, does not wait.
//   - Back is safe while the copy has accepted no entry and voted for no other member (etcd.Stock.Overtaken). A
//     minority does neither, because PreVote keeps it from starting an election. Each board decides from its own disk.
//
// `--undo` is also refused while a majority is adopted. It would be safe, but would leave the old server without a
// cluster.
//
// # The conversion
//
// etcd 3.7 reads the member list from the database. Before 3.6 the v2 store holds the true list; the database's copy
// misses promotions and retains members from before a restore. The conversion rebuilds the list as the old server does,
// from its snapshot file and its log, and `--check` compares the result with the server's own answer. The new log
// begins where the database ends, and v2 requests after that point become empty entries.
//
// Copying through the API, as `etcdctl make-mirror` does, would need the memory of two clusters, change every revision,
// and end all watches and leases. Converting in place would save the time and space of one copy, but leave no way back.
package adopting
