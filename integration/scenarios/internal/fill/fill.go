// Package fill fills a database: with large values, with many small keys, or up to its quota.
package fill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// LargeValue is the size of a large value, in bytes.
const LargeValue = 700_000

// Prefix begins every Key.
const Prefix = "ballast/"

// Key is the key of the nth value.
func Key(n int) string { return fmt.Sprintf("%s%04d", Prefix, n) }

// SmallQuota is a fleet that 24 large values fill.
func SmallQuota(boards, voters int) fleet.Profile {
	return fleet.Profile{Cluster: "lab", Boards: boards, Voters: voters, Quota: "16MiB"}
}

// SawAlarm reports whether a board has logged the NOSPACE alarm. The advice for a database that is only near its quota
// names that alarm too, and does not count.
func SawAlarm(b *boards.Board) bool {
	return strings.Contains(strings.ReplaceAll(b.Log(), "NOSPACE alarm automatically", ""), "NOSPACE")
}

// NearQuota fills the database to just above the warning, and returns the value of each Key.
func NearQuota(f *fleet.Fleet, client *clientv3.Client, quota int64) string {
	f.T.Helper()
	value := strings.Repeat("x", 100_000)
	for n := 0; ; n++ {
		s, err := client.Status(f.T.Context(), client.Endpoints()[0])
		if err == nil && s.DbSizeInUse > quota*84/100 {
			return value
		}
		if _, err := client.Put(f.T.Context(), Key(n), value); err != nil {
			f.T.Fatal(err)
		}
		if s != nil && s.DbSize > quota/2 {
			time.Sleep(20 * time.Millisecond) // the size lags by one commit
		}
	}
}

// Hoard adds keys until the leader holds, and returns the roles at that time. The boards clear the alarm for as long as
// they find room, and leadership may move in each such round.
func Hoard(f *fleet.Fleet, client *clientv3.Client) (roles fleet.Roles) {
	f.T.Helper()
	n, value := 0, strings.Repeat("x", LargeValue)
	const rounds = 5 // each compacts, rewrites all files, and makes room for a value or two
	f.Within(rounds*fleet.Patience).Eventually("the leader holds", func(ctx context.Context) error {
		for ; ; n++ {
			if _, err := client.Put(ctx, Key(n), value); err != nil {
				break
			}
		}
		views, err := fleet.Views(ctx, f.Boards())
		if err != nil {
			return err
		}
		if roles = fleet.RolesOf(f.Boards(), views); roles.Leader == nil {
			return errors.New("no board leads")
		}
		return outside.HoldsIn("space/full")([]outside.Status{views[slices.Index(f.Boards(), roles.Leader)]})
	})
	return roles
}

// PileUp writes n small keys below a prefix.
func PileUp(f *fleet.Fleet, client *clientv3.Client, prefix string, n int) {
	f.T.Helper()
	done := 0
	f.Within(10*time.Minute).Eventually("keys pile up", func(ctx context.Context) error {
		for done < n {
			var puts []clientv3.Op
			for i := done; i < min(done+128, n); i++ {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%07d", prefix, i), "v"))
			}
			if _, err := client.Txn(ctx).Then(puts...).Commit(); err != nil {
				return err
			}
			done += len(puts)
		}
		return nil
	})
}
