package containers

import (
	"strings"
	"testing"
)

// TestRolloutJoin follows the hint that `agent profile apply` gives without a quorum.
func TestRolloutJoin(t *testing.T) {
	all := rebootFleet(t, 3, 3, "").Boards()
	b, others := all[0], all[1:]
	applyEdited(t, b, len(all), moreOperations, 0, "edition 1")
	for _, o := range others {
		o.PowerCut()
	}
	applyEdited(t, b, len(all), "", 5, "agent join --profile FILE")
	must(t, b, "agent", "join", "--profile", "/root/lab.yaml", "--no-wait")
	awaitSetting(t, all[:1], "max_txn_ops: 128")
	for _, o := range others {
		o.PowerOn()
	}
	awaitPlaces(t, "whole again", 3, all...)
	awaitSetting(t, others, "max_txn_ops: 500")

	// With a quorum, the command returns when the values are in force.
	b = others[0]
	join := func() string {
		return must(t, b, "sh", "-c", "agent join --profile /root/lab.yaml >&2 && agent profile show && "+
			"systemctl show --property=InvocationID muster")
	}
	if first, second := join(), join(); !strings.Contains(first, "max_txn_ops: 128") || second != first {
		t.Errorf("after the first join:\n%s\nafter the second:\n%s", first, second)
	}
}
