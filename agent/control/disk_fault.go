package control

import (
	"slices"

	"muster/bootstrap"
	"muster/internal/problem"
)

// DiskFault returns a predicate for "the disk", such as "is full", if the board's disk takes no writes. Otherwise it
// returns "".
func (b Board) DiskFault() string {
	return diskFault(b.State, b.WarningDetails, bootstrap.Volume{ReadOnly: b.ReadOnly, Full: b.DiskFull, Lacks: b.Shortage})
}

// DiskFault is the same as [Board.DiskFault].
func (r Report) DiskFault() string {
	return diskFault(r.State, r.Warnings, bootstrap.Volume{ReadOnly: r.ReadOnly, Lacks: r.Shortage})
}

// diskFault adds the failed writes, which a board shows as its state, or as a warning while its etcd still runs.
func diskFault(state string, warnings []problem.Problem, v bootstrap.Volume) string {
	shows := func(row bootstrap.Row, warning string) bool {
		return state == string(row) || slices.ContainsFunc(warnings, func(w problem.Problem) bool { return w.ID == warning })
	}
	v.ReadOnly = v.ReadOnly || shows(bootstrap.DiskReadOnly, problem.DiskReadOnly.ID)
	v.Full = v.Full || shows(bootstrap.DiskFull, problem.DiskFull.ID)
	return bootstrap.Disk{Hangs: state == string(bootstrap.DiskHangs), Volume: v}.WriteFault()
}
