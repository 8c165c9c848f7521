// Package upgrade installs a package under the rollout lock, and rolls it back if the board fails its health check.
//
// A version that cannot start cannot undo its own installation. So the work is done by the guard, a copy of the old
// program in a separate systemd unit. No package can replace the guard, and it outlives the command, the agent's
// restart and a power cut.
//
// A [Command] checks and copies both packages (check.go), waits for the lock, and leaves a [Note] for the guard.
// guard.go decides the guard's steps without any I/O, and run.go carries them out. dir.go describes the files that root
// keeps.
//
// A second unit runs the [Watcher] until the rollback window (probation) ends. It passes its observations (observe.go)
// to rollout.Watch, which decides whether to roll back.
package upgrade
