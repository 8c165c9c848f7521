package doctor

import (
	"fmt"

	"muster/agent/control"
	"muster/internal/problem"
)

// access names the applications that may do everything, and those whose certificates have lost their etcd user.
func access(r control.Reports) (all []Finding) {
	if r.Access == nil {
		return nil
	}
	for _, name := range r.Access.Admins {
		fault := fmt.Sprintf("the application %q has the etcd role root, so it can read and delete all keys, "+
			"download the database and remove members", name)
		all = append(all, FindingAt(nil, problem.Roles.Found(fault).Because(problem.RoleRoot.Remedy(name))))
	}
	for _, name := range r.Access.Missing {
		fault := fmt.Sprintf("the application %q has a certificate but no etcd user, so it cannot read or write any "+
			"key. This happens after a recovery from a snapshot that is older than the certificate", name)
		all = append(all, FindingAt(nil, problem.Roles.Found(fault).
			Because(problem.UserMissing.Remedy(name).Then(problem.RevokeUnused.Remedy(name)))))
	}
	return all
}
