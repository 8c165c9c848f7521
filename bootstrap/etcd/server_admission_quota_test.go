package etcd

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/admission"
)

func TestHeadroom(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		bits         int
		quota, limit int64
	}{{64, 16, 80}, {64, 512, 768}, {64, 6144, 8192}, {64, 8192, 8192}, {32, 256, 384}, {32, 400, 448}} {
		config := Config{QuotaBytes: c.quota * mib, BoardMemory: 1 << 30, CompactsEarly: true}
		if got := config.space(c.bits); got != (admission.Space{Quota: c.quota * mib, Limit: c.limit * mib}) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
	// Without the gate, or without compactions, etcd must enforce the quota itself.
	for _, config := range []Config{{BoardMemory: 1 << 30}, {CompactsEarly: true}} {
		if got := config.space(64); got != (admission.Space{}) {
			t.Errorf("%+v: %+v", config, got)
		}
	}
}

// compacting starts a single member with a quota of 16 MiB, whose writers wait for compactions. The test makes them.
func compacting(t *testing.T) (*Child, Config, *clientv3.Client) {
	t.Helper()
	cs := members(t, 1, TLSFiles{})
	cs[0].BoardMemory, cs[0].QuotaBytes, cs[0].CompactsEarly = 1<<30, 16<<20, true
	children, _ := spawnAll(t, cs)
	return children[0], cs[0], dial(t, cs...).c
}

func TestLiveDataRaisesNoSpaceAtTheQuota(t *testing.T) {
	_, config, client := compacting(t)
	var err error
	for n := 0; err == nil; n++ {
		compactAll(t, client)
		err = putKeys(t, client, fmt.Sprint(n), 1, 500_000)
		if err == nil && n == 48 {
			t.Fatal("one and a half quotas were taken")
		}
	}
	s := statusOf(t, dial(t, config), config)
	if _, alarmed := s.Database(); !errors.Is(err, rpctypes.ErrNoSpace) || len(alarmed) != 1 || s.Quota != 16<<20 ||
		s.DBInUse < s.Quota {
		t.Errorf("%v, with the status %+v", err, s)
	}
	var metrics strings.Builder
	if err := Metrics(soon(t), config.ClientURL, TLSFiles{}, &metrics); err != nil ||
		!strings.Contains(metrics.String(), "\netcd_server_quota_backend_bytes 1.6777216e+07\n") {
		t.Errorf("the metrics lack the quota: %v", err)
	}
}

// TestHistoryAtABoundIsNoRefusal writes a hundred keys at a time, which without early compactions are refused at once.
func TestHistoryAtABoundIsNoRefusal(t *testing.T) {
	const memory = 1 << 20 // 1,367 keys and 3,906 revisions
	for name, history := range map[string]func(*testing.T, *clientv3.Client) error{
		"revisions": func(t *testing.T, c *clientv3.Client) error { return putKeys(t, c, "k/", 100, 1) },
		"deleted keys": func(t *testing.T, c *clientv3.Client) error {
			gone, err := c.Delete(soon(t), "k/", clientv3.WithPrefix())
			if err != nil {
				return err
			}
			return putKeys(t, c, fmt.Sprint("k/", gone.Header.Revision, strings.Repeat("x", 400)), 100, 1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			child, _, client := compacting(t)
			repeat := func(times int) (err error) {
				for ; times > 0 && err == nil; times-- {
					err = history(t, client)
				}
				return err
			}
			if err := repeat(map[string]int{"revisions": 55, "deleted keys": 5}[name]); err != nil {
				t.Fatal(err)
			}
			limit := bootstrap.LoadLimit(memory)
			load := next(t, child, EventLoad).Load
			for load.Keys < limit.Keys && load.Revisions < limit.Revisions {
				load = next(t, child, EventLoad).Load
			}
			if live := load.Live(); live.Keys > 400 || live.Revisions > 100 {
				t.Errorf("of %+v, %+v is taken for live", load, live)
			}
			child.SetWeakest(bootstrap.WeakestMember{Memory: memory})
			eventually(t, "the member goes by the small board", func() bool {
				_, err := v3electionpb.NewElectionClient(client.ActiveConnection()).
					Leader(soon(t), &v3electionpb.LeaderRequest{Name: []byte("k")})
				return advises(err, "Choose a name")
			})
			if err := repeat(2); err != nil {
				t.Errorf("a writer that has to wait is refused: %v", err)
			}
		})
	}
}
