package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// pagedKeys answers ranges from sorted keys. Every other request fails, and a late put arrives before each one.
type pagedKeys struct {
	clientv3.KV
	keys     []string
	requests int
}

func (p *pagedKeys) Get(_ context.Context, from string, _ ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	p.requests++
	p.keys = slices.Insert(p.keys, 0, fmt.Sprintf("w/%03d-late", 999-p.requests))
	if p.requests%2 == 0 {
		return nil, errors.New("no leader")
	}
	first, _ := slices.BinarySearch(p.keys, from)
	r := &clientv3.GetResponse{More: first+page < len(p.keys)}
	for _, key := range p.keys[first:min(first+page, len(p.keys))] {
		r.Kvs = append(r.Kvs, &mvccpb.KeyValue{Key: []byte(key), Value: []byte("value")})
	}
	return r, nil
}

// TestReadBack_SeveralPages: each key is written once, so the pages need not be of one revision.
func TestReadBack_SeveralPages(t *testing.T) {
	w, stored := noted(Terms{Limit: time.Minute}), &pagedKeys{}
	w.Prefix, w.client = "w/", &clientv3.Client{KV: stored}
	for i := range 2*page + 1 {
		key := fmt.Sprintf("w/key%05d", i)
		stored.keys, w.acked[key] = append(stored.keys, key), "value"
	}
	found, err := w.readBack(t.Context())
	if err = errors.Join(err, lost(w.acked, found)); err != nil || stored.requests != 5 {
		t.Errorf("after %d requests: %v", stored.requests, err)
	}
}
