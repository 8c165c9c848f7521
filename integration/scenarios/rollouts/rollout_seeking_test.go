package rollouts

import (
	"testing"
	"time"

	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// TestRollout_AloneAfterAPowerCut: boards under `join --foreground` that are on long before their switch keep the
// fleet's seeds and mDNS.
func TestRollout_AloneAfterAPowerCut(t *testing.T) {
	testtier.Extended(t)
	r := rollout.New(t, 3, nil)
	quiet := r.Profile
	quiet.NoMDNS, quiet.Seeds = true, []string{r.Leader.Address()}
	r.Apply(r.Leader, quiet, 0, nil)
	r.PowerCut()
	for _, b := range r.Boards() {
		b.BlockPorts("udp", 7946, 5353)
		b.BlockPorts("tcp", 2379, 2380, 7946)
		r.Start(b)
	}
	r.Await("each is alone", r.Boards(), outside.SeesAlive(1))
	r.Throughout("for longer than they wait for the others", 22*time.Second, r.Boards(), outside.SeesAlive(1))
	for _, b := range r.Boards() {
		b.UnblockPorts()
	}
	r.Await("they meet again", r.Boards(), outside.Settled(3, 0))
	r.Throughout("and none restarts", 3*time.Second, r.Boards(), outside.SeesAlive(3))
	r.PowerCut()
	for _, b := range r.Boards() {
		r.Start(b) // with the settings on its disk
	}
	r.AwaitValue("mdns", "false", r.Boards()...)
}
