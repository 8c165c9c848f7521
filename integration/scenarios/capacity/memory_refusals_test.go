package capacity

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestMemory_RefusalsAreBroken lets an application leak keys until a small voter refuses them, and follows the hint.
func TestMemory_RefusalsAreBroken(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2).Within(2 * time.Minute)
	for _, b := range f.Boards() {
		b.LimitMemory(192 << 20)
	}
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1})
	standby := c.Standbys[0]

	client, leaked := f.ClientOf(c.Leader), 0
	leak := func(ctx context.Context) error {
		var puts []clientv3.Op
		for range 128 {
			leaked++
			// A long name counts as several keys.
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("leak/%01000d", leaked), ""))
		}
		return fleet.ErrorOf(client.Txn(ctx).Then(puts...).Commit())
	}
	f.Eventually("every board warns of the refusals", func(ctx context.Context) error {
		err := leak(ctx)
		for err == nil {
			err = leak(ctx)
		}
		if status.Code(err) != codes.ResourceExhausted {
			return err
		}
		if out, _, _ := standby.Run(ctx, "status"); !strings.HasPrefix(out, "Clients are being refused") {
			return fmt.Errorf("after %d keys:\n%s", leaked, out)
		}
		return nil
	})
	for _, b := range f.Boards() {
		t.Log(f.Must(b, "agent", "status"))
		t.Log(f.AwaitAnswer(b, "doctor", 1, "Clients are being refused"))
		diagnosis.Must(f, b, diagnosis.FindsBroken("limit/keys"))
	}

	command := diagnosis.Prescribed(f, standby, "limit/keys", "agent delete")
	f.Must(standby, "sh", "-c", strings.Replace(command, "PREFIX", "--yes leak/", 1))
	f.Eventually("new keys are accepted", leak)
	for _, b := range f.Boards() {
		f.AwaitAnswer(b, "status", 0, "All is well")
	}
	f.MustNotRunOutOfMemory("at the end")
}
