package etcd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"muster/bootstrap/etcd/internal/admission"
)

// LeastStoredSize is the fewest bytes that a key takes in the database beside its name and value: bbolt's element of
// 16, the revision of 17, and the fields of the record.
const LeastStoredSize = 40

// LeaseMemory returns how much of a member's memory the keys of one lease may take.
func LeaseMemory(memory int64) int64 { return admission.LeaseMemory(memory) }

// LeasedMemory returns what the key takes of its lease's [LeaseMemory].
func (k Key) LeasedMemory() int64 { return admission.LeasedKeyMemory(len(k.Name)) }

// StoredSize returns about the bytes that the key takes in the database among keys of its size. page is the
// page size of the file.
func (k Key) StoredSize(page int64) int64 {
	const (
		overhead   = LeastStoredSize + 15 // with the long revisions after a recovery
		leaseField = 10
		pageHeader = 16
	)
	record := int64(overhead + len(k.Name) + len(k.Value))
	if k.Lease != 0 {
		record += leaseField
	}
	// [datafile.Leaves] explains how records fill pages.
	records := max((page*9/10-pageHeader)/record, 2)
	return (pageHeader + records*record + page - 1) / page * page / records
}

// ErrNoRoom reports a write that was not made, and that the cluster may take after a compaction.
var ErrNoRoom = errors.New("the cluster currently has no room for more data")

// ErrLeaseEnded reports a write with a lease that the cluster does not have.
var ErrLeaseEnded = rpctypes.ErrLeaseNotFound

// heldWrite is longer than a member holds a write back for a compaction. A client that gave up sooner could not know
// whether its write was made.
const heldWrite = 25 * time.Second

// roomError marks the refusals for lack of room. It drops a member's own words, which are meant for applications and
// may advise to compact the history.
func roomError(err error) error {
	switch {
	case errors.Is(err, ErrNoSpace), errors.Is(err, rpctypes.ErrTooManyRequests):
		return fmt.Errorf("%w: %w", ErrNoRoom, err)
	case status.Code(err) == codes.ResourceExhausted:
		return fmt.Errorf("%w: a member has reached its limit of keys, revisions, leases or keys per lease", ErrNoRoom)
	}
	return err
}

// Leases returns the IDs of the cluster's leases.
func (c *Client) Leases(ctx context.Context) ([]int64, error) {
	r, err := retried(ctx, c, c.timeout+heldWrite, c.c.Leases) // the list may wait for memory
	if err != nil {
		return nil, fmt.Errorf("cannot list the leases: %w", err)
	}
	ids := make([]int64, len(r.Leases))
	for i, lease := range r.Leases {
		ids[i] = int64(lease.ID)
	}
	return ids, nil
}
