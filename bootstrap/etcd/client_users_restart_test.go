package etcd

import (
	"context"
	"crypto/x509"
	"reflect"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// stoppingConn carries out every call, but answers the first of each kind as a member does that stops.
type stoppingConn struct {
	grpc.ClientConnInterface
	broken map[string]bool
}

func (c stoppingConn) Invoke(ctx context.Context, method string, in, out any, options ...grpc.CallOption) error {
	err := c.ClientConnInterface.Invoke(ctx, method, in, out, options...)
	if !c.broken[method] {
		c.broken[method], err = true, rpctypes.ErrGRPCStopped
	}
	return err
}

func TestChangesOfAccessOutlastARestart(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	board, _ := a.board(t)
	root, _ := a.issue(t, RootUser, &x509.Certificate{})
	cs := members(t, 1, board)
	spawnAll(t, cs)
	cs[0].Cert, cs[0].Key = root.Cert, root.Key
	sound, patient, ctx := dial(t, cs[0]), dial(t, cs[0]), t.Context()
	patient.patience = time.Minute
	broken := func() *Client {
		conn := stoppingConn{patient.c.ActiveConnection(), map[string]bool{}}
		patient.c.Auth = clientv3.NewAuthFromAuthClient(pb.NewAuthClient(conn), patient.c)
		return patient
	}
	mustHave := func(step string, failed error, want ...User) {
		t.Helper()
		if got, err := sound.Users(ctx); failed != nil || err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v; the users are %+v, %v", step, failed, got, err)
		}
	}

	web := User{Name: "web", Grants: []Grant{{Prefix: "web/", Read: true}}}
	mustHave("a new user", broken().SetUser(ctx, "web", "", web.Grants), web)
	mustHave("a user that is replaced keeps its role", broken().SetUser(ctx, "web", "secret", nil), web)
	mustHave("a removal", broken().RemoveUser(ctx, "web"))
	_, err := broken().EnableAccess(ctx, nil)
	mustHave("access on", err, User{Name: RootUser, Admin: true})
	if _, err := broken().DisableAccess(ctx, nil); err != nil {
		t.Error(err)
	}
	if state, err := broken().Access(ctx); state != AccessOff || err != nil {
		t.Errorf("access control: %v, %v", state, err)
	}
}
