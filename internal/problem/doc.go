// Package problem is the catalogue of what Muster tells an owner is wrong: warnings, states, doctor's findings and
// refusals. It is the only source of their grades and remedies. It is pure.
//
// A [Kind] is a problem under the ID that programs know. A [Cause] is one reason for a problem, with the remedy that
// fits it. The entries stand in files by subject. The code that detects a problem adds only the facts:
//
//	problem.ProfileOpen.Found("every user can read "+path, quote.Shell(path))
//	problem.Access.Found(fault).Because(problem.AccessWithoutTLS.Remedy())
//
// A remedy is a template. Its placeholders are capitals in braces, such as {BOARD}, and take the values in the order in
// which they first occur. Each line is a [Step] with at most one command, which stands in quotes or after a colon and
// two spaces. A [Tag] in square brackets says where the step is taken, or what it asks for:
//
//	"[there power] switch {BOARD} on\n[last-resort] if it is gone for good, run `agent forget {BOARD}`"
//
// A problem travels with its fields, so that a reader can grade a kind of a later version. Code decides by these fields
// and never by a sentence, which may be reworded at any time.
package problem
