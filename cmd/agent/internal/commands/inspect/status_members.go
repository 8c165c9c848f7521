package inspect

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
)

// writeMembers writes the member list, or that it is not known.
func writeMembers(w io.Writer, s control.Status) {
	if s.Members == nil {
		fmt.Fprintln(w, "The member list is not available, because no quorum has responded.")
		return
	}
	t := output.NewTable(w)
	// Most members are named after their boards, and without that column the table fits into 80.
	named := !slices.ContainsFunc(s.Members,
		func(m control.Member) bool { return boardName(m.Board, s.Boards) != m.Name })
	row := func(cells ...string) {
		if named {
			cells = cells[:len(cells)-1]
		}
		fmt.Fprintln(t, strings.Join(cells, "\t"))
	}
	row("MEMBER", "ID", "ROLE", "HEALTHY", "DB", "PEER", "BOARD")
	byName := func(x, y control.Member) int { return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(x.ID, y.ID)) }
	for _, m := range slices.SortedFunc(slices.Values(s.Members), byName) {
		role := "voter"
		switch {
		case m.Leader != nil && *m.Leader:
			role = "leader"
		case m.Learner:
			role = "learner"
		}
		healthy := yesNo(m.Healthy)
		if !m.Started {
			healthy = "not started"
		}
		row(output.OrDash(m.Name), m.ID, role, healthy, output.Size(m.DBSize),
			output.OrDash(strings.Join(m.PeerURLs, ",")), boardName(m.Board, s.Boards))
	}
	t.Flush()
}

// boardName names the board behind a member: "?" if it is not known, its ID if
// gossip does not show it.
func boardName(id *string, boards []control.BoardSeen) string {
	for _, b := range boards {
		if id != nil && b.ID == *id && b.Name != "" {
			return b.Name
		}
	}
	return control.Known(id)
}

// yesNo shows a fact that may be unknown.
func yesNo(v *bool) string {
	switch {
	case v == nil:
		return "?"
	case *v:
		return "yes"
	default:
		return "no"
	}
}
