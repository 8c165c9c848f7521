// Package judge checks one decision of a board against the rules of docs/dev/design.md, using only what that board
// knew.
//
// The rules are written here a second time, because a test that calls the code under test shares its faults. Decide
// follows the order in which a board examines its situation; the judge checks rule by rule, from the facts alone. It
// calls Decide only to learn what would come next. The price is that every new rule is written twice.
//
// Only tests import it. TestEveryCombinationKeepsTheRules in bootstrap passes it every combination of small values,
// most of which no board will ever see. The simulation (agent/internal/sim) passes it every decision of every board.
//
// The simulation checks what the judge cannot: facts of the whole fleet, such as a lost write, and progress. A board
// that waits for ever breaks no rule, so the simulation requires every fleet to converge.
package judge
