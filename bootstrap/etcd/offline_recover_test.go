package etcd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/membershippb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/offline"
)

// writeUntilKilled writes one key after the other, kills the server after a while, and returns how many were
// acknowledged.
func writeUntilKilled(t *testing.T, c *clientv3.Client, ch *Child, after time.Duration) int {
	t.Helper()
	ctx, cancel := context.WithCancel(soon(t))
	defer cancel()
	time.AfterFunc(after, func() {
		ch.Kill()
		cancel()
	})
	for n := 0; ; n++ {
		if _, err := c.Put(ctx, fmt.Sprintf("written/%06d", n), "value"); err != nil {
			<-ch.Done()
			return n
		}
	}
}

// TestRemakeLosesNothing kills a server under load, when its database is behind its log, and makes another cluster from
// what is left. The planted fault is to take the database alone. MUSTER_ROUNDS asks for more than 4 rounds.
func TestRemakeLosesNothing(t *testing.T) {
	files := certificates(t)
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("MUSTER_ROUNDS"), "4"))
	if err != nil {
		t.Fatalf("MUSTER_ROUNDS: %v", err)
	}
	behind, fewer := 0, 0
	for round := range rounds {
		cs := members(t, 1, files)
		children, _ := spawnAll(t, cs)
		c := dial(t, cs[0])
		lease, err := c.c.Grant(soon(t), 600)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.c.Put(soon(t), "leased", "value", clientv3.WithLease(lease.ID)); err != nil {
			t.Fatal(err)
		}
		acked := writeUntilKilled(t, c.c, children[0], time.Duration(200+round%10*70)*time.Millisecond)
		taken, err := datafile.ReadApplied(DatabasePath(cs[0].Dir))
		if err != nil {
			t.Fatal(err)
		}
		if d, err := subprocess().Inspect(t.Context(), cs[0].Dir); err != nil || d.Log.Index > taken.Index {
			behind, fewer = behind+1, fewer+int(d.Log.Index-taken.Index)
		}

		next := members(t, 1, files)[0]
		next.Name, next.Token = "next", fmt.Sprint("next", round)
		revision, err := subprocess().Remake(soon(t),
			Remaking{From: cs[0].Dir, Generation: 2, Server: next, AccessOff: true})
		if err != nil || revision <= Leap {
			t.Fatalf("round %d: revision %d, %v", round, revision, err)
		}
		spawnAll(t, []Config{restarted(next)})
		n := dial(t, next)
		got, err := n.c.Get(soon(t), "written/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil || int(got.Count) != acked && int(got.Count) != acked+1 {
			t.Errorf("round %d: %d keys, %v; %d were acknowledged", round, got.Count, err, acked)
		}
		if got.Header.GetRevision() != revision {
			t.Errorf("round %d: revision %d, want %d", round, got.Header.GetRevision(), revision)
		}
		left, err := n.c.TimeToLive(soon(t), lease.ID, clientv3.WithAttachedKeys())
		if err != nil || left.TTL < 500 || len(left.Keys) != 1 {
			t.Errorf("round %d: the lease: %+v, %v", round, left, err)
		}
		if list, err := n.Members(soon(t)); err != nil || len(list.Members) != 1 || list.Members[0].Name != "next" ||
			list.Members[0].PeerURLs[0] != next.PeerURL || list.Members[0].ClientURLs[0] != next.ClientURL {
			t.Errorf("round %d: %+v, %v", round, list, err)
		}
	}
	t.Logf("%d rounds: the database alone was behind its log in %d, by %d entries", rounds, behind, fewer)
	if behind == 0 {
		t.Error("no database was behind its log: the test shows nothing")
	}
}

