package etcd

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/bootstrap/etcd/internal/datafile"
)

// otherPageSize is to this system's what a Raspberry Pi 5's is to other boards'.
var otherPageSize = 4 * os.Getpagesize()

// awkwardValue takes a whole page on this system, but little more than its own size on the larger pages.
var awkwardValue = os.Getpagesize()/2 + 2

const keptBytes = 4 << 20

// fromAnotherBoard returns a stopped member whose file has otherPageSize. It has keptBytes in values of one size, and
// if it is loose, free pages for about a third more.
func fromAnotherBoard(t *testing.T, value int, loose bool) Config {
	t.Helper()
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	c := dial(t, cs...)
	for n := 0; n < keptBytes/value; {
		var puts []clientv3.Op
		for range 128 {
			puts, n = append(puts, clientv3.OpPut(fmt.Sprint("key/", n), strings.Repeat("x", value))), n+1
		}
		if _, err := c.c.Txn(soon(t)).Then(puts...).Commit(); err != nil {
			t.Fatal(err)
		}
	}
	if err := children[0].Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	path, options := DatabasePath(cs[0].Dir), datafile.Writable()
	options.PageSize = otherPageSize
	to, err := bolt.Open(path+".other", 0o600, options)
	if err != nil {
		t.Fatal(err)
	}
	err = datafile.WithDatabase(path, datafile.Writable(), func(from *bolt.DB) error { return bolt.Compact(to, from, 0) })
	if name := []byte("filler"); loose {
		err = errors.Join(err, to.Update(func(tx *bolt.Tx) error {
			filler, err := tx.CreateBucket(name)
			if err != nil {
				return err
			}
			return filler.Put(name, make([]byte, keptBytes/2))
		}), to.Update(func(tx *bolt.Tx) error { return tx.DeleteBucket(name) }))
	}
	if err := errors.Join(err, to.Close(), os.Rename(path+".other", path)); err != nil {
		t.Fatal(err)
	}
	return restarted(cs[0])
}

func usedSize(t *testing.T, of Config) int64 {
	t.Helper()
	size, err := UsedSize(of.Dir)
	if err != nil {
		t.Fatal(err)
	}
	return size
}

func TestStoppedMemberKeepsItsPageSize(t *testing.T) {
	for name, defragment := range map[string]func(*testing.T, *Config) error{
		"offline": func(t *testing.T, c *Config) error { return subprocess().Defragment(soon(t), c.Dir) },
		"etcdutl": func(_ *testing.T, c *Config) error { return Utl([]string{"defrag", "--data-dir", c.Dir}) },
		"at the start": func(t *testing.T, c *Config) error {
			c.Defragment = true
			spawnAll(t, []Config{*c})
			return nil
		},
		"in a recovery": func(t *testing.T, c *Config) error {
			r := Remaking{From: c.Dir, Generation: 2, Server: members(t, 1, TLSFiles{})[0]}
			*c = r.Server
			_, err := subprocess().Remake(soon(t), r)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := fromAnotherBoard(t, awkwardValue, true)
			before := usedSize(t, c)
			if err := defragment(t, &c); err != nil {
				t.Fatal(err)
			}
			if after := usedSize(t, c); after > before-keptBytes/4 {
				t.Errorf("the file has gone from %d to %d bytes", before, after)
			}
		})
	}
}

func TestStoredSizeFollowsThePageSize(t *testing.T) {
	guess := int64(keptBytes/awkwardValue) * Key{Value: make([]byte, awkwardValue)}.StoredSize(int64(otherPageSize))
	if size := usedSize(t, fromAnotherBoard(t, awkwardValue, false)); guess < size*9/10 || guess > size*12/10 {
		t.Errorf("%d bytes are expected, and the file has %d", guess, size)
	}
}

// etcd's own copy has this system's page size.
func TestRunningMemberUsesNoLargerCopy(t *testing.T) {
	for name, c := range map[string]struct {
		value                  int
		loose, signal          bool
		shrinks, needsItsStart bool
	}{
		"the copy would be larger":    {value: awkwardValue, loose: true, needsItsStart: true},
		"the same for a learner":      {value: awkwardValue, loose: true, signal: true, needsItsStart: true},
		"there is nothing to reclaim": {value: awkwardValue},
		"the page size does no harm":  {value: 300, loose: true, shrinks: true},
	} {
		t.Run(name, func(t *testing.T) {
			member := fromAnotherBoard(t, c.value, c.loose)
			children, _ := spawnAll(t, []Config{member})
			client, before := dial(t, member), usedSize(t, member)
			if got := client.PageSize(soon(t), member.ClientURL); got != int64(otherPageSize) {
				t.Errorf("the member reports the page size %d", got)
			}
			if c.signal {
				// The signal ends a child that does not handle it yet, and polls begin after that.
				next(t, children[0], EventSpace)
				if err := children[0].Defragment(); err != nil {
					t.Fatal(err)
				}
			} else if err := client.Defragment(soon(t), member.ClientURL); (err != nil) != c.needsItsStart {
				t.Fatalf("from %d to %d bytes: %v", before, usedSize(t, member), err)
			}
			for c.needsItsStart && !next(t, children[0], EventSpace).Space.DefragmentAtStart {
			}
			const bookkeeping = keptBytes / 16
			if after := usedSize(t, member); after > before+bookkeeping || (after < before-bookkeeping) != c.shrinks {
				t.Errorf("the file has gone from %d to %d bytes", before, after)
			}
		})
	}
}

// A restart needs a voter to spare, so without one, writes would stay blocked even after the owner has deleted keys.
func TestBlockedWritesOutweighThePageSize(t *testing.T) {
	member := fromAnotherBoard(t, awkwardValue, true)
	spawnAll(t, []Config{member})
	client, before := dial(t, member), usedSize(t, member)
	if err := client.Fence(soon(t)); err != nil { // it raises NOSPACE
		t.Fatal(err)
	}
	if err := client.Defragment(soon(t), member.ClientURL); err == nil {
		t.Fatal("the data was enlarged, although it fills most of the file")
	}
	deleted, err := client.c.Delete(soon(t), "key/1", clientv3.WithRange("key/7"))
	if err == nil {
		_, err = client.c.Compact(soon(t), deleted.Header.Revision, clientv3.WithCompactPhysical())
	}
	if err = errors.Join(err, client.Defragment(soon(t), member.ClientURL)); err != nil {
		t.Fatal(err)
	}
	if after := usedSize(t, member); after > before/2 {
		t.Errorf("the file has gone from %d to %d bytes", before, after)
	}
}
