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
// which they first occur. A line break parts two steps.
//
// A problem travels with its fields, so that a reader can grade a kind of a later version. Code decides by these fields
// and never by a sentence, which may be reworded at any time.
package problem
