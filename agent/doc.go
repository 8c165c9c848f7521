// Package agent is the daemon of one board: it observes, folds, decides and acts. It joins the packages that find the
// other boards, decide, and run etcd; no other package knows them all.
//
//	facts := observe()               bounded reads; what failed stays unknown
//	state  = bootstrap.Fold(state, facts)
//	action := bootstrap.Decide(state)
//	act(action)                      one effect, idempotent, intent on disk first
//
// Gossip, the kernel's address events, the etcd child and founding messages only wake the loop; they never act by
// themselves. What takes time (reading the member list, starting etcd, sending a message) runs beside the loop and
// comes back as a fact. The exception is the database of a stopped etcd: the loop itself reads, rewrites and copies it
// (data.go, readdress.go, remake.go), which may take minutes, because nothing else may happen to it meanwhile.
//
// Each part sees no more than it needs: self is this board alone (machine, record, disk), fleet what it runs once it
// has a profile, runner its etcd. Agent is the loop and the effects that need several of them.
//
// The files, from the top:
//
//	run.go loop.go                             the daemon from its start to its end; what it does again and again
//	standstill.go                              the daemon when its files are damaged or of a newer format
//	observe.go warn.go                         what is known at this instant, and what is wrong on this machine
//	act.go quorum.go effects.go                one action; its way through the quorum; how each verb is carried out
//	start.go giveup.go                         etcd is started, and ended; data is set aside
//	messages.go order.go                       what other boards say and ask; what the owner orders
//	open.go agent.go                           the fleet opens once there is a profile; all that the daemon has
//
// What it tells, and what it answers on its sockets:
//
//	report.go                                  the log, systemd's status line, events
//	sockets.go readers.go                      who may ask, and how many at a time
//	applications.go                            certificates and users of applications
//	recovery.go expel.go consult.go            a new cluster by order; boards that are expelled; how all boards are
//	snapshots.go page.go server.go             snapshots and archive; the board's page; all other questions
//	explain.go saw.go ask.go kept.go           what a decision rests on; what changed; what the cluster says; backups
//	status.go requests.go                      what readers see of the loop, and what they ask of it
//
// What the loop alone has:
//
//	remake.go witness.go                       the data of a new cluster; what boards remember of others' members
//	ledger.go lost_writes.go                   forks and lost writes, shared by all boards; the audit of the archive
//	tidy.go restart.go                         the archive is cleared; the agent's own end
//	operator.go refusal.go                     what was changed through the quorum last, and what etcd refuses
//
// The fleet, as this board takes part in it:
//
//	aim.go                                     which members the parts below turn to
//	address.go                                 this board gets an address, or moves
//	secret_messages.go meet.go                 boards ask each other for the next secret, and for their keys
//	gossip.go badge.go                         how this board shows itself, and what it says
//	rotate.go pace.go certify.go               the next secret; etcd's periods; certificates are renewed
//	fleet.go                                   all that a board runs once it has a profile
//
// Its parts, each for itself:
//
//	given.go agreement.go                      data that was adopted; the founding plan
//	others.go place.go                         the other boards; where this one is in the network
//	keyring.go secrets.go certificates.go      by what boards know each other
//	reach.go watch.go                          whose ports answer; what the quorum lists
//	upgrade.go taking.go restoring.go          snapshots are taken, and brought back
//	origin.go restore_file.go                  what a snapshot says of its fleet; the one beside the profile
//	keeper.go target.go                        the snapshots that are kept; the members that are asked
//	runner.go spare.go workers.go              the etcd child; what else runs beside the loop
//
// This board by itself, and small things:
//
//	profilefile.go record.go                   its profile; what it must not forget
//	readdress.go data.go                       the database of a stopped member is corrected, and read
//	identity.go self.go                        whether it is the board that it was; what it is
//	wear.go memory.go names.go                 how much is written; who gets which memory; what boards are called
//	deprecated.go                              names of the first release
//	words.go config.go                         texts and lists; what the daemon is started with, and why it ends
package agent
