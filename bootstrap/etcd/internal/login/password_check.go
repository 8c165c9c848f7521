package login

import (
	"context"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// Setting a password ends the user's logins, even if it is the same, and etcd compares passwords only while access
// control is on. So a UserGet call may carry a password, and the member then says in a trailer how that compares.
const (
	PasswordQuestion = "muster-password-bin"
	PasswordAnswer   = "muster-password-is"
)

// PasswordMatch is how a user's password compares with a given one.
type PasswordMatch string

const (
	PasswordUnknown PasswordMatch = ""
	PasswordSame    PasswordMatch = "same"
	PasswordOther   PasswordMatch = "other"
	PasswordNone    PasswordMatch = "none" // the user was made without one
)

// answerPasswordQuestion is the member's side. etcd has already let the caller read the user.
func (l *Sessions) answerPasswordQuestion(ctx context.Context, name string) error {
	asked := metadata.ValueFromIncomingContext(ctx, PasswordQuestion)
	if len(asked) == 0 {
		return nil
	}
	user, err := l.user(name)
	match := PasswordOther
	switch {
	case err != nil:
		return err
	case user == nil:
		return rpctypes.ErrGRPCUserNotFound
	case len(user.Password) == 0:
		match = PasswordNone
	case bcrypt.CompareHashAndPassword(user.Password, []byte(asked[0])) == nil:
		match = PasswordSame
	}
	return grpc.SetTrailer(ctx, metadata.Pairs(PasswordAnswer, string(match)))
}
