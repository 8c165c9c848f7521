package host

import (
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"muster/agent/statedir"
	"muster/cmd/agent/internal/cli"
)

// The service runs as ServiceUser, and cannot use files that root leaves in its state directory. So a daemon that root
// starts there becomes that user, and other commands give their files back.
const ServiceUser = "_muster"

// ServiceAccount returns the service's user and group, if root works on a state directory that belongs to them.
func ServiceAccount(a *cli.App) (uid, gid int, ok bool) {
	if os.Geteuid() != 0 {
		return 0, 0, false
	}
	account, err := user.Lookup(ServiceUser)
	if err != nil {
		return 0, 0, false
	}
	gid, gidErr := strconv.Atoi(account.Gid)
	uid, _, err = statedir.Owner(a.Global.StateDir)
	return uid, gid, err == nil && gidErr == nil && uid != 0 && strconv.Itoa(uid) == account.Uid
}

// RestoreOwnership gives the service the files that a command may have left in the state directory. Most commands never
// write there, and must answer also while its disk hangs.
func RestoreOwnership(a *cli.App, command string, args []string) error {
	if !slices.Contains([]string{"adopt", "eject", "etcdutl"}, command) && !namesPathIn(a.Global.StateDir, args) {
		return nil
	}
	if _, _, ok := ServiceAccount(a); !ok {
		return nil
	}
	return statedir.GiveBack(a.Global.StateDir)
}

// namesPathIn reports whether an argument, or the value in --flag=value, would as a path lie below dir.
func namesPathIn(dir string, args []string) bool {
	dir, err := filepath.Abs(dir)
	return err == nil && slices.ContainsFunc(args, func(arg string) bool {
		path, err := filepath.Abs(cli.BareValue(arg))
		return err == nil && strings.HasPrefix(path, dir+"/")
	})
}
