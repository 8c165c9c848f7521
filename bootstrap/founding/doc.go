// Package founding lets the boards of a new fleet agree on one bootstrap plan: etcd's initial members ([Founder]), with
// their names and addresses, and the cluster token.
//
// Gossip cannot decide this, because both halves of a partitioned network may see enough boards. The boards therefore
// choose the plan by single-decree Paxos (Lamport, "Paxos Made Simple", 2001). The plans of recovered and adopted
// clusters have the same form, but need no vote.
//
// Like etcd-io/raft, the package is a state machine without a clock, disk or network. It takes a message, and returns
// a record to store and the messages to send once that record is on disk.
//
// # The protocol
//
// Let Q be [Terms.Quorum]. ([Terms] are the settings that the boards must share, not raft terms.) Every board is an
// acceptor, and any board may propose. Package bootstrap decides when it does.
//
//  1. The proposer picks a ballot higher than any that it has seen, stores it, and sends prepare to the boards that it
//     sees, including itself.
//  2. A board that has not promised a higher ballot stores the promise. It answers with its current identity, and with
//     the last plan that it accepted, if any.
//  3. With Q promises, the proposer must take the accepted plan with the highest ballot among them. Only if there is
//     none does it make a new plan. Its initial members are boards that promised, in the caller's order of preference
//     and then by board ID. The proposer sends accept.
//  4. A board that has not promised a higher ballot stores the plan, and then answers.
//  5. With Q answers, the plan is chosen. The proposer stores that and tells the others. A board that knows the chosen
//     plan answers every later prepare or accept with it.
//
// A board's messages to itself also go out through [Ready] and come back through [Machine.Step]. Its own promise thus
// counts, like any other, only after it is on disk.
//
// # Proof that only one plan is chosen
//
// Suppose that a set A of Q boards accepted plan P in ballot b, and let c > b be the lowest ballot that proposes a
// different plan. The proposer of c had promises from a set B of Q boards. There are at most 2Q-1 boards
// ([Terms.Limit]), so A and B have a board in common. That board accepted b before it promised c, or it would have
// refused b. Its promise therefore reported b, or a later ballot below c. By the choice of c, all those ballots carry
// P. The proposer took the plan of the highest ballot reported, so c carries P too, which is a contradiction.
//
// The proof makes two assumptions. First, one ballot never stands for two plans. That is why a ballot is stored before
// it is sent, and includes the proposer's incarnation (Life). Second, a board remembers its answers after a power cut.
//
// # Lost disks
//
// A board whose disk was wiped has forgotten its promises, but returns as an acceptor in a new incarnation. This is
// safe as long as A and B always share a board that was never wiped. Two sets of Q among N boards share at least 2Q-N.
// So up to 2Q-N-1 different boards may lose their disks, each any number of times, before all others know the outcome.
// That is none of 3 boards with Q=2, two of 3 with Q=3, and one of 4 with Q=3.
//
// # What is not covered
//
//   - More boards than [Terms.Limit], more wiped disks than stated above, a disk that loses synced writes, or an old
//     disk image that is put back.
//   - Boards that do not follow the protocol. Anyone with the fleet's secret can break it, although malformed messages
//     do no harm.
//   - Terms that the operator changes during the bootstrap. Boards with different terms do not count each other, but a
//     quorum under the old terms need not overlap with one under the new terms.
//   - Progress while proposers keep outbidding each other, or while fewer than Q boards answer. On a quiet network with
//     Q eligible boards, a single proposer succeeds by its second attempt.
//   - Whether the initial members still exist once the plan is chosen. The plan names their incarnations, and the
//     caller must compare those before it acts.
//
// # Model checking
//
// `make worlds` explores every order of messages, losses and crashes in small fleets. To show that the checker can
// fail, model_faults_test.go plants bugs and requires each one to be found.
//
// # Alternatives
//
//   - The board with the lowest ID could create the cluster. But each half of a partitioned network would then create
//     one. Both would accept writes, and one would later lose them all, with nobody there to notice.
//   - The operator could name a board. One SD card would then need special treatment, and that board might fail.
//   - A discovery service like etcd's needs the Internet or an existing cluster.
//   - Raft orders many decisions under a leader. Here there is one decision, which any board may propose at any time.
//     Single-decree Paxos takes far less code, and can be checked exhaustively for small fleets.
//   - Waiting for all boards would let one dead board block the others.
package founding
