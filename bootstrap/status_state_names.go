package bootstrap

import "muster/internal/problem"

// Words describes the row to an owner, for a board with this role; "" is an unknown role. The table of states in
// docs/reference/status.md lists the same words. A row of a newer version has no words here, and is shown by its name.
func (r Row) Words(role string) string {
	switch r {
	case FoundAgreed, Restart, Resume, JoinSeated:
		// A board stays in the row under which its etcd was started, so the role tells how far the start has come.
		switch role {
		case "voter":
			return "running"
		case "learner":
			return "catching up"
		case "":
			if r != Resume {
				return "cluster member"
			}
		}
	case Leave:
		if role == "none" {
			return "left"
		}
	case PlanKnowsMeNot:
		if role == "standby" {
			return JoinStandby.Words(role)
		}
	}
	if kind := r.kind(); kind != nil {
		return kind.Brief
	}
	return string(r)
}

// kind returns the row's entry in the catalogue; nil for a row of a newer version.
func (r Row) kind() *problem.Kind { return problem.Lookup(problem.State, string(r)) }

// broken reports whether a board in this row needs a person, or another board.
func (r Row) broken() bool {
	kind := r.kind()
	return kind != nil && kind.Grade == problem.Broken
}
