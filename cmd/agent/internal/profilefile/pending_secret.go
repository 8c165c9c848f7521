package profilefile

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"muster/internal/quote"
	"muster/profiles"
)

// PendingInfix follows the name of a default profile in the files that hold its next secret.
const PendingInfix = ".new-"

// SecretHeading begins the first line of a profile whose secret replaces the named one. The operation follows. The name
// may come from a board, and a line break in it would add keys to the profile. The text is stored and compared, so it
// must not change.
func SecretHeading(former string) string {
	return "# The secret in this file replaces secret " + quote.Text(former) + ", by the order: "
}

// PendingSecret is what an interrupted rotation or expulsion has left beside a default profile.
type PendingSecret struct {
	Path      string
	Operation string // such as "expel pi-12"
	Secret    profiles.Secret
}

// PendingSecrets returns the secrets that may have replaced that of the profile p, which was read from path. It skips a
// file that it cannot read, because the repeated operation reports that.
func PendingSecrets(path string, p *profiles.Profile) (all []PendingSecret) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Dir(path))
	for _, entry := range entries {
		file := filepath.Join(filepath.Dir(path), entry.Name())
		if !strings.HasPrefix(file, path+PendingInfix) || !sameOwner(file, path) {
			continue
		}
		text, _ := profiles.Read(file)
		heading, _, _ := strings.Cut(string(text), "\n")
		operation, follows := strings.CutPrefix(heading, SecretHeading(p.SecretName()))
		if next, err := profiles.Parse(file, text); err == nil && follows {
			all = append(all, PendingSecret{file, operation, next.Secret})
		}
	}
	return all
}

// sameOwner keeps another user from planting a secret in a shared directory.
func sameOwner(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Lstat(a, &x) == nil && syscall.Lstat(b, &y) == nil && (x.Uid == y.Uid || int(x.Uid) == os.Geteuid())
}
