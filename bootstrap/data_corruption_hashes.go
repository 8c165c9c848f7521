package bootstrap

import (
	"slices"
	"time"
)

// Hash is one member's checksum of its keys and their history. Two hashes are comparable only if Revision and
// Compacted are equal.
type Hash struct {
	Member    string `json:"Member"`
	Revision  int64  `json:"Revision"`
	Compacted int64  `json:"Compacted"` // the revision of the last compaction before the hash was computed
	Sum       uint32 `json:"Sum"`
}

func (h Hash) comparable(o Hash) bool  { return h.Revision == o.Revision && h.Compacted == o.Compacted }
func (h Hash) equals(o Hash) bool      { return h.comparable(o) && h.Sum == o.Sum }
func (h Hash) contradicts(o Hash) bool { return h.comparable(o) && h.Sum != o.Sum }

// Comparison holds the hashes that this board has read from the members. A member that did not answer has none.
type Comparison struct {
	AsOf    time.Time `json:"AsOf"`    // when the first hash was requested; zero: never
	Members []Member  `json:"Members"` // the members that were asked
	Present []Hash    `json:"Present"` // of the data that they hold now
	// Past holds the hashes of the newest compaction on which members differ. It is read only if Present shows no
	// difference: a compaction also hashes the revisions that it deletes.
	Past []Hash `json:"Past"`
}

// Tally is the result of a vote by hashes. All lists hold member IDs.
type Tally struct {
	Agree  []string // the members with the hash of a majority of all voters; nil: there is no such majority
	Odd    []string // the members whose hash contradicts that majority's
	Differ bool     // some two hashes contradict each other
}

// CountHashes finds the majority among hashes. Voters without a hash count against it, and learners have no vote.
func CountHashes(hashes []Hash, members []Member) Tally {
	var t Tally
	for _, h := range hashes {
		var same, other []string
		votes := 0
		for _, o := range hashes {
			switch m := findMember(members, o.Member); {
			case m == nil:
			case h.contradicts(o):
				other = append(other, o.Member)
			case h.equals(o):
				if same = append(same, o.Member); !m.Learner {
					votes++
				}
			}
		}
		t.Differ = t.Differ || len(same) > 0 && len(other) > 0
		if votes > voterCount(members)/2 {
			t.Agree, t.Odd = same, other
		}
	}
	return t
}

// verdict tallies the present hashes and, if they show no difference, the past hashes of the members that agree now.
// Only one of the two votes names odd members, so those are always a minority.
func (c Comparison) verdict() Tally {
	t := CountHashes(c.Present, c.Members)
	if t.Agree == nil || t.Differ {
		return t
	}
	past := slices.DeleteFunc(slices.Clone(c.Past), func(h Hash) bool { return !slices.Contains(t.Agree, h.Member) })
	t.Odd = CountHashes(past, c.Members).Odd
	t.Agree = slices.DeleteFunc(t.Agree, func(id string) bool { return slices.Contains(t.Odd, id) })
	return t
}

// contradictedOnce reports whether two members computed different hashes in a past compaction.
func (c Comparison) contradictedOnce(a, b string) bool {
	of := func(member string) int {
		return slices.IndexFunc(c.Past, func(h Hash) bool { return h.Member == member })
	}
	i, j := of(a), of(b)
	return i >= 0 && j >= 0 && c.Past[i].contradicts(c.Past[j])
}

// maxComparisonAge is how long hashes count. They are read at least every 30 s, and a large database takes as long.
const maxComparisonAge = 2 * time.Minute

func (c Comparison) recent(now time.Time) bool {
	return !c.AsOf.IsZero() && now.Sub(c.AsOf) <= maxComparisonAge
}

// ToCompare returns the members whose hashes this board must read, or nil. Hashing reads a whole database, so it is
// done only under the CORRUPT alarm.
func ToCompare(s State) []Member {
	if !hasCorruptAlarm(s.Etcd) || inHashMinority(s) || !s.Cluster.known(s.Now) || s.Cluster.ID != s.Disk.Cluster {
		return nil
	}
	return ListeningAt(s.Cluster.Members, s.Disk.Member, s.Etcd.PeerURL)
}

// ListeningAt returns a member list in which the member own, and no other, has the peer URL at which it really listens.
// A hash does not say which member gave it, so an outdated list could give one database two votes.
func ListeningAt(members []Member, own, peerURL string) []Member {
	members = slices.Clone(members)
	for i, m := range members {
		switch {
		case m.ID == own:
			members[i].PeerURL = peerURL
		case m.PeerURL == peerURL:
			members[i].PeerURL = ""
		}
	}
	return members
}
