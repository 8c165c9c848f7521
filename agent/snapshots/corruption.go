package snapshots

import (
	"context"
	"errors"
	"fmt"
	"time"

	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

// sameHistory fails if two voters hold different data up to a revision. A restore reads the history from any of them,
// and would write one member's flipped bit to all.
func sameHistory(ctx context.Context, c *etcd.Client, revision int64) error {
	list, err := c.Members(ctx)
	if err != nil {
		return err
	}
	type answer struct {
		name string
		sum  uint32
	}
	first := map[int64]answer{} // by compaction: only those hashes can be compared
	for _, v := range askVoters(ctx, c, list.Members) {
		if v.said == nil {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, time.Minute+time.Duration(v.said.DBSize/slowest)*time.Second)
		h, err := c.HashAt(limited, v.ClientURLs[0], revision)
		cancel()
		switch other, seen := first[h.Compacted]; {
		case errors.Is(err, etcd.ErrCompacted), errors.Is(err, etcd.ErrNotThere):
			// Reading the keys reports a revision that is compacted or still to come.
		case err != nil:
			return problem.TryAgain.Remedy().For(
				fmt.Errorf("nothing was changed, because the data on %s could not be compared with the other "+
					"voters: %w", v.Name, err))
		case !seen:
			first[h.Compacted] = answer{v.Name, h.Sum}
		case other.sum != h.Sum:
			return problem.HistoryDiffers.Remedy().For(
				fmt.Errorf("nothing was changed, because %s and %s have different data at that revision", other.name,
					v.Name))
		}
	}
	return nil
}
