// Package upgrade installs a package under the rollout lock, and takes it back if the board fails the health gate.
//
// A [Command] checks and copies both packages (check.go), waits for the lock, and leaves a [Note] for the guard.
// The guard is a copy of the old program in a systemd unit of its own. So it outlives the command, the restart of the
// agent and a power cut, no package can replace it, and a version that cannot start never has to undo itself.
//
// guard.go decides the guard's steps and is pure. run.go carries them out, with dpkg.go and unit.go. dir.go describes
// root's directory.
//
// A second unit runs the [Watcher] until the probation is over. rollout.Watch decides for it, on what sight.go sees.
package upgrade
