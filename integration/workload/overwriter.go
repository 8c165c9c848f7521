package workload

import (
	"context"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Overwriter rewrites one key with large values. It counts an acknowledged write as lost if a later request finds an
// older revision of the key. One goroutine may use it at a time.
type Overwriter struct {
	Client *clientv3.Client
	Key    string
	Size   int
	Limit  time.Duration // of one request

	Acked, Lost int
	revision    int64 // of the last acknowledged write that no later request has checked
}

// Put writes the key once.
func (o *Overwriter) Put(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	value := fmt.Sprintf("%020d", time.Now().UnixNano())
	r, err := o.Client.Txn(ctx).Then(clientv3.OpGet(o.Key, clientv3.WithKeysOnly()),
		clientv3.OpPut(o.Key, strings.Repeat(value, o.Size/len(value)))).Commit()
	if err != nil {
		return err
	}
	o.check((*clientv3.GetResponse)(r.Responses[0].GetResponseRange()))
	o.Acked, o.revision = o.Acked+1, r.Header.Revision
	return nil
}

// Check looks for the last acknowledged write.
func (o *Overwriter) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	r, err := o.Client.Get(ctx, o.Key, clientv3.WithKeysOnly())
	if err == nil {
		o.check(r)
	}
	return err
}

func (o *Overwriter) check(found *clientv3.GetResponse) {
	if o.revision > 0 && (len(found.Kvs) == 0 || found.Kvs[0].ModRevision < o.revision) {
		o.Lost++
	}
	o.revision = 0
}
