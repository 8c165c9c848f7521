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

// The first line of a profile records the operation that has written its secret. That line is a stored format, so these
// parts must not change. It is a comment, because a board would warn of an unknown key.
const headingStart, headingMiddle = "# The secret in this file replaces secret ", ", by the order: "

// Origin is how the secret of a profile came about. The zero value means that no operation has written it.
type Origin struct {
	Former    string // the name of the secret that it replaces
	Operation string // such as "rotate" or "expel pi-12"
}

// Heading returns the first line of the profile. Names may come from a board, and a line break in them would add keys.
func (o Origin) Heading() string {
	return headingStart + quote.Text(o.Former) + headingMiddle + quote.Text(o.Operation) + "\n"
}

// OriginOf decodes the first line of a profile.
func OriginOf(text []byte) (o Origin) {
	line, _, _ := strings.Cut(string(text), "\n")
	if fields, found := strings.CutPrefix(line, headingStart); found {
		o.Former, o.Operation, _ = strings.Cut(fields, headingMiddle)
	}
	return o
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
		origin := OriginOf(text)
		if next, err := profiles.Parse(file, text); err == nil && origin.Former == p.SecretName() {
			all = append(all, PendingSecret{file, origin.Operation, next.Secret})
		}
	}
	return all
}

// sameOwner keeps another user from planting a secret in a shared directory.
func sameOwner(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Lstat(a, &x) == nil && syscall.Lstat(b, &y) == nil && (x.Uid == y.Uid || int(x.Uid) == os.Geteuid())
}
