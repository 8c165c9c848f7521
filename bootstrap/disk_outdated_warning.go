package bootstrap

import (
	"fmt"
	"time"

	"muster/internal/problem"
)

// outdatedWarningFor is how long a board warns after a boot with outdated data.
const outdatedWarningFor = 24 * time.Hour

// Reversion compares the data with which the agent started with what the witnesses remember. A worn SD card can accept
// writes, and show the same old content after every boot. The board then repairs itself each time, so only this tells
// its owner. No decision rests on it.
type Reversion struct {
	Boot  MemberHost `json:"Boot,omitzero"`   // the member on the disk, until this agent starts any
	Found string     `json:"Found,omitempty"` // the evidence
	At    time.Time  `json:"At,omitzero"`
}

// watchReversion also counts later members of this board. After the first boot with old content, the cluster has
// replaced the member on the disk, and the witnesses have forgotten it.
func (s State) watchReversion() State {
	r := &s.Reversion
	if lasts(r.At, s.Now, outdatedWarningFor) {
		*r = Reversion{}
	}
	switch {
	case s.Etcd.Proc == ProcRunning, s.Copied, s.duplicated(s.Self.ID): // the witnesses may mean a twin
		r.Boot = MemberHost{}
	case ofAnotherCluster(s): // the witnesses remember the log of the fleet's cluster
		r.Boot = MemberHost{}
	case s.mayBeOutdated() && s.Disk.Log.known() && !singleVoter(s):
		r.Boot = MemberHost{Member: s.Disk.Member, Life: s.Self.Life, Log: s.Disk.Log}
	}
	for _, answer := range s.WitnessAnswers {
		for _, o := range answer.MemberHosts {
			ofThisRun := o.Life == s.Self.Life && o.Life != r.Boot.Life
			if r.Boot.Member != "" && r.Found == "" && !ofThisRun && (!o.Removed || o.Member == r.Boot.Member) &&
				Era(o.Log.Term) == Era(r.Boot.Log.Term) && o.Log.Beyond(r.Boot.Log) {
				r.At, r.Found = s.Now, fmt.Sprintf("this board started with outdated data: its raft log ended at "+
					"entry %d, but %s had seen it reach entry %d", r.Boot.Log.Index, s.nameByID(answer.Board),
					o.Log.Index)
			}
		}
	}
	return s
}

func outdatedDiskWarning(s State) []problem.Problem {
	return Warn(problem.DiskReverted.Found(s.Reversion.Found))
}
