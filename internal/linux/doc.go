// Package linux wraps the system calls that only Linux has, so that their callers need no build tags. Boards always run
// Linux, but the command line also runs on laptops with other systems. There the calls fail or report nothing, and the
// commands that need them are refused.
package linux
