package laptop

import (
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_SetsFromTwoLaptops changes a fleet that has no revision yet, and whose boards have different files.
func TestLaptop_SetsFromTwoLaptops(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	first := owner{on: f.Boards()[:2]}
	first.profile, first.Roles = f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, HealthyFor: time.Second},
		first.on...)
	second := first
	first.Laptop = terminal.NewLaptop(f, f.Board(3), first.profile)
	second.Laptop = terminal.NewLaptop(f, f.Board(4), first.profile)
	r := &rollout.Rig{Fleet: f, Profile: first.profile, Roles: first.Roles}
	voter, standby := first.Voters[0], first.Standbys[0]
	editStandby := func(lines ...string) {
		f.StopAgent(standby)
		standby.WriteFile(fleet.InstalledProfile, r.With(lines...).YAML(), 0o600)
		standby.Start("run")
		f.Await("whole", first.on, outside.Settled(1, 1), outside.SeesAlive(2))
	}
	editStandby("max_request_size: 2MiB")

	// The repetition of an interrupted command waits for the same rollout, and only then edits the file.
	const set = "agent profile set etcd.max_txn_ops=500 --yes $P"
	first.types(set+" --timeout 1ms", 4, "128", "500")
	first.types("! grep max_txn_ops lab.yaml", 0)
	first.types(set, 0, "Updated lab.yaml")
	first.types("grep max_txn_ops lab.yaml && agent rollout $P", 0, "max_txn_ops: 500", "revision 1")

	second.types("agent profile set 'etcd.history=120 min' --yes $P", 0, "(revision 2)", "Updated lab.yaml")
	r.AwaitValue("history", "2h", first.on...)
	r.AwaitValue("max_txn_ops", "500", first.on...)
	r.AwaitValue("max_request_size", "2MiB", standby)
	r.AwaitValue("max_request_size", "1536KiB", voter)
	second.types(set+" && grep max_txn_ops lab.yaml", 0, "Nothing to change", "max_txn_ops: 500")

	// A later edit on a board is not undone unless the command names its key, as the hint says.
	editStandby("max_request_size: 2MiB", "max_txn_ops: 300")
	first.types("agent profile set backup.keepers=1 --yes $P", 5, "etcd.max_txn_ops is 300 on "+standby.Hostname,
		"add each of these keys")
	out := f.Must(voter, "agent", "profile", "set", "backup.keepers=1", "etcd.max_txn_ops=300", "--yes")
	if !strings.Contains(out, "(revision 3)") {
		t.Errorf("on a board:\n%s", out)
	}
	r.AwaitValue("max_txn_ops", "300", first.on...)
	r.AwaitValue("history", "2h", first.on...)
}
