// Package judge is a test oracle for package bootstrap. It checks one decision against the safety rules in
// docs/dev/design.md, using only what the board knew when it decided.
//
// A test that reuses the code under test shares its bugs, so the rules are implemented here a second time, and in a
// different form. Decide works from a situation to an action. The judge starts from the action and checks, rule by
// rule, that the facts allow it. It calls Decide only to learn what the next step would be. The price is that every new
// rule is written twice. The files have the same prefixes as those of package bootstrap.
//
// Only tests import this package. TestEveryCombinationKeepsTheRules in bootstrap passes it every combination of a few
// values of each fact, most of which no board will ever see. The simulation (agent/internal/sim) passes it every
// decision of every board.
//
// One decision cannot show a fault of the whole fleet, such as a lost write, and a board that waits for ever breaks no
// rule. The simulation checks for those faults itself, and requires every fleet to converge.
package judge
