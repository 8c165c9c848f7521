package placing

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"muster/profiles"
)

// ForRoot reads the installed profile, which nobody but root may be able to change. The agent's remembered profile and
// the fleet's editions are not root's, and never count. key is what root wants of it, for the error.
func ForRoot(configDir, key string) (*profiles.Profile, error) {
	path := ProfilePath(configDir)
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, fmt.Errorf("%w; `agent join --profile FILE` puts the profile in place", err)
	}
	for _, name := range []string{configDir, filepath.Dir(target), target} {
		info, err := os.Stat(name)
		if err != nil {
			return nil, err
		}
		if int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() || info.Mode()&0o022 != 0 {
			return nil, fmt.Errorf("others than root can change %s, so `%s` does not count; run "+
				"`chown root %[1]s` and `chmod go-w %[1]s`", name, key)
		}
	}
	text, err := profiles.Read(target)
	if err != nil {
		return nil, err
	}
	p, _, err := profiles.ParseKnown(path, text)
	if err != nil {
		return nil, fmt.Errorf("%s cannot be used; `agent profile check %[1]s` says why", path)
	}
	return p, nil
}
