package etcd

import (
	"context"
	"errors"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestRoomError(t *testing.T) {
	for answer, passes := range map[error]bool{
		rpctypes.ErrGRPCNoSpace:                true,
		rpctypes.ErrGRPCRequestTooManyRequests: true,
		rpctypes.ErrGRPCRequestTooLarge:        false,
		context.DeadlineExceeded:               false,

		status.Error(codes.ResourceExhausted, "muster: use --compact"): true,
	} {
		err := roomError(rpctypes.Error(answer))
		if errors.Is(err, ErrNoRoom) != passes || strings.Contains(err.Error(), "--compact") {
			t.Errorf("%v: %v", answer, err)
		}
	}
}
