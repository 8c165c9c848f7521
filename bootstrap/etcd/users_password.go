package etcd

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// Setting a password ends the user's logins, even if it is the same, and etcd compares passwords only while access
// control is on. So a UserGet call may carry a password, and the member then says in a trailer how that compares.
const (
	passwordQuestion = "muster-password-bin"
	passwordAnswer   = "muster-password-is"
)

// passwordMatch is how a user's password compares with a given one.
type passwordMatch string

const (
	passwordUnknown passwordMatch = ""
	passwordSame    passwordMatch = "same"
	passwordOther   passwordMatch = "other"
	passwordNone    passwordMatch = "none" // the user was made without one
)

// answerPasswordQuestion is the member's side. etcd has already let the caller read the user.
func (l *logins) answerPasswordQuestion(ctx context.Context, name string) error {
	asked := metadata.ValueFromIncomingContext(ctx, passwordQuestion)
	if len(asked) == 0 {
		return nil
	}
	user, err := l.user(name)
	match := passwordOther
	switch {
	case err != nil:
		return err
	case user == nil:
		return rpctypes.ErrGRPCUserNotFound
	case len(user.Password) == 0:
		match = passwordNone
	case bcrypt.CompareHashAndPassword(user.Password, []byte(asked[0])) == nil:
		match = passwordSame
	}
	return grpc.SetTrailer(ctx, metadata.Pairs(passwordAnswer, string(match)))
}

// readUser returns a user's roles and, unless password is "", how the user's password compares.
func (c *Client) readUser(ctx context.Context, name, password string) ([]string, passwordMatch, error) {
	asking := ctx
	if password != "" {
		asking = metadata.AppendToOutgoingContext(ctx, passwordQuestion, password)
	}
	var trailer metadata.MD
	user, err := clientv3.RetryAuthClient(c.c).UserGet(asking, &pb.AuthUserGetRequest{Name: name},
		grpc.WaitForReady(true), grpc.Trailer(&trailer))
	if err != nil || password == "" {
		return user.GetRoles(), passwordUnknown, rpctypes.Error(err)
	}
	if answer := trailer.Get(passwordAnswer); len(answer) > 0 {
		return user.Roles, passwordMatch(answer[0]), nil
	}
	// A member of 0.1.0 or older ignores the question.
	if _, err := c.c.Authenticate(ctx, name, password); err == nil {
		return user.Roles, passwordSame, nil
	}
	return user.Roles, passwordUnknown, nil
}
