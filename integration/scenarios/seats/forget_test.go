package seats

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

func TestForget_ListedAsLeftUntilForgotten(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	leaver, sleeper := c.Standbys[0], c.Standbys[1]
	left, slept := f.BoardNameOf(leaver), f.BoardNameOf(sleeper)
	f.MustRefuse(c.Leader, 5, "agent", "forget", left)
	f.MustRefuse(c.Leader, 5, "agent", "forget", "no-such-board")

	f.StopAgent(sleeper)
	boards.Vanish(sleeper)
	f.Must(leaver, "agent", "leave", "--yes")
	f.StopAgent(leaver)
	f.Await("one has left, one has shut down", c.Voters, fleet.ListsAsOff(map[string]string{left: "left", slept: "gone"}))
	said, _, _ := c.Leader.Run(t.Context(), "doctor", "-o", "json")
	hint := regexp.MustCompile("`(agent forget [^`]*)`").FindStringSubmatch(said)
	if strings.Contains(said, left) || hint == nil {
		t.Fatalf("doctor:\n%s", said)
	}
	f.Must(c.Leader, "sh", "-c", hint[1])
	f.Await("doctor's hint works", c.Voters, fleet.ListsAsOff(map[string]string{left: "left"}))
	f.Return(sleeper)
	on := fleet.Without(f.Boards(), leaver)
	f.Await("the board that was off knows it too", on, fleet.ListsAsOff(map[string]string{left: "left"}))

	for _, b := range on {
		b.PowerCut()
	}
	f.Return(c.Leader)
	f.Await("it is on the disk", []*boards.Board{c.Leader}, fleet.ListsAsOff(map[string]string{left: "left"}))
	f.MustRefuse(c.Leader, 5, "agent", "forget", left) // no quorum
	f.Return(fleet.Without(c.Voters, c.Leader)...)
	f.Await("a quorum", c.Voters, outside.Whole(3, 0))
	f.Eventually("it is forgotten", fleet.Forgets(c.Followers[0], left))
	type event struct{ Kind, Name, Text string }
	var events []event
	out, _, _ := c.Followers[0].Run(t.Context(), "events", "-o", "json")
	if json.Unmarshal([]byte(out), &events) != nil || len(slices.DeleteFunc(events, func(e event) bool {
		return e.Kind != "order" || e.Name != "forget" || !strings.Contains(e.Text, left)
	})) != 1 {
		t.Errorf("the request is not one event:\n%s", out)
	}
	f.Must(c.Leader, "agent", "forget", left) // once more
	f.Return(sleeper)
	f.Await("nobody lists it", on, outside.Whole(3, 1), fleet.ListsAsOff(nil))

	f.Join(p.YAML(), leaver)
	f.Await("it is listed again", f.Boards(), outside.Whole(3, 2), fleet.ListsAsOff(nil))
	f.StopAgent(leaver)
	f.Await("and is missed again", on, fleet.ListsAsOff(map[string]string{left: "gone"}))
	f.ChangeSecret(sleeper, "expel", left, "--yes")
	f.Await("an expelled board has left", on, fleet.ListsAsOff(map[string]string{left: "left"}))
}

func TestEject_ListedAsLeftWhileItsMemberWorks(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	if err := fleet.Build("etcd", "go.etcd.io/etcd/server/v3"); err != nil {
		t.Fatal(err)
	}
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b := c.Followers[0]
	name, on := f.BoardNameOf(b), fleet.Without(f.Boards(), b)
	b.Run(t.Context(), "eject", "--yes") // tells the fleet, and asks to end an agent that is no service
	// An eject that cannot say how to start etcd is unfinished.
	f.StopAgent(b)
	f.Must(b, "sh", "-c", "! agent eject --yes >/dev/full")
	f.Await("the others say why", on, outside.Reports("eject/down"))
	const repeat = "agent eject --out /var/lib/etcd"
	if _, said, _ := b.Run(t.Context(), "status"); !strings.Contains(said, repeat) {
		t.Errorf("status: %s", said)
	}
	if said := f.Must(b, "sh", "-c", repeat+" --yes"); !strings.Contains(said, "systemctl enable --now") {
		t.Errorf("repeated: %s", said)
	}
	if _, said, _ := b.Run(t.Context(), "status"); strings.Contains(said, repeat) {
		t.Errorf("status after the end: %s", said)
	}
	b.StartCommand("sh", "-c", "set -a && . /var/lib/etcd/etcd.env && exec etcd")
	f.Await("it has left", on, outside.Each(fleet.HealthyMembers(3)), fleet.ListsAsOff(map[string]string{name: "left"}),
		diagnosis.Lacks("eject/down"))
	if said, _, code := c.Leader.Run(t.Context(), "doctor"); code != 0 {
		t.Errorf("doctor misses the board: %s", said)
	}
	b.PowerCut()
	f.Await("its member is missed", []*boards.Board{c.Leader}, fleet.ListsAsOff(map[string]string{name: "gone"}))
}

// The standbys die in the power cut that restarts the voters, so no agent has ever seen them offline.
func TestForget_GoneStandbyOutlastsARestart(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	dead, stolen := f.BoardNameOf(c.Standbys[0]), f.BoardNameOf(c.Standbys[1])
	b := c.Followers[0]
	f.Within(fleet.UntilTold).Eventually("both are stored", func(ctx context.Context) error {
		out, _, _ := b.Exec(ctx, "cat", "/var/lib/muster/departures.json")
		if !strings.Contains(out, dead) || !strings.Contains(out, stolen) {
			return fmt.Errorf("stored: %q", out)
		}
		return nil
	})
	restart := func(want map[string]string) {
		t.Helper()
		for _, v := range c.Voters {
			v.PowerCut()
		}
		f.Return(c.Voters...)
		f.Await("the same boards are off", c.Voters, outside.HasQuorum, fleet.ListsAsOff(want))
	}
	boards.Vanish(c.Standbys...)
	restart(map[string]string{dead: "gone", stolen: "gone"})
	diagnosis.Await(f.Within(fleet.UntilTold), "who is gone", c.Voters,
		diagnosis.Finds("gone/several", "agent forget", dead, stolen))
	t.Log(f.Must(b, "agent", "status"))
	f.Eventually("it is forgotten", fleet.Forgets(b, dead))
	f.ChangeSecret(b, "expel", stolen, "--yes")
	f.Await("one has left", c.Voters, fleet.ListsAsOff(map[string]string{stolen: "left"}))
	restart(map[string]string{stolen: "left"})
}
