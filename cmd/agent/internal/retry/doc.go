// Package retry makes it safe to repeat a command that was interrupted on a laptop.
//
// A laptop remembers each operation until it has seen its end. If the same command is typed meanwhile, it may be a
// retry or have a new purpose. Following the earlier operation could then report a false success, and starting a second
// one could destroy what clients have written since. [EarlierRun.Action] decides this for all commands.
//
// [KeyOperation] finds out what became of a restore or a deletion. Other commands do that in their own *_retry.go
// files.
package retry
