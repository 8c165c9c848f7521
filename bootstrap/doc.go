// Package bootstrap decides what one board does next. It is pure: standard
// library only, no clock, no I/O, no goroutines.
//
// A board observes (facts, as an Observation), folds (what only time can tell,
// as a State), decides (exactly one Action with its reason, a Row) and acts.
// Decide is a flat list of cases, the first that matches wins, and safety
// stands above progress:
//
//  1. what cannot be known or does not belong here stops everything: no
//     profile, an unreadable disk, an identity or data made elsewhere, a twin;
//  2. what was begun is finished (Resume);
//  3. data of this board and this life is started, or held with a reason;
//  4. an empty board with a plan that names it founds; with a plan that does
//     not, it stands by;
//  5. only an empty board that knows of no plan and no data anywhere, and sees
//     a founding quorum, proposes one.
//
// What may never happen, whatever is observed:
//
//   - etcd never starts with state "new" but from a chosen plan that names
//     this board in this life, on a directory without a log, before any member
//     of this life was started;
//   - data never starts on other hardware or for another board or life;
//   - nothing but Wait and Hold rests on an unknown.
//
// A cluster that lost its quorum for good is recognised and held, with a reason. Its owner's order, or a profile that
// allows it, has the survivor with the newest data make a new one (recover.go).
//
// The files, from the top:
//
//	decide.go                                  the order in which situations are looked at
//	fold.go                                    what only time can tell, called between two observations; each subject
//	                                           has its own part of it
//	outlook.go                                 how many more voters may fail, and what happens next
//	badge.go badge_keys.go                     what a board tells the others
//	keepers.go role.go standing.go             who keeps snapshots; what a board is, and how it is doing
//	warnings.go access.go alarms.go place.go   what an owner should know, whatever the board does
//
// One file for each subject: its rows of the design table.
//
//	resume.go                                  what was begun before the agent ended
//	found.go planned.go spread.go              an empty board, without a plan and with one; who is told the plan
//	member.go wedged.go backoff.go             a board with a member; an etcd that answers nothing, or ends by itself
//	restart.go older.go                        etcd starts from its data, which may be older than its member
//	history.go fork.go lost_writes.go          eras of a log; a member of another history; the report of what it lost
//	peer_logs.go start_eras.go                 where the others' logs stand; which leaders a starting member trusts
//	astray.go addresses.go                     members that are elsewhere than listed
//	clusters.go                                two clusters in one fleet
//	seats.go better.go standbys.go suited.go   who gets a seat, and who suits it better
//	absence.go                                 which voters are missed, and for how long
//	leave.go turn.go                           a board leaves, or restarts in its turn
//	pace.go rotate.go                          one heartbeat and one secret for the whole fleet
//	aside.go identity.go nodisk.go twin.go     data, identities and disks that may not be used
//	recover.go quorum.go logs.go ports.go      a lost quorum: what keeps the voters apart, and a new cluster by order
//	restore.go restore_file.go                 a new cluster from a snapshot: by order, or from a file on a card
//	record.go archive.go witness.go bearers.go  what a board keeps of its own life, old data, and others' members
//
// What many rows say and ask:
//
//	refusals.go answers.go                     why an order is refused; hold, wait, set aside
//	differences.go former.go                   what the profiles ask for; which boards had the data
//	words.go members.go boards.go              names; who votes; who runs which member, and who is away
//
// Data, and how long things may take:
//
//	state.go action.go order.go                what a decision is made from, and what comes of it; an order that waits
//	observation.go peer.go facts.go            what a board sees of itself, of the others, and of orders
//	observation_etcd.go                        the same of etcd and its cluster
//	epoch.go measures.go mark.go               how far a secret, a disk and a log are
//	row.go periods.go                          the names of the rows; times
package bootstrap
