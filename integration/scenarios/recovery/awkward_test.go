package recovery

import (
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// TestOperationsFromAwkwardStates completes the simulation's test of that name with the operations that need real keys,
// users or files. Each runs beside a trouble that never ends by itself, and must finish or name what unblocks it.
func TestOperationsFromAwkwardStates(t *testing.T) {
	testtier.Extended(t)
	for name, begin := range map[string]func(*rollout.Rig){
		"a full database":  func(r *rollout.Rig) { fill.Hoard(r.Fleet, r.LocalClient(r.Leader)) },
		"an open rotation": func(r *rollout.Rig) { r.ChangeSecret(r.Leader, "rotate", "--yes") },
		"a halted rollout": func(r *rollout.Rig) {
			r.Apply(r.Leader, r.With("max_txn_ops: 500"), 0, nil, "--no-wait")
			r.AwaitCheck(r.Standbys[0])
			r.Standbys[0].PowerCut()
			r.AwaitState("halted", "", r.Leader)
		},
		"a missing voter": func(r *rollout.Rig) { boards.Vanish(r.Leader) },
		"a read-only disk": func(r *rollout.Rig) {
			r.Followers[1].FailDisk()
			r.Etcdctl(r.Leader, "put", "noticed", "now")
			r.Await("the board notices", r.Followers[1:], outside.InState("disk/read-only"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := &rollout.Rig{Fleet: fleet.NewWithDisks(t, 4)}
			r.Profile, r.Roles = r.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Quota: "16MiB",
				HealthyFor: 10 * time.Second, RolloutTimeout: 25 * time.Second})
			asked, spare := r.Followers[0], r.Standbys[0]
			r.Etcdctl(asked, "put", "app/key", "kept")
			begin(r)
			boards.Vanish(spare)
			r.Eventually("forget", fleet.Forgets(asked, spare.Hostname))
			run := func(command string, code int, words ...string) {
				t.Helper()
				r.Expect(asked, code, words, strings.Fields(command)...)
			}
			for _, command := range []string{"snapshot save", "snapshot save /tmp/lab.db",
				"cert issue web --role app/:rw --out /tmp/web", "access on", "access off", "delete app/ --yes"} {
				run(command, 0)
			}
			const restore = "restore /tmp/lab.db --prefix app/ --missing --yes"
			if name == "a full database" {
				const raise = "profile set etcd.quota=64MiB"
				run(restore, 5, "agent "+raise)
				r.Within(fleet.UntilRolledOut).Must(asked, "agent", strings.Fields(raise+" --yes")...)
				r.Await("the voters are back", r.Voters, outside.Whole(3, 0))
				r.Eventually("writes work again", r.Accepts(asked, "room", "yes"))
			}
			run(restore, 0)
			r.MustHold(asked, "app/key", "kept")
			if silent := map[string]*boards.Board{"a missing voter": r.Leader, "a read-only disk": r.Followers[1]}[name]; silent != nil {
				run("cert revoke web", 1, silent.Hostname, "run this command again")
				silent.PowerCut() // the next boot repairs its file system
				r.Return(silent)
				r.Await("the voter is back", r.Voters, outside.Whole(3, 0))
			}
			run("cert revoke web", 0)
		})
	}
}
