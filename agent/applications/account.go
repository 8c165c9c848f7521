package applications

import (
	"errors"
	"fmt"
	"math"
	"os/user"
	"strconv"
	"strings"
)

// GroupOf returns the ID of the group that may read the certificate of an application that runs as account. That is a
// user's name, a numeric user ID, or UID:GID. A container's user ID usually has no account on the board, and is then
// taken to have the group with the same number.
func GroupOf(account string) (int, error) {
	if uid, gid, both := strings.Cut(account, ":"); both {
		if _, err := parseID(uid); err != nil {
			return 0, err
		}
		return parseID(gid)
	}
	// A name comes first even if it is all digits, as it does for chown.
	who, err := user.Lookup(account)
	if errors.As(err, new(user.UnknownUserError)) && strings.Trim(account, "0123456789") == "" {
		return groupOfID(account)
	}
	return primaryGroup(who, err)
}

func groupOfID(text string) (int, error) {
	uid, err := parseID(text)
	if err != nil {
		return 0, err
	}
	who, err := user.LookupId(strconv.Itoa(uid))
	if errors.As(err, new(user.UnknownUserIdError)) {
		return uid, nil
	}
	return primaryGroup(who, err)
}

// primaryGroup takes the result of looking up an account.
func primaryGroup(who *user.User, err error) (int, error) {
	if err != nil {
		return 0, fmt.Errorf("cannot find the application's Linux account: %w", err)
	}
	group, err := strconv.Atoi(who.Gid)
	if err != nil {
		return 0, fmt.Errorf("cannot look up the group of user %s: %w", who.Username, err)
	}
	return group, nil
}

// parseID accepts the IDs that fit into the int of a 32-bit board.
func parseID(text string) (int, error) {
	id, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, fmt.Errorf("%q is not a user or group ID. Use a number from 0 to %d", text, math.MaxInt32)
	}
	return int(id), nil
}
