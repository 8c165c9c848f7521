// Package problem is the catalogue of everything that Muster reports as wrong: warnings, states, doctor's findings and
// refusals. Their grades and remedies are defined only here, so that all reports give the same advice. The package does
// no I/O.
//
// A [Kind] is a type of problem, with an ID that programs can rely on. A [Cause] is one possible reason for a problem,
// with the matching remedy. The entries are grouped into files by subject. The code that detects a problem adds only
// the facts:
//
//	problem.ProfileOpen.Found("every user can read "+path, quote.Shell(path))
//	problem.Access.Found(fault).Because(problem.AccessWithoutTLS.Remedy())
//
// A remedy is a template. Its placeholders are capitals in braces, such as {BOARD}, and are filled in the order in
// which they first occur. Each line is a [Step] with at most one command, written in quotes or after a colon and two
// spaces. A [Tag] in square brackets says where to take the step, or what it involves:
//
//	"[there power] switch {BOARD} on\n[last-resort] if it is gone for good, run `agent forget {BOARD}`"
//
// A problem is sent together with its fields, so that a reader can grade a kind from a later version. Code must
// decide by these fields and never by the text, which may be reworded at any time.
package problem
