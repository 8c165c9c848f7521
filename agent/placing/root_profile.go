package placing

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"muster/internal/problem"
	"muster/profiles"
)

// ForRoot reads the installed profile, which nobody but root may be able to change. The agent's remembered profile and
// the fleet's editions are not root's, and never count. key is what root wants of it, for the error.
func ForRoot(configDir, key string) (*profiles.Profile, error) {
	path := ProfilePath(configDir)
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, problem.RootLacksProfile.Remedy().For(err)
	}
	for _, name := range []string{configDir, filepath.Dir(target), target} {
		info, err := os.Stat(name)
		if err != nil {
			return nil, err
		}
		if int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() || info.Mode()&0o022 != 0 {
			return nil, problem.ProfileNotRoots.Remedy(name).For(
				fmt.Errorf("users other than root can change %s, so `%s` is ignored", name, key))
		}
	}
	text, err := profiles.Read(target)
	if err != nil {
		return nil, err
	}
	p, _, err := profiles.ParseKnown(path, text)
	if err != nil {
		return nil, problem.RootProfileFlawed.Remedy(path).For(fmt.Errorf("%s cannot be used", path))
	}
	return p, nil
}
