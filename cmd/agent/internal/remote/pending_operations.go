package remote

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"muster/agent/control"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// Sent is an operation that this machine has requested, but has not seen end. If the same command is run again, it
// follows that operation and does not request a second one.
type Sent struct {
	Board control.Whereabouts `json:"board"` // that took it
	// ID names a restore or a deletion; else it is a Digest of an edition's values or a recovery's arguments.
	ID string `json:"id"`
	// Number is the ledger's last Seq before a restore or a deletion, that of an edition, or the generation before a
	// recovery.
	Number int64           `json:"number"`
	Found  control.Deleted `json:"found,omitzero"` // by the check before a deletion
	At     time.Time       `json:"at"`
}

// retypedWithin tells a repetition from the same words with a new purpose, as in a script's next run.
const retypedWithin = 15 * time.Minute

// Recent reports whether the same command still means this operation.
func (s Sent) Recent() bool { return time.Since(s.At).Abs() < retypedWithin }

// Digest stands for the parts of a request, which may be user data.
func Digest(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return fmt.Sprintf("%x", sum[:8])
}

// sentFile returns the file that records an operation. Each has its own, because commands run side by side. The path is
// "" on a board, where f is nil, and without a cache.
func (f *Fleet) sentFile(digest string) string {
	if f == nil || f.config.CacheDir == "" {
		return ""
	}
	return filepath.Join(f.config.CacheDir, f.profile.Cluster+"-"+f.profile.SecretName()+"-sent-"+digest+".json")
}

// Remember stores an operation under its Digest, before its request is sent.
func (f *Fleet) Remember(digest string, s Sent) {
	if path := f.sentFile(digest); path != "" {
		s.At = time.Now()
		err := durable.MkdirAll(filepath.Dir(path), 0o700)
		if err == nil {
			err = wholefile.WriteSealed(wholefile.Private(), path, s)
		}
		if err != nil {
			f.config.Notify(fmt.Sprintf("warning: cannot record this operation on this computer: %v. The operation "+
				`continues. If the command is interrupted, check "agent status" before you repeat it, because the `+
				"operation would run a second time", err))
		}
	}
}

// Unseen returns the operation with this Digest, if its end was not seen.
func (f *Fleet) Unseen(digest string) (s Sent, found bool) {
	path := f.sentFile(digest)
	return s, path != "" && wholefile.ReadSealed(path, &s) == nil
}

// Forget says that the owner has seen the end of an operation.
func (f *Fleet) Forget(digest string) {
	if path := f.sentFile(digest); path != "" {
		_ = durable.Remove(path) // a file that stays makes the next command report this operation again
	}
}

// ForgetID is Forget for the operation with this ID.
func (f *Fleet) ForgetID(id string) {
	files, _ := filepath.Glob(f.sentFile("*")) // a directory with a bad pattern in its name has none
	for _, file := range files {
		digest := strings.TrimSuffix(file[strings.LastIndex(file, "-")+1:], ".json")
		if s, _ := f.Unseen(digest); s.ID == id {
			f.Forget(digest)
		}
	}
}

// Prefer makes a board the Target until back is called. That board also gets the reads whenever it answers.
func (f *Fleet) Prefer(to control.Whereabouts) (back func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	before := f.target
	f.target, f.located = to, time.Time{}
	return func() { f.Prefer(before) }
}
