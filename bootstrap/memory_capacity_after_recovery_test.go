package bootstrap

import "testing"

func TestNextCapacity(t *testing.T) {
	board := func(id string, mib int64) Peer { return Peer{ID: id, Name: id, Alive: true, MemoryMiB: mib} }
	for want, peers := range map[string][]Peer{
		"own":   {board("tiny", 256), board("b", 2048), board("c", 4096)},
		"small": {board("small", 512), board("tiny", 256), board("c", 4096)},
		"on": {{ID: "off", MemoryMiB: 4096}, {ID: "never", Alive: true, MemoryMiB: 4096, Vote: VoteNever},
			board("unknown", 0), board("on", 512)},
	} {
		s := State{}
		s.Self, s.Want.Voters, s.Peers = Self{ID: "own", Name: "own", Memory: 1 << 30}, 3, peers
		if got := NextCapacity(s); got.Board != want {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}
