package api

import (
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
)

// The explanation gives the local log position and, while they matter, the positions that other boards remember.
func TestLogIsExplained(t *testing.T) {
	s := bootstrap.State{
		Disk: bootstrap.Disk{State: bootstrap.DiskMember, Member: "m1", Cluster: "c",
			Log: bootstrap.LogPosition{Term: 5, Index: 200}},
		Peers: []bootstrap.Peer{{ID: "b", Name: "pi-02"}},
		WitnessAnswers: []bootstrap.WitnessAnswer{{Board: "b", MemberHosts: []bootstrap.MemberHost{
			{Member: "m1", Log: bootstrap.LogPosition{Term: 5, Index: 500}}, {Member: "m0",
				Log: bootstrap.LogPosition{Term: 1, Index: 9}}}}}}
	want := " Its raft log is at entry 200 of term 5. pi-02 last saw this member at entry 500 of term 5."
	if got := describeDisk(s); !strings.HasSuffix(got, want) || strings.Contains(got, "entry 9") {
		t.Errorf("says %q, want …%q", got, want)
	}
	s.Disk.Watched = true
	if got := describeDisk(s); strings.Contains(got, "last saw") {
		t.Errorf("says %q of a disk that this agent has run", got)
	}
	s.Disk.Log = bootstrap.LogPosition{}
	if got := describeDisk(s); strings.Contains(got, "entry") {
		t.Errorf("says %q of a log that is not known", got)
	}
}

func TestOneOfAKindIsSingular(t *testing.T) {
	var s bootstrap.State
	s.Want = bootstrap.Want{Cluster: "lab", Boards: 1, Voters: 1}
	s.Cluster = bootstrap.Cluster{AsOf: time.Now(), Members: make([]bootstrap.Member, 1)}
	if got := describeProfile(s) + describeQuorum(s); !strings.Contains(got, "1 board and 1 voter.") ||
		!strings.Contains(got, "1 member ") {
		t.Error(got)
	}
}
