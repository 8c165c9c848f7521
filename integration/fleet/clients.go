package fleet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/integration/boards"
	"muster/integration/workload"
)

// LocalClient is a client on a board which knows nothing but the board's local endpoint.
func (f *Fleet) LocalClient(b *boards.Board) *clientv3.Client {
	f.T.Helper()
	endpoint := f.EnvOf(b, "ENDPOINTS")
	if !strings.HasPrefix(endpoint, "https://127.0.0.1:") || strings.Contains(endpoint, ",") {
		f.T.Fatalf("endpoints %q: want the local one", endpoint)
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{endpoint}, TLS: f.TLSOf(b), Context: f.T.Context(), Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{workload.Dial(b.Dial).Option()},
	})
	if err != nil {
		f.T.Fatal(err)
	}
	f.T.Cleanup(func() {
		if err := client.Close(); err != nil && !errors.Is(err, context.Canceled) {
			f.T.Error(err)
		}
	})
	return client
}

// ClientOf returns a client on the switch that talks to these members.
func (f *Fleet) ClientOf(members ...*boards.Board) *clientv3.Client {
	f.T.Helper()
	client, err := workload.Client(f.T.Context(), f.Dial, f.TLSOf(members[0]), time.Minute, ClientURLs(members))
	if err != nil {
		f.T.Fatal(err)
	}
	f.T.Cleanup(func() { _ = client.Close() })
	return client
}

// MemberBehind is the board whose member answers the client.
func (f *Fleet) MemberBehind(client *clientv3.Client) *boards.Board {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), Patience)
	defer cancel()
	put, err := client.Put(ctx, "who", "answers")
	if err != nil {
		f.T.Fatal(err)
	}
	list, err := client.MemberList(ctx)
	if err != nil {
		f.T.Fatal(err)
	}
	for _, m := range list.Members {
		for _, b := range f.Boards() {
			if m.ID == put.Header.MemberId && m.PeerURLs[0] == fmt.Sprintf("https://%s:2380", b.Address()) {
				return b
			}
		}
	}
	f.T.Fatalf("member %x, which answered, is not among %v", put.Header.MemberId, list.Members)
	return nil
}

// AwaitWrites returns how long it took until a write succeeded.
func (f *Fleet) AwaitWrites(client *clientv3.Client) time.Duration {
	f.T.Helper()
	began := time.Now()
	f.Eventually("writes resume", func(ctx context.Context) error {
		_, err := client.Put(ctx, "probe", "1")
		return err
	})
	return time.Since(began).Round(time.Millisecond)
}

// PutOnce puts a key, and gives up after PutLimit.
func PutOnce(ctx context.Context, c *clientv3.Client, key string) error {
	ctx, cancel := context.WithTimeout(ctx, PutLimit)
	defer cancel()
	_, err := c.Put(ctx, key, "1")
	return err
}

// Refused is a probe that wants no put to succeed, for a reason other than a missing permission or user.
func Refused(c *clientv3.Client) func(context.Context) error {
	return func(ctx context.Context) error {
		err := PutOnce(ctx, c, "app/a")
		if err == nil || errors.Is(err, rpctypes.ErrPermissionDenied) || errors.Is(err, rpctypes.ErrUserNotFound) {
			return fmt.Errorf("it is still connected: %v", err)
		}
		return nil
	}
}

// ErrorOf drops the result of a call and keeps its error.
func ErrorOf[T any](_ T, err error) error { return err }
