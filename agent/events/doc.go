// Package events stores a board's last 1,000 events, so that the operator can find out later what happened. The systemd
// journal has the same information, but many images keep it in memory, and lose it in the very power cut that needs
// explaining.
//
// `agent events` and the dashboard's timeline read the log. A board stores only its own events, and
// `agent events --fleet` asks each board.
//
// The agent decides what becomes an event. Another board's trouble is recorded only after it has lasted for some time
// (control.Event.Lasted). Otherwise one flapping board would push everything else out of every log. The end of recorded
// trouble is recorded at once.
//
// # Storage
//
// The file has one line per event. To limit wear on the SD card, lines are appended at most once a second, and the file
// is rewritten only when it has twice as many lines as are retained. A power cut loses the last second and may leave
// half a line, which the next start skips.
//
// # Order and time
//
// Events are numbered across restarts, so their order does not depend on the clock. A board without a clock battery
// starts in 1970 or at the time of its shutdown, and learns the real time minutes later. Each event therefore records
// the board's uptime too. On reading, the last clock value that a run of the agent saw corrects the times of all its
// events. The next rewrite stores the corrected times.
package events
