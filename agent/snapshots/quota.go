package snapshots

import (
	"context"
	"fmt"
	"math/bits"
	"strconv"
	"time"

	"muster/bootstrap/etcd"
)

// QuotaRefusal returns why size bytes of old data must not come back under a quota, with the remedy; or "". where names
// who has that quota. A quota of 0 is unknown, and no reason to keep an owner from the data.
func QuotaRefusal(size, quota int64, where string) string {
	const largest = 8 << 30 // that a profile takes
	return quotaRefusal(size, quota, min(etcd.MostQuota(strconv.IntSize), largest), where)
}

func quotaRefusal(size, quota, most int64, where string) string {
	quota = min(quota, most)
	why := fmt.Sprintf("the data needs %dMiB and etcd.quota is %dMiB on %s, so the cluster would refuse writes; ",
		(size+1<<20-1)>>20, quota>>20, where)
	switch {
	case quota <= 0, size <= quota/10*9: // the boards clear NOSPACE only below 90 %
		return ""
	case size > most/10*11: // etcd maps a tenth more than the quota
		return why + "no quota of this system holds it, so bring back a part with `agent restore SNAPSHOT --prefix KEY`"
	case quota == most:
		return "" // only deleting keys helps, and that takes a cluster
	}
	return why + fmt.Sprintf("write `quota: %dMiB` under `etcd:` in the profile, and run `agent join --profile FILE` "+
		"with it on every board", min(int64(2)<<bits.Len64(uint64(size)), most)>>20)
}

// keySize is the least that a key takes in the database.
func keySize(k *etcd.Key) int64 {
	if k == nil {
		return 0
	}
	return int64(len(k.Name) + len(k.Value))
}

// checkQuota sets Restored.Refusal if the keys alone would fill a member's quota. History does not count, because the
// boards drop it for room.
func (x *restorer) checkQuota(ctx context.Context) error {
	if x.growth <= 0 {
		return nil
	}
	least := x.leastQuota(ctx)
	if QuotaRefusal(least.DBInUse+x.growth, least.Quota, "") == "" {
		return nil
	}
	size := x.growth
	for k, err := range x.now.LiveKeys(ctx, "", 0) {
		if err != nil {
			return err
		}
		size += keySize(&k)
	}
	x.done.Refusal = QuotaRefusal(size, least.Quota, "member "+least.MemberID)
	return nil
}

// leastQuota returns the status of the member with the smallest quota; zero if none tells.
func (x *restorer) leastQuota(ctx context.Context) (least etcd.Status) {
	const patience = 3 * time.Second // for a member that is off
	for _, endpoint := range x.endpoints {
		asking, cancel := context.WithTimeout(ctx, patience)
		s, err := x.now.Status(asking, endpoint)
		cancel()
		if err == nil && s.Quota > 0 && (least.Quota == 0 || s.Quota < least.Quota) {
			least = s
		}
	}
	return least
}
