package output

import (
	"time"

	"muster/agent/control"
)

// AlertText says when the monitoring service got its last ping, or why it gets none. It is "" without alert.ping.
func AlertText(a *control.Alert) string {
	if a == nil {
		return ""
	}
	last := ""
	if a.Age != nil {
		// Whole minutes, so that a live view does not change every second.
		if age := time.Duration(*a.Age/60) * time.Minute; age > 0 {
			last = control.Span(age) + " ago"
		} else {
			last = "less than a minute ago"
		}
	}
	text := ""
	switch {
	case a.Stopped != "":
		text = "no pings to " + a.URL + ", because " + a.Stopped
	case a.Error != "":
		text = "the ping to " + a.URL + " failed: " + a.Error
	case last == "":
		return "waiting for the next ping to " + a.URL
	default:
		return "last ping to " + a.URL + " " + last
	}
	if last != "" {
		text += " (last ping " + last + ")"
	}
	return text
}
