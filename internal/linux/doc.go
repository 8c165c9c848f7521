// Package linux wraps the system calls that only Linux has, so that their callers need no build tags. Boards run Linux.
// On a laptop with another system the calls fail or report nothing, and the command refuses the verbs that need them.
package linux
