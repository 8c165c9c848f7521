package bench

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// BenchmarkThroughput measures puts and linearizable gets at a follower while nothing fails, beside plain etcd. Both
// clusters run all the time and are asked in turns, so that a slower or busier moment of the machine falls on both.
// With MUSTER_AGENT it gives the ratios of another build.
func BenchmarkThroughput(b *testing.B) {
	rounds := setting(b, roundsEnv, defaultRounds)
	var puts, gets pair
	for i, l := range []*lifeLab{oursOn(newLifeLabOf(b, 3)), byHandOn(newLifeLabOf(b, 3))} {
		client := l.client(follower(l.found(3, l.Boards())))
		b.Cleanup(func() { _ = client.Close() })
		puts[i] = func(ctx context.Context) error { _, err := client.Put(ctx, "bench", "value"); return err }
		gets[i] = func(ctx context.Context) error { _, err := client.Get(ctx, "bench"); return err }
	}
	time.Sleep(connectedFor) // the work of a founding is over by then
	fmt.Printf("%d requests at a time at a follower, %d rounds each\n%s\n", callers, rounds,
		compare(b, rounds, [2]string{"ours", "plain etcd"}, puts, gets))
}
