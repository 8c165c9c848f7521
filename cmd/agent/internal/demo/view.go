package demo

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/quote"
)

// allPlaced reports whether all boards have their role in the same cluster, and all seats hold a started voter.
func allPlaced(views []boardView) bool {
	cluster := ""
	for _, v := range views {
		s := v.Status
		if !v.On || s == nil || !output.Placed(*s) || s.Cluster.ID == nil || s.Board.Role == "learner" {
			return false
		}
		cluster = cmp.Or(cluster, *s.Cluster.ID)
		if *s.Cluster.ID != cluster || s.Fleet == nil || len(s.Members) != s.Fleet.Voters {
			return false
		}
		for _, m := range s.Members {
			if !m.Started || m.Learner {
				return false
			}
		}
	}
	return len(views) > 0
}

// leaderOf returns the leader according to the first board that sees a quorum, or "".
func leaderOf(views []boardView) string {
	for _, v := range views {
		if v.Status != nil && v.Status.Cluster.Leader != nil && v.Status.Cluster.Quorum != nil &&
			*v.Status.Cluster.Quorum {
			return *v.Status.Cluster.Leader
		}
	}
	return ""
}

// power returns the text of the POWER column.
func (v boardView) power() string {
	switch {
	case v.Ended != "":
		return "exited"
	case !v.On:
		return "off"
	case v.Silent:
		return "not responding"
	case v.Status == nil:
		return "starting"
	default:
		return "on"
	}
}

// describe returns the ROLE, STATE and WHY columns.
func (v boardView) describe() (role, state, why string) {
	switch {
	case v.Ended != "":
		return "-", "-", v.Ended
	case v.Status == nil:
		return "-", "-", ""
	default:
		return output.OrDash(v.Status.Board.Role), output.OrDash(v.Status.Board.StateWords()), v.Status.Board.Why
	}
}

// fleetTable renders the heading and the table of boards.
func fleetTable(views []boardView, elapsed, founded time.Duration, kept bool, p output.Palette) string {
	var b strings.Builder
	when := "waiting for the cluster"
	if founded > 0 {
		when = p.Good(fmt.Sprintf("cluster %s in %.1fs", foundOrBack(kept), founded.Seconds()))
	}
	fmt.Fprintf(&b, "%s: %s on this machine, up %.0fs, %s\n\n", p.Title("Muster"), output.Count(len(views), "board"),
		elapsed.Seconds(), when)
	t := output.NewTable(&b)
	fmt.Fprintln(t, "\tBOARD\tADDRESS\tPOWER\tROLE\t\tSTATE\tWHY")
	leader := leaderOf(views)
	for _, v := range views {
		role, state, why := v.describe()
		label := ""
		if v.On && v.Name == leader {
			label = "leader"
		}
		fmt.Fprintf(t, "%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", v.Number, v.Name, v.Address, v.power(), role, label, state,
			why)
	}
	t.Flush()
	return b.String()
}

// fitTable wraps the table's last column, WHY, or leaves that column out if the table would then be too high.
func fitTable(table string, width, height int) string {
	if wrapped := output.Fit(table, width, output.LabelWidth); output.CountTerminalRows(wrapped, width) <= height ||
		wrapped == table {
		return wrapped
	}
	return withoutWhy(table)
}

// withoutWhy removes the table's last column.
func withoutWhy(table string) string {
	lines := strings.Split(table, "\n")
	why := -1
	for i, line := range lines {
		if why < 0 {
			why = strings.Index(line, "WHY")
		}
		if why >= 0 && len(line) > why {
			lines[i] = strings.TrimRight(line[:why], " ")
		}
	}
	return strings.Join(lines, "\n")
}

// screenText renders the table, the latest messages and the key legend. It leaves one of the height lines for the
// prompt.
func screenText(table string, said []string, width, height int) string {
	keys := "\nType a board's number and Enter to cut or restore its power. q or Ctrl-C quits.\n"
	table = fitTable(table, width, height/2)
	room := max(height-output.CountTerminalRows(table, width)-strings.Count(keys, "\n")-2, 3)
	var lines []string
	for _, line := range said {
		lines = append(lines, output.Wrap(line, width, "         ")...) // indent past the time stamp
	}
	lines = lines[max(0, len(lines)-room):]
	return table + "\n" + strings.Join(lines, "\n") + "\n" + keys
}

// changes describes the differences between two states, for output that is not a terminal. Unless verbose is set,
// it reports only unexpected exits.
func changes(before, after []boardView, verbose bool) []string {
	var lines []string
	for i, v := range after {
		if !verbose && v.Ended == "" {
			continue
		}
		role, state, why := v.describe()
		oldRole, oldState, oldWhy := before[i].describe()
		if v.power() == before[i].power() && role == oldRole && state == oldState && why == oldWhy {
			continue
		}
		switch v.power() {
		case "on":
			if role != "none" && role != state {
				state = role + ", " + state
			}
			lines = append(lines, fmt.Sprintf("%s: %s: %s", v.Name, state, why))
		case "exited":
			lines = append(lines, fmt.Sprintf("%s: %s", v.Name, why))
		default:
			lines = append(lines, fmt.Sprintf("%s: %s", v.Name, v.power()))
		}
	}
	if leader := leaderOf(after); verbose && leader != "" && leader != leaderOf(before) {
		lines = append(lines, leader+" is the leader")
	}
	return lines
}

// summary describes the cluster in one line. All boards must have their role.
func summary(views []boardView, founded time.Duration, kept bool) string {
	var s control.Status
	for _, v := range views {
		if v.Status != nil {
			s = *v.Status
			break
		}
	}
	text := fmt.Sprintf("Cluster %s in %.1fs: ", foundOrBack(kept), founded.Seconds())
	if seats := output.SeatCount(s); seats != "" {
		text += seats + ", "
	}
	return text + "leader " + output.OrDash(leaderOf(views)) + "."
}

// foundOrBack distinguishes a new cluster from a restarted one.
func foundOrBack(kept bool) string {
	if kept {
		return "restarted"
	}
	return "created"
}

// key is one command of the viewer.
type key struct {
	quit  bool
	board int // 0: none
}

// parseKey parses one line of input.
func parseKey(line string, boards int) (key, error) {
	line = strings.TrimSpace(line)
	switch strings.ToLower(line) {
	case "":
		return key{}, nil
	case "q", "quit", "exit":
		return key{quit: true}, nil
	}
	n, err := strconv.Atoi(line)
	if err != nil || n < 1 || n > boards {
		return key{}, fmt.Errorf("%.20q is not a board number (1 to %d) or q", line, boards)
	}
	return key{board: n}, nil
}

// howToPlay lists commands to try from another terminal.
func howToPlay(b *board) []string {
	prefix := fmt.Sprintf("  %s --run-dir %s ", quote.Shell(b.argv[0]), quote.Shell(b.runDir()))
	return []string{"Now try these commands in another terminal:", prefix + "status", prefix + "etcdctl put a b"}
}

// dashboardLine is the demo's first line, or "" if the dashboard is off. Every board serves the dashboard.
func dashboardLine(boards []*board) string {
	switch {
	case boards[0].page == "":
		return ""
	case len(boards) == 1:
		return "Dashboard: " + boards[0].page + "\n"
	}
	// The tour may cut the power of either board.
	return fmt.Sprintf("Dashboard: %s (also at %s)\n", boards[0].page, boards[1].page)
}
