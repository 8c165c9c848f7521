// Package sim tests the real decision code in a deterministic simulation of a fleet. Many bugs need a rare sequence of
// faults, and a simulation can try far more sequences than real boards can, and repeat any of them exactly.
//
// It models boards with durable disks and volatile memory, delayed gossip, an unreliable network, a fake etcd and a
// virtual clock. Its faults include power cuts at every write, cloned and outdated disks, partitions, and mistaken
// commands from the operator.
//
// A [Scenario] consists of a seed for all delays and a list of timed faults. [Run] plays it and, after the last fault,
// waits for the fleet to converge. A failing seed is shrunk to the faults that matter, and printed as a case for
// regression_test.go. If the bug is in the decision, also add a case to the table tests of package bootstrap.
//
// # Invariants
//
// Package judge checks each decision against what its board knew (checkDecision). After every event the simulation,
// which sees everything, checks the rules of docs/dev/design.md, numbered here as there:
//
//  1. Every acknowledged write is in the leader's log, and in at least one log of every quorum that can still form. The
//     fleet never bootstraps two clusters, and only one cluster accepts writes.
//  2. No action depends on a disk, hardware or ownership that could not be determined.
//  3. Data is archived only on the evidence of a member list that a quorum really gave to this agent. Where other
//     members must have the data, the list was read after this board's etcd had stopped. Data never disappears.
//  4. When a membership change commits, its leader reaches a quorum of the members, and there is at most one learner. A
//     voter that restarts by choice holds the restart lock.
//  5. No member starts twice with an empty log, or runs on a machine other than its own.
//  6. Every unfinished operation is recorded on disk.
//  7. Every decision has a reason and a start time. A board that has not converged reports what it waits for, or what
//     would help.
//
// The checks are checkWrites, checkCard, checkChange, checkLock, checkArchiving, checkKnown, checkPromise and
// checkSays.
//
// Raft timing: a member starts only with the plan's timing or one that a board's disk needed, and with a slower one
// only after it was needed for a minute. It uses the timing stored on its disk, so that its next start is the same
// (checkTiming). Once the fleet is quiet, all members use one timing that suits their disks (offTiming).
//
// Memory: no board becomes a member if the cluster would then refuse keys that it took before (checkMemory). Once the
// fleet is quiet, no board that is too small for the data votes beside a large standby (unsuited).
//
// Secret rotation: the disks of any two members are at most one phase apart, whether their boards are on or off
// (checkSecrets). Once the fleet is quiet, all boards have the same secret, and every etcd trusts only that one
// (unchanged).
//
// Operations finish: during a lasting fault, such as a full database or a missing voter, a command is either refused at
// once, or finishes if the operator follows its hints (degraded_test.go, degraded_secrets_test.go).
//
// To show that the checks can fail, planted_faults_test.go plants bugs in the decision and requires each to be found.
//
// # Messages
//
// What a board tells the operator must be true (check_messages.go). The hints and warnings of every decision are
// checked. Every 2 s the simulation asks one board for its status, and every eleventh time it runs doctor. Both use the
// real code of packages api, control and doctor, and do not affect the simulated fleet.
//
// A statement may be late, but must not be invented. It passes if it was true at some moment in the last 10 s, counting
// only the time in which gossip was prompt (ground_truth.go). A blocked path between two running voters counts only
// after another 40 s, which the probes need to find it. That time starts over when one of them returns from a partition.
//
//   - "All is well" requires that writes work on that board, and that the cluster has the fault tolerance that its
//     profile asks for. No leave, recover, yield, restart, rotation or rollout change may be in progress. A doctor that
//     finds no problem requires the same, with some exceptions. Operations may take 3 minutes per board, on top of a
//     longer rollout.timeout, and doctor may list one board as offline for a rollout. In an agent's first 10 s, it is
//     enough that another cluster of the fleet is sound, because the agent may not have met its own yet.
//   - "Tolerates the loss of N voters" requires that, after any N failures, some voter is still connected to a quorum.
//   - Writes are reported as stopped only if they fail on that board. Doctor reports paths as open only if they are.
//   - Data is reported as lost only if it is.
//   - A hint begins with recover only if too few voters have intact data. It begins with yield only in that case, or if
//     there is a second cluster. It begins with deleting keys only if live keys fill the quota or the memory. After a
//     milder step, a hint may suggest recover while the board cannot reach a quorum of intact voters, and yield also
//     while the board cannot use its own data.
//   - Following the hints solves the problem. One seed in six ends with a fault that lasts until someone fixes it
//     (lasting_faults.go), such as a Wi-Fi network that isolates its clients. A simulated operator asks one board every
//     20 s, and does what status or doctor says (owner.go). The fleet must be healthy within 10 minutes.
//
// The simulated operator reads the commands and tags of a hint's steps (owner_steps.go), and never their wording.
// TestSimulation counts each kind of statement, and TestFalseWordsAreFound plants a fault for each.
//
// These checks also run during rollouts. They do not cover the hints for a rollout, the refusals of commands, or
// messages about snapshots, certificates and the machine itself.
//
// # Rollouts
//
// Rollouts have their own seeds (generate_rollout.go, TestRollouts). Each rolls out new settings, a package or a reboot
// to up to eleven boards, with the real decision.Decide. The change may be harmless, disconnect its board, crash its
// agent, or kill its board for good. The faults are power cuts (also before and after each write of the record),
// changes of leader, partitions, and lost or late gossip. In addition to the checks above, rollout_check.go requires:
//
//   - A harmful change affects one board, and no second board ever starts with it (checkCost).
//   - A change begins only on the board that holds the lock in etcd, or has claimed it while the database is full, and
//     only while no other board is changing (checkTrial). A board that was off when the owner freed its lock does not count.
//   - A harmless change reaches all boards, including those that were off or got a new disk. It fails only after a
//     fault, and the operator then starts it again.
//   - After a rollback, all boards report the failure and the lock is free.
//   - After a change has killed its board, the cluster heals, and all boards report that the rollout has halted. Those
//     that have met the lock's holder name it. Cancelling the settings then frees the lock without harming another
//     board (unrolled).
//
// Two seeds in three have rollout.checks. TestOrdinaryRollouts has the default times and several standbys, and a board
// may die for a cause of its own. Each such rollout must end, or all boards must report it as halted.
//
// TestLargeRollouts plays the same faults on fleets with 20 or more standbys, some of which run a version without
// batches. A change may then harm only some standbys, and must affect at most one batch. A member of a batch (a guest)
// begins only after the voters, in a batch within the limits, and while the batch's host holds the lock and has stored
// the guest's ID (checkGuest).
//
// TestRolloutCheckCanFail plants a lock that expires, boards that ignore the lock, and a release before the failure has
// spread. TestBatchCheckCanFail plants a host that gives up on silent guests, and one that admits all waiting boards.
// Seeds with a full database have only changes of leader as faults, because a claim depends on gossip alone.
// Signatures, the transfer of packages and the confirmation of a new etcd are not simulated.
//
// # Fault limits
//
// The simulation skips any fault that goes beyond what the design promises to survive (limits.go):
//
//   - Wiped, overwritten and damaged disks always leave a quorum of voters with intact data.
//   - Before the bootstrap plan has spread, at most 2Q-N-1 disks are wiped, which is what the agreement on the plan
//     tolerates. A quorum of the initial members always remains.
//   - A copied disk goes to another board.
//   - Partitions end, and boards that are switched off return, except that one may stay off for good. Lasting faults go
//     further, but leave one voter that has every write.
//
// Where only a person can decide, the simulated operator waits a while and then does what the board asks for.
//
// One in twelve seeds with several voters puts an old image on a disk while all boards that could detect it are
// offline, for any length of time (fork.go). The history may then fork once. No member may follow a leader of the other
// side, and in the end every board must report an archive entry that contains each lost write.
//
// One in twenty seeds bootstraps with more boards than the profile allows. The design then promises a single cluster
// only if the boards see each other. If two clusters form, the one without keys yields, or both continue and report the
// conflict.
//
// # Simplifications
//
// Elections take a fixed time at every raft timing, and round trips are always short. Every agent runs the check for an
// outdated disk after a restart, even where the real one would find its data untouched. In a run of several days
// (disk_speed.go) the clock skips most of the time. A log reaches a follower at once, and a joining member after a
// delay. A write is atomic, except for entries that a leader without a quorum has appended to its own log. Wall clocks
// matter only where the real ones do, in the IDs of added members.
//
// # Real and modelled code
//
// The simulation runs the real code for the decision, the board's record, bootstrapping, the check for outdated disks,
// commands, the restart lock, back-off and package rollout. It models the following parts of the agent, because the
// real ones do I/O or combine its results:
//
//   - agent.go, observe.go, identity.go: the loop, and the observation of disk, hardware and peers.
//   - effects.go, rolling_restart.go, recover.go, archive.go: the writes of each effect, in the same order as in the
//     agent, because a power cut may come between any two.
//   - gossip.go, outdated_disk.go, rotate.go, monitor.go, raft_timing.go: when peers and the quorum are asked, and
//     which messages are lost.
//   - rollout_agent.go, rollout_root.go, rollout_application.go: requests for the rollout lock, the exchange of
//     journals, root's commands, and requests to the URLs of rollout.checks.
//   - status.go, probes.go: which members and boards answer status and doctor, and what probes of their ports find.
//   - etcd_process.go: how etcd starts and exits. It translates the fake's faults (fake.go), as the agent translates
//     etcd's last log lines.
//
// Keep the modelled part small: a rule that is written twice drifts, and the simulation cannot notice.
//
// A fake etcd that is more forgiving than the real one would prove nothing. So conformance_test.go plays the same steps
// on both, and requires the same results. Changes in a new etcd release show there first.
//
// Two of the agent's rules are omitted, which is harder on the decision. The agent delays some effects while a change
// through the quorum is in progress, and does not repeat a change within a second.
//
// Running real agents under a simulated clock and network is not an option: they read the kernel's addresses, lock
// files and start processes, so most of the machine would need simulating too. The namespace boards of package
// integration run the real program, and play one fleet in the time in which the simulation plays hundreds.
package sim
