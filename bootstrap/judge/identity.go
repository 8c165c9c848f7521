package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// claim checks a request to claim the data: whatever another living board uses belongs to that board.
func (j *Judge) claim() {
	s := j.s
	j.rule(s.Request == bootstrap.RequestClaim, "nothing is claimed without its owner's word")
	j.rule(s.Want.Cluster != "" && s.Disk.State != bootstrap.DiskUnknown &&
		(s.Disk.Signature != bootstrap.MatchOther || s.Disk.OtherLife),
		"nothing is claimed that could not be read, or that says that it is another board's")
	j.rule(s.Disk.Intent.Do != bootstrap.IntentArchive, "nothing is claimed that is being archived")
	j.rule(s.Self.PeerURL != "" && !s.Here.IsZero() && s.Now.Sub(s.Here) >= 5*time.Second,
		"nothing is claimed before there was time to see another board that uses it")
	j.rule(s.Shadow == "" && !slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
		return p.Alive && (p.ID == s.Self.ID || p.Member != "" && p.Member == s.Disk.Member)
	}), "nothing is claimed whose ID or member lives elsewhere")
	s.Disk.Hardware, s.Disk.Signature, s.Request = bootstrap.MatchSame, bootstrap.MatchSame, ""
	j.rule(bootstrap.Decide(s).Row != bootstrap.Clone, "what was claimed is this board's own")
}
