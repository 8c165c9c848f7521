package trial

import (
	"encoding/json"
	"fmt"
	"testing"

	"muster/internal/rollout"
)

// The guard of an upgrade is the old version and talks to the new one. Never change these texts; only add keys.
func TestRequestAndReplyAreFrozen(t *testing.T) {
	request, _ := json.Marshal(rollout.Request{Attempt: "a", Stage: rollout.StageFail, Why: "w",
		Change: rollout.Change{ID: "i", Kind: rollout.Package, From: "1", To: "2", Etcd: 7}})
	reply, _ := json.Marshal(rollout.Reply{Phase: rollout.Back, Result: rollout.ResultFailed, Refusal: "r", Why: "w",
		Hint: "h", Spared: true, Gate: rollout.Gate{HealthyFor: 1, Timeout: 2}, Version: "2", Run: "x", Serves: true})
	watch, _ := json.Marshal(rollout.Probation{Attempt: "a", Left: 1, OldEtcd: 7}.Request())
	vitals, _ := json.Marshal(rollout.Reply{Gate: rollout.Gate{Probation: 1}, Stopped: "s",
		Vitals: rollout.Vitals{Board: "b"}})
	for got, want := range map[string]string{
		string(watch): `{"change":{"id":"","kind":""},"attempt":"a-probation","stage":"watch","left":1,"old_etcd":7}`,
		string(vitals): `{"phase":"","result":"","refusal":"","why":"","hint":"","spared":false,"gate":{"healthy_for":0,` +
			`"timeout":0,"probation":1},"version":"","run":"","serves":false,"stopped":"s","vitals":{"board":"b",` +
			`"healthy":false,"crashes":0,"excused":false,"recall":"","converted":false}}`,
		string(request): `{"change":{"id":"i","kind":"package","from":"1","to":"2","etcd":7},"attempt":"a",` +
			`"stage":"fail","why":"w"}`,
		string(reply): `{"phase":"back","result":"failed","refusal":"r","why":"w","hint":"h","spared":true,` +
			`"gate":{"healthy_for":1,"timeout":2},"version":"2","run":"x","serves":true}`,
		fmt.Sprint([]rollout.Stage{rollout.StageWait, rollout.StageBegin, rollout.StageLeave, rollout.StageCommit,
			rollout.StageFail, rollout.StageHalt,
			rollout.StageWithdraw}): "[wait begin leave commit fail halt withdraw]",
		fmt.Sprint([]rollout.Phase{rollout.Granted, rollout.Changing, rollout.Checking, rollout.Passed, rollout.Back,
			rollout.Stuck, rollout.Releasing}): "[granted changing checking passed back stuck releasing]",
		fmt.Sprint([]rollout.Result{rollout.ResultPassed, rollout.ResultFailed,
			rollout.ResultWithdrawn}): "[passed failed withdrawn]",
	} {
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
