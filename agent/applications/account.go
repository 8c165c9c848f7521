package applications

import (
	"errors"
	"fmt"
	"math"
	"os/user"
	"strconv"
	"strings"
)

// Reader is who may read the files of a certificate, besides root and the agent.
type Reader struct {
	ID    int
	Group bool // ID is a group's, and otherwise a user's
}

// ReaderOf looks up the account of an application: a user's name, a numeric user ID, or UID:GID. Only the last form
// lets a group read, because a user's own group may be shared, as nogroup is by the accounts of `adduser --system`.
func ReaderOf(account string) (Reader, error) {
	if uid, gid, both := strings.Cut(account, ":"); both {
		if _, err := parseID(uid); err != nil {
			return Reader{}, err
		}
		id, err := parseID(gid)
		return Reader{ID: id, Group: true}, err
	}
	// A name comes first even if it is all digits, as it does for chown. A container's ID usually has no account.
	who, err := user.Lookup(account)
	switch {
	case err == nil:
		account = who.Uid
	case !errors.As(err, new(user.UnknownUserError)) || strings.Trim(account, "0123456789") != "":
		return Reader{}, fmt.Errorf("cannot find the application's Linux account: %w", err)
	}
	id, err := parseID(account)
	return Reader{ID: id}, err
}

// parseID accepts the IDs that fit into the int of a 32-bit board.
func parseID(text string) (int, error) {
	id, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, fmt.Errorf("%q is not a user or group ID. Use a number from 0 to %d", text, math.MaxInt32)
	}
	return int(id), nil
}
