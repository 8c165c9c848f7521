package admission

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/auth"
)

// Keys are sized only for a caller who has access to them, because a refusal would reveal their size. Any other call
// ends here, with the error that etcd would give (etcd v3.7.5 server/etcdserver/apply/auth.go). Passed on unsized, it
// could meet a permission that was granted meanwhile.

// authorizeReads returns an error if the caller may not load all the keys that a call reads.
func (s *store) authorizeReads(ctx context.Context, d *requestCost) error {
	check := func(user *auth.AuthInfo) error {
		users := s.server.AuthStore()
		for _, r := range d.reads {
			err := users.IsRangePermitted(user, r.Key, r.RangeEnd)
			if err != nil && len(r.RangeEnd) == 0 {
				// A put with IgnoreValue loads the value of a key that the caller may only write.
				err = users.IsPutPermitted(user, r.Key)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	if err := s.authorize(ctx, check); err == nil || !d.latest {
		return err
	}
	// The member may not have applied the permission yet.
	if err := s.catchUp(ctx); err != nil {
		return err
	}
	return s.authorize(ctx, check)
}

// authorizeDeletion returns an error if the caller may not delete a range. The member must have caught up.
func (s *store) authorizeDeletion(ctx context.Context, r *pb.RangeRequest) error {
	return s.authorize(ctx, func(user *auth.AuthInfo) error {
		return s.server.AuthStore().IsDeleteRangePermitted(user, r.Key, r.RangeEnd)
	})
}

func (s *store) authorize(ctx context.Context, check func(*auth.AuthInfo) error) error {
	user, err := s.server.AuthInfoFromCtx(ctx)
	if err != nil {
		return rpctypes.ErrGRPCInvalidAuthToken
	}
	if user == nil {
		user = &auth.AuthInfo{}
	}
	switch err := check(user); {
	case err == nil:
		return nil
	case errors.Is(err, auth.ErrAuthOldRevision):
		return nil // users have changed just now, and etcd checks again
	case errors.Is(err, auth.ErrUserEmpty):
		return rpctypes.ErrGRPCUserEmpty
	}
	return rpctypes.ErrGRPCPermissionDenied
}
