package bootstrap

// The data has three bounds: the quota for its bytes, and [LoadLimit] for its keys and its revisions. History counts
// against each until it is compacted. So writes wait for a compaction while history fills a bound, and are refused only
// if live data does. Admission, compaction, seats and restore all measure with this file and [LoadLimit].

// TightPercent is the part of a bound at which history is compacted at the latest, and greedy writers begin to wait.
const TightPercent = 70

const (
	// KeyMemory is about the bytes of a key in etcd's index, with a name of up to ShortName bytes.
	KeyMemory, ShortName = 192, 32
)

// IndexMemory returns the bytes of a key in etcd's index. Their sum, divided by KeyMemory, is [Load.Keys].
func IndexMemory(nameBytes int) int64 { return KeyMemory + int64(max(0, nameBytes-ShortName)) }

// Live returns the load that a compaction of all history would leave.
func (l Load) Live() Load {
	l.Keys, l.Revisions = l.Keys-l.DeletedKeys, l.Revisions-l.OldRevisions
	l.DeletedKeys, l.OldRevisions = 0, 0
	return l
}

// usageSteps is the resolution of the measure: less than this part of a bound is not worth a compaction.
const usageSteps = 32

// usage is the part of each bound that the data takes. Keys and revisions are scaled, so that the quota stands for
// their bounds too. A bound that is unknown takes 0.
type usage struct{ bytes, keys, revisions int64 }

func usageOf(d Database, load, limit Load) usage {
	scaled := func(count, bound int64) int64 {
		if bound == 0 {
			return 0
		}
		return d.Quota * count / bound
	}
	return usage{d.InUse, scaled(load.Keys, limit.Keys), scaled(load.Revisions, limit.Revisions)}
}

// growthSince returns the largest increase since an earlier measure.
func (r usage) growthSince(before usage) int64 {
	return max(0, r.bytes-before.bytes, r.keys-before.keys, r.revisions-before.revisions)
}

// usageByCounts returns the room of the keys or of the revisions, whichever is more. One without history takes none,
// because no compaction would make room there.
func usageByCounts(s State) (taken int64) {
	d, load := s.Space.Database, s.Etcd.Load
	if load == load.Live() {
		return 0
	}
	limit := LoadLimit(CapacityOf(s).Memory)
	all, live := usageOf(d, load, limit), usageOf(d, load.Live(), limit)
	if all.keys-live.keys >= d.Quota/usageSteps {
		taken = all.keys
	}
	if all.revisions-live.revisions >= d.Quota/usageSteps {
		taken = max(taken, all.revisions)
	}
	return taken
}
