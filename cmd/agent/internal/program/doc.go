// Package program runs one command line. It holds the steps that are the same for all commands, so that no command can
// forget one.
//
// Before a command, it reads the global flags, checks each "-" that stands for a file, and decides whether to use the
// local agent or a fleet's profile. Afterwards it syncs redirected output, and prints any failure with a next step.
package program
