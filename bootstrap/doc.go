// Package bootstrap decides what one board does next. It is pure: standard library only, no clock, no I/O, no
// goroutines. DESIGN.md gives the reasons behind the decisions.
//
// A board observes facts ([Observation]), folds them into its timers ([Fold], [State]), decides on exactly one [Action]
// with its reason ([Decide], [Row]), and acts. Decide is a flat list of cases. The first match wins, and safety comes
// before progress:
//
//  1. Anything unknown or foreign stops the board: no profile, an unreadable disk, an identity or data created
//     elsewhere, a twin.
//  2. An interrupted operation is finished ([Resume]).
//  3. Data of this board's present life is started, or held with a reason.
//  4. An empty board founds the cluster if the plan names it, and otherwise stands by.
//  5. Only an empty board that knows of no plan and no data anywhere, and sees a founding quorum, proposes a plan.
//
// Whatever is observed, these invariants hold:
//
//   - etcd starts with state "new" only from a chosen plan that names this board's present life, on a directory without
//     a log, and before any member was started in this life.
//   - Data never starts on other hardware, or for another board or life.
//   - Only [Wait] and [Hold] may be based on an unknown.
//
// A cluster that has lost its quorum for good is recognised, and its boards say so. On the owner's order, or if the
// profile allows it, the survivor with the newest data then makes a new cluster (recover.go).
package bootstrap
