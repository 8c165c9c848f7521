// Package doctor decides how healthy a fleet is, and lists its problems with their remedies. It is pure. Status, the
// dashboard and the metrics call [Diagnose] with one board's status. `agent doctor` adds the reports and probes of all
// boards, and the same rules then have more evidence.
//
// There is one finding for each cause, at the board that has it, because one closed port makes every board complain.
// A cause lists the boards that it takes out of the vote and those whose answers it hides. A lost quorum, a voter that
// does not vote and a silent board are findings only if no cause accounts for them.
//
// Unknown is not broken. A board that does not answer in time is listed as silent, and a field that an older version
// omits is no fault. Clocks are compared with the median, because the asking board may be the one that is wrong.
//
// docs/reference/status.md explains every [Finding.Check]. A check for a state or a warning has the same name as in the
// status and the metrics, so that an owner can search for it.
package doctor