// The log has acknowledged writes that the database lacks, so only a salvage may do without it.
func TestOnlyASalvageGoesOnWithoutTheLog(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	if _, err := dial(t, cs[0]).c.Put(soon(t), "key", "value"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(children[0].Stop(soon(t)), os.RemoveAll(datadir.ToWALDir(cs[0].Dir))); err != nil {
		t.Fatal(err)
	}
	next := members(t, 1, TLSFiles{})[0]
	if _, err := subprocess().Remake(soon(t), Remaking{From: cs[0].Dir, Generation: 2, Server: next}); err == nil {
		t.Error("a recovery went on without the log")
	}
	r := Rehearsal{Data: cs[0].Dir, Scratch: filepath.Join(t.TempDir(), "scratch")}
	err := subprocess().Reopen(soon(t), r, TLSFiles{}, func(old *Client) error {
		got, err := old.c.Get(soon(t), "key")
		if err == nil && got.Count != 1 {
			t.Error("the salvage lacks the key")
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestRemakeKeepsItsSource: an attempt that fails, and one that works, leave the old data as it was.
func TestRemakeKeepsItsSource(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	writeUntilKilled(t, dial(t, cs[0]).c, children[0], 100*time.Millisecond)
	before := contents(t, cs[0].Dir)
	next := members(t, 1, TLSFiles{})[0]
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := subprocess().Remake(ctx, Remaking{From: cs[0].Dir, Generation: 2, Server: next}); err == nil {
		t.Error("it worked though it was called off")
	}
	next.Dir = filepath.Join(t.TempDir(), "etcd")
	if _, err := subprocess().Remake(soon(t), Remaking{From: cs[0].Dir, Generation: 2, Server: next}); err != nil {
		t.Error(err)
	}
	if after := contents(t, cs[0].Dir); after != before {
		t.Errorf("the old data was changed: %s, before %s", after, before)
	}
}

// contents is a checksum of all files below a directory.
func contents(t *testing.T, dir string) string {
	t.Helper()
	h := sha256.New()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		fmt.Fprintf(h, "%s %d\n", path, len(b))
		h.Write(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return hex.EncodeToString(h.Sum(nil))
}

// TestRemakeFromASnapshot: the third generation of a cluster, from a snapshot of the first one, is above all revisions
// of the second.
func TestRemakeFromASnapshot(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs[0])
	if _, err := c.c.Put(soon(t), "key", "value"); err != nil {
		t.Fatal(err)
	}
	path, s := saved(t, c)
	next := unhurried(members(t, 1, TLSFiles{}))[0]
	// The temporary server has no entry to replay, and must not wait for an election timeout either.
	prompt, cancel := context.WithTimeout(t.Context(), next.Election/2)
	defer cancel()
	revision, err := subprocess().Remake(prompt, Remaking{Snapshot: path, Generation: 3, Server: next})
	if err != nil || revision != 2*Leap+s.Revision {
		t.Fatalf("revision %d, %v", revision, err)
	}
	spawnAll(t, []Config{restarted(next)})
	if got, err := dial(t, next).c.Get(soon(t), "key"); err != nil || len(got.Kvs) != 1 {
		t.Errorf("%v, %v", got, err)
	}
}

func TestRemakeRemovesRevokedApplications(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs[0])
	if err := errors.Join(c.SetUser(soon(t), "revoked", "", webGrants), c.SetUser(soon(t), "web", "", webGrants)); err != nil {
		t.Fatal(err)
	}
	path, _ := saved(t, c)
	next := members(t, 1, TLSFiles{})[0]
	r := Remaking{Snapshot: path, Generation: 2, Server: next, Revoked: []string{"revoked", "without-user"}}
	if _, err := subprocess().Remake(soon(t), r); err != nil {
		t.Fatal(err)
	}
	spawnAll(t, []Config{restarted(next)})
	c = dial(t, next)
	users, err := c.Users(soon(t))
	if err != nil || len(users) != 1 || users[0].Name != "web" {
		t.Errorf("%+v, %v", users, err)
	}
	if left, err := c.access().hasRole(soon(t), "revoked"); left || err != nil {
		t.Errorf("the role is left: %t, %v", left, err)
	}
}

// A server proposes entries by itself, such as its cluster's version, and a slow one can be stopped before it has
// applied them. Only the entries that it was started with must be in its database.
func TestRemadeDataMayEndWithTheServersOwnEntry(t *testing.T) {
	old, next := members(t, 1, TLSFiles{}), members(t, 1, TLSFiles{})[0]
	children, _ := spawnAll(t, old)
	if _, err := dial(t, old[0]).c.Put(soon(t), "key", "value"); err != nil {
		t.Fatal(err)
	}
	if err := children[0].Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	copied, err := subprocess().runJob(soon(t), next, job{Remake: old[0].Dir})
	if err != nil {
		t.Fatal(err)
	}
	appendToLog := func(r *pb.InternalRaftRequest) {
		t.Helper()
		r.Header = &pb.RequestHeader{ID: 1}
		data, err := proto.Marshal(r)
		if err = errors.Join(err, offline.AppendTail(datadir.ToWALDir(next.Dir), [][]byte{data})); err != nil {
			t.Fatal(err)
		}
	}

	appendToLog(&pb.InternalRaftRequest{Put: &pb.PutRequest{Key: []byte("late"), Value: []byte("value")}})
	if err := subprocess().sameKeys(soon(t), next, copied.Snapshot); err == nil {
		t.Error("the database lacks a write of the old log, and is accepted")
	}
	if err := subprocess().serveOnce(soon(t), restarted(next), func(string) error { return nil }); err != nil {
		t.Fatal(err)
	}
	appendToLog(&pb.InternalRaftRequest{ClusterVersionSet: &membershippb.ClusterVersionSetRequest{Ver: "3.7.0"}})
	if err := subprocess().sameKeys(soon(t), next, copied.Snapshot); err != nil {
		t.Errorf("the database lacks only the server's own entry: %v", err)
	}
}

func TestRemakeDropsLocksAndReports(t *testing.T) {
	old := members(t, 1, TLSFiles{})[0]
	children, _ := spawnAll(t, []Config{old})
	c := dial(t, old)
	_, errRollout := c.TakeRolloutLock(soon(t), 7)
	_, errRestart := c.TakeRestartLock(soon(t), "a1", RestartLockTTL)
	if err := errors.Join(errRollout, errRestart); err != nil {
		t.Fatal(err)
	}
	put := func(key string) clientv3.Op { return clientv3.OpPut(key, "value") }
	writes := []clientv3.Op{put("app"), put("reports/gone"), clientv3.OpDelete("reports/gone"), put("reports/here"),
		put("reports/gone"), put("reports/gone")}
	mustDo(t, c.c, writes...)
	path, _ := saved(t, c)
	kill(t, children[0])

	for name, tt := range map[string]struct {
		Remaking
		holder uint32
	}{
		"a snapshot":       {Remaking{Snapshot: path}, 0},
		"a member's data":  {Remaking{From: old.Dir}, 0},
		"a halted rollout": {Remaking{From: old.Dir, KeepRolloutLock: true}, 7},
	} {
		t.Run(name, func(t *testing.T) {
			r := tt.Remaking
			r.Generation, r.Server = 2, members(t, 1, TLSFiles{})[0]
			r.DropPrefixes, r.KeepKeys = []string{"reports/"}, []string{"reports/here"}
			// Lost writes are those after Last, so dropping must not move it.
			if made, err := subprocess().RemakeRevisions(soon(t), r); err != nil || made.Last != int64(1+len(writes)) {
				t.Fatalf("%+v, %v", made, err)
			}
			spawnAll(t, []Config{restarted(r.Server)})
			c := dial(t, r.Server)
			if holder, err := c.RolloutHolder(soon(t)); holder != tt.holder || err != nil {
				t.Errorf("the rollout lock is held by %d, want %d: %v", holder, tt.holder, err)
			}
			if _, err := c.TakeRestartLock(soon(t), "b2", RestartLockTTL); err != nil {
				t.Errorf("the restart lock: %v", err)
			}
			_, entries, err := c.ReadPrefixes(soon(t), "app", "reports/")
			if keys := slices.Sorted(maps.Keys(entries)); err != nil || !slices.Equal(keys, []string{"app", "reports/here"}) {
				t.Errorf("the keys are %q: %v", keys, err)
			}
		})
	}
}
