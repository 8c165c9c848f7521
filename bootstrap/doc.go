// Package bootstrap decides what one board does next. Despite its name, it covers the whole life of a cluster:
// creating it, replacing voters, maintenance and recovery. DESIGN.md explains the reasons behind the decisions.
//
// The package is pure: it has no clock, I/O or goroutines, so any decision can be replayed from its input. The agent
// collects facts in an [Observation]. [Fold] merges them into a [State], which adds timers and counters. [Decide]
// returns one [Action], with its reason and its [Row] of the decision table, and the agent carries it out.
//
// # Files
//
// Nearly everything here works on State, so this is one package. A file's prefix gives its subject:
//
//	decide    the entry point, actions, rows and shared timeouts: start reading here
//	state     the input: observations, timers, gossip metadata, and lookups in them
//	founding  when to create the cluster (package founding has the agreement itself)
//	member    this board's own etcd member: joining, starting, restarting and leaving
//	voter     the leader's membership changes: which boards vote, and when they are replaced
//	network   address changes, blocked ports and bad links
//	identity  board IDs and names, and disks that were copied or moved
//	disk      disks that are unsuitable, full, unwritable or outdated
//	data      damaged, corrupt or forked data, the archive, and lost writes
//	recovery  a lost quorum, new clusters from old data, and the choice between two clusters
//	memory    how much data and how many clients the boards' memory allows
//	space     the database quota, compaction and defragmentation
//	secret    rotating the fleet's secret, and expelling boards
//	command   which of the operator's commands ([Request]) a board accepts, and unfinished ones
//	status    what people are told: health, fault tolerance, outages and warnings
//	sweep     tests that pass every combination of a few values to package judge
//
// A subject's file also contains its timers (the watch methods, which Fold calls), its messages and its warnings.
//
// # Order of decisions
//
// Decide is a list of cases. The first match wins, and safety comes before progress:
//
//  1. Anything unknown or foreign stops the board: a missing profile, an unreadable disk, an identity or data from
//     another board, or a duplicate board ID.
//  2. An interrupted operation is finished ([Resume]).
//  3. A board with its own data starts etcd, or reports why it cannot.
//  4. An empty board starts as an initial member if the bootstrap plan names it, and otherwise becomes a standby.
//  5. An empty board proposes a plan only if it knows of no plan and no data anywhere, and sees enough other boards.
//
// # Invariants
//
//   - etcd starts with the cluster state "new" only from a chosen plan that names this board's current incarnation
//     ([Record.Life]), in a directory without a log, and before any member has run in that incarnation.
//   - Data is never started on other hardware, or for another board or incarnation.
//   - Only [Wait] and [Hold], which change nothing, may be based on a fact that is unknown.
package bootstrap
