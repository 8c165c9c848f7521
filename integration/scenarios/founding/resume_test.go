package founding

import (
	"crypto/sha1"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/firststart"
)

// TestResume_OneFounderLosesPower cuts the power of board 2 in the middle of its first start, at each of the moments.
func TestResume_OneFounderLosesPower(t *testing.T) {
	f := fleet.New(t, 3)
	yaml := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML()
	for _, moment := range firststart.Moments {
		t.Run(moment.Name, func(t *testing.T) {
			f := f.In(t)
			before := cutInFirstStart(f, yaml, moment.Seen)
			b := f.Board(2)
			id, unborn, born := plannedCluster(f, b), fleet.Exists(b, fleet.Database), fleet.Exists(b, fleet.WAL)
			t.Logf("power was cut with a database: %v, with a log: %v; cluster %s is planned", unborn, born, id)
			f.Start(b)
			seen := f.Await("the same founding is finished", f.Boards(), outside.Settled(3, 0), outside.OneCluster(id))
			state := seen[1].Board.State
			if state != "resume" && (!born || state != "restart") {
				t.Errorf("board 2 is in state %s", state)
			}
			// What is unfinished is archived, never deleted.
			if names := fleet.Archived(b); unborn && !born && !strings.Contains(strings.Join(names, " "), "unborn-") {
				t.Errorf("the unfinished data directory is not in the archive: %q", names)
			}
			f.Etcdctl(b, "put", "k", moment.Name)
			f.MustHold(f.Board(1), "k", moment.Name)
			if file := f.FirstStart(b); !file.Born || file.Intent.Do != "" {
				t.Errorf("board.json %+v after the start: want born and no intent", file)
			}
			f.MustNotHaveHeldSince(before)
		})
	}
}

// cutInFirstStart founds on empty disks and cuts power as soon as the moment is seen on board 2, again and again until
// that was in the middle of its first start. It returns where the logs were before.
func cutInFirstStart(f *fleet.Fleet, yaml []byte, moment func(*boards.Board) bool) (logged []int) {
	f.T.Helper()
	for n := 1; n <= firststart.Attempts; n++ {
		f.StartOver()
		before := f.Logged()
		f.Join(yaml, f.Boards()...)
		f.Poll(time.Millisecond, func() bool { return moment(f.Board(2)) })
		f.Board(2).PowerCut()
		if file := f.FirstStart(f.Board(2)); file.UnderWay() {
			f.T.Logf("attempt %d", n)
			return before
		}
	}
	f.T.Fatalf("the power cut never fell into the first start, in %d attempts", firststart.Attempts)
	return nil
}

// plannedCluster computes the cluster ID that follows from the plan in a board's founding.json, as etcd does.
func plannedCluster(f *fleet.Fleet, b *boards.Board) string {
	f.T.Helper()
	var file struct {
		Record struct {
			Chosen *struct {
				Token    string
				Founders []struct {
					PeerURL string `json:"peer_url"`
				}
			}
		}
	}
	data, err := b.ReadFile(fleet.StateDir + "founding.json")
	if err == nil {
		err = json.Unmarshal(data, &file)
	}
	if err != nil || file.Record.Chosen == nil {
		f.T.Fatalf("board %d knows no plan: %v: %s", b.Index, err, data)
	}
	var urls []string
	for _, founder := range file.Record.Chosen.Founders {
		urls = append(urls, founder.PeerURL)
	}
	return clusterIDOf(urls, file.Record.Chosen.Token)
}

// clusterIDOf is the ID of a cluster that is founded with members of one peer URL each: etcd v3.7.5
// server/etcdserver/api/membership, computeMemberID in member.go and genID in cluster.go.
func clusterIDOf(peerURLs []string, token string) string {
	var members []uint64
	for _, u := range peerURLs {
		hash := sha1.Sum([]byte(u + token))
		members = append(members, binary.BigEndian.Uint64(hash[:8]))
	}
	slices.Sort(members)
	var all []byte
	for _, id := range members {
		all = binary.BigEndian.AppendUint64(all, id)
	}
	hash := sha1.Sum(all)
	return fmt.Sprintf("%x", binary.BigEndian.Uint64(hash[:8]))
}
