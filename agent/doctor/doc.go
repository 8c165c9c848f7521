// Package doctor decides how healthy a fleet is, and lists its problems with their remedies. All reports use it, so
// that they judge by the same rules. The status, the dashboard and the metrics call [Diagnose] with one board's status,
// and `agent doctor` adds the reports and probes of all boards. The package does no I/O.
//
// One fault usually has many symptoms: a single closed port causes warnings on every board. The package therefore
// reports each cause once, at the board that has it. A cause lists the boards that it keeps from voting or from
// answering. A lost quorum, a voter that does not vote and a silent board get their own finding only if no cause
// explains them.
//
// Missing information is not treated as a fault. A board that does not answer in time is listed as silent, and a field
// that a report lacks is ignored. Clocks are compared with the median, because the asking board's own clock may
// be wrong.
//
// docs/reference/status.md explains every [Finding.Check]. A check for a state or a warning has the same name as in the
// status and the metrics, so that users can search for it.
package doctor
