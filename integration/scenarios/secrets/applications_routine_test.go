package secrets

import (
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// TestApplications_RoutineWork is the short form of `make applications`: plain etcd clients on every board keep their
// logins, leases, locks and watches through Muster's own work.
func TestApplications_RoutineWork(t *testing.T) {
	testtier.Long(t)
	testtier.Timed(t) // for the leases of the applications
	r := &rollout.Rig{Fleet: fleet.New(t, 4)}
	r.Profile, r.Roles = r.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Quota: "32MiB",
		HealthyFor: time.Second})
	desk, ledger := r.Standbys[0], workload.NewLedger(t)
	issue := func() {
		for _, b := range r.Boards() {
			r.Must(b, "sh", "-c", workload.IssueScript)
		}
	}
	step := func(name string, work func()) {
		ledger.Step(name, func() {
			work()
			r.Roles = r.AwaitRoles("after the step "+name, r.Boards(), outside.Settled(3, 1))
		})
	}

	issue()
	step("start", func() {
		for _, b := range r.Boards() {
			ledger.Application(hostOf(b))
		}
	})
	ballast := workload.Ballast{Client: hostOf(desk).Client(t, r.Must(desk, "agent", "env")), Quota: 32 << 20}
	// Filling the database takes some 800 requests in a row, which a busy machine does not answer within a minute.
	step("compaction", func() { r.Within(5*fleet.Patience).Eventually("history is compacted", ballast.UntilCompacted) })
	step("settings", func() { r.Apply(desk, r.With("max_txn_ops: 500"), 0, nil) })
	step("rotation", func() {
		r.ChangeSecret(desk, "rotate", "--yes")
		r.ChangeSecret(desk, "rotate", "--finish", "--yes")
	})
	step("certificates", issue)
	step("end", ledger.WakeQuiet)
}

func hostOf(b *boards.Board) workload.Host {
	return workload.Host{Name: b.Hostname, Dial: b.Dial, ReadFile: b.ReadFile}
}
