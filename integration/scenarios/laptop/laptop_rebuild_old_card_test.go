package laptop

import (
	"regexp"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_OldCardKeepsRebuiltSettings rebuilds a fleet from an up-to-date profile, so the recovery changes no setting.
// Then a standby returns that has missed the last settings revision.
func TestLaptop_OldCardKeepsRebuiltSettings(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	o := owner{on: f.Pick(1, 2)}
	o.profile, o.Roles = f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, HealthyFor: time.Second}, o.on...)
	o.Laptop = terminal.NewLaptop(f, f.Board(3), o.profile)
	voter, old := o.Leader, o.Standbys[0]
	o.types("agent wait --for writes $P && agent profile set $P --yes backup.to=/mnt/old", 0)
	old.PowerCut()
	f.Await("the standby is missed", []*boards.Board{voter}, outside.SeesAlive(1))
	o.types("agent profile set $P --yes backup.to=/mnt/new etcd.quota=1GiB", 0)
	o.Says("rm -f lab.db; agent snapshot save --profile lab.yaml lab.db && grep -ac /mnt/new lab.db", 0, "verified")
	current := o.types("cat lab.yaml", 0, "/mnt/new")

	voter.PowerCut()
	voter.Wipe()
	voter.PowerOn()
	f.Join([]byte(regexp.MustCompile(`(?m)^founding:.*$`).ReplaceAllString(current, "")+"\nfounding: never\n"), voter)
	f.Await("the new board waits", []*boards.Board{voter}, outside.InState("found/never"))
	o.types("agent recover --from lab.db --yes $P", 0, "The new cluster is running")

	old.PowerOn()
	f.Start(old)
	f.Within(2*fleet.Patience).Await("the old card has joined", o.on, outside.Settled(1, 1))
	for _, b := range o.on {
		o.Says("agent profile show --profile lab.yaml"+asking(b), 0, "/mnt/new", "quota: 1GiB")
	}
}

// TestLaptop_RebuildSaysThatAccessIsOff uses a snapshot with access control on, so only the laptop knows the choice.
func TestLaptop_RebuildSaysThatAccessIsOff(t *testing.T) {
	testtier.Extended(t)
	o := ownerOfOne(t, fleet.Profile{})
	o.types("agent snapshot save lab.db $P && agent access off $P", 0)
	o.replaceCards()
	o.types("agent recover --from lab.db --yes $P", 0, "Access control will be off")
	o.Says("agent access list --profile lab.yaml", 0, "Access control is off. Every")
}
