// Package doctor lists the problems in a fleet that need a person, each with its remedy. It is pure: it judges the
// boards' own reports ([control.Reports]), and neither asks nor repairs. `agent status` shows what the fleet repairs by
// itself, and `agent explain` one board's decision.
//
// Findings are grouped by cause, because one dead switch can take ten boards offline and make every other board report
// the same closed port. If several boards cannot reach a port, the port's board is suspected. If only one cannot,
// either end may be at fault.
//
// Unknown is not broken. A board that does not answer in time is listed as silent, and a field that an older version
// omits is no fault. Clocks are compared with the median, because the asking board may be the one that is wrong.
//
// docs/status.md explains every [Finding.Check]. A check for a state or a warning has the same name as in the status
// and the metrics, so that an owner can search for it.
package doctor
