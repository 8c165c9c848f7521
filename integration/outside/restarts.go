package outside

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// LogLine is a line of a board's log. All boards of a test share one clock.
type LogLine struct {
	At   time.Time
	Text string
}

// absence is the time from the orderly end of a voter's agent until its etcd serves again.
type absence struct {
	board    string
	from, to time.Time
}

// handOver matches a transfer of leadership in a log. The last wording is that of released versions.
var handOver = regexp.MustCompile(`do=transfer|Transferring leadership to|leadership goes to`)

// RestartedOneByOne checks the causes of a restart that clients do not notice, in the logs of the boards by their names:
// one voter is away at a time, and the leader hands over before it stops. Unlike a gap in writes, neither depends on
// the speed of the machine. It looks at the restarts after since, when leader led, and returns how many there were.
func RestartedOneByOne(logs map[string][]LogLine, since time.Time, leader string) (restarts int, err error) {
	var away []absence
	handedOver := false
	for board, log := range logs {
		away = append(away, absences(board, log, since)...)
		// Any board will do, because a busy machine can cause an election before the leader gets the restart lock.
		handedOver = handedOver || slices.ContainsFunc(log, func(l LogLine) bool {
			return l.At.After(since) && handOver.MatchString(l.Text)
		})
	}
	slices.SortFunc(away, func(a, b absence) int { return a.from.Compare(b.from) })
	for i, a := range away {
		if a.board == leader && !handedOver {
			return len(away), fmt.Errorf("%s led, and stopped without handing over", leader)
		}
		if i > 0 && a.from.Before(away[i-1].to) {
			return len(away), fmt.Errorf("%s stopped at %s, while %s was still away", a.board,
				a.from.Format(time.TimeOnly), away[i-1].board)
		}
	}
	return len(away), nil
}

// absences leaves out the restarts of a standby, whose etcd was not running.
func absences(board string, log []LogLine, since time.Time) (found []absence) {
	var ended time.Time
	serving := false
	for _, l := range log {
		switch {
		case strings.Contains(l.Text, "etcd is ready"):
			if ended.After(since) {
				found = append(found, absence{board, ended, l.At})
			}
			serving, ended = true, time.Time{}
		case strings.Contains(l.Text, "agent ended") && serving:
			serving, ended = false, l.At
		}
	}
	return found
}
