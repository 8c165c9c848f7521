package remote

import (
	"context"
	"encoding/json"
	"path/filepath"
	"reflect"
	"time"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// historyFile is separate from [memory], and is read again before each change. Commands run side by side, and one that
// has run for days must not overwrite what the others have learned.
type historyFile struct {
	History snapshots.History `json:"history"`
}

// historyNames returns the names of the history's files, one for each secret.
func (f *Fleet) historyNames() (names []string) {
	for _, config := range *f.secrets.Load() {
		names = append(names, f.profile.Cluster+"-"+config.NextProtos[0]+"-history.json")
	}
	return names
}

// History returns the revocations, the highest generation and the clusters that this machine has seen of the fleet. It
// is zero if there are none, and on a board, where f is nil.
func (f *Fleet) History() (h snapshots.History) {
	if f == nil {
		return h
	}
	for _, dir := range []string{f.config.CacheDir, f.config.CallerCacheDir} {
		for _, name := range f.historyNames() {
			var stored historyFile
			if dir != "" && wholefile.ReadSealed(filepath.Join(dir, name), &stored) == nil {
				h = h.Merge(stored.History)
			}
		}
	}
	h.Certificates = h.Certificates.Pruned(time.Now(), *f.authorities.Load()...)
	return h
}

// rememberHistory adds the history in a board's directory to the stored one. A machine without a writable cache
// directory remembers nothing.
func (f *Fleet) rememberHistory(d control.Directory) {
	var seen snapshots.History
	if f.config.CacheDir == "" || json.Unmarshal(d.Manifest, &seen) != nil {
		return
	}
	known := f.History()
	if n := len(seen.Clusters); n > 0 && !known.DescendsFrom(seen.Clusters[n-1]) && known.Access.Off {
		// If this new cluster lacks the choice, it runs with access control, and a recovery must not turn that off.
		known.Access = control.AccessChoice{}
	}
	merged := known.Merge(seen)
	for _, name := range f.historyNames() {
		path := filepath.Join(f.config.CacheDir, name)
		var stored historyFile
		if wholefile.ReadSealed(path, &stored) == nil && reflect.DeepEqual(stored.History, merged) {
			continue
		}
		if durable.MkdirAll(f.config.CacheDir, 0o700) == nil {
			_ = wholefile.WriteSealed(wholefile.Private(), path, historyFile{merged})
		}
	}
}

// lastLookTime limits how long the end of a command waits for a board, which the command may have restarted.
const lastLookTime = 2 * time.Second

// Close remembers the fleet's history once more if the command has requested a change. That may have been a revocation,
// and this may be the machine's last contact before the fleet is lost. It then ends ssh. f may be nil.
func (f *Fleet) Close() {
	defer f.Tunnel().Close()
	if f == nil || f.config.CacheDir == "" || !f.changeSent.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), f.Allow(lastLookTime))
	defer cancel()
	f.mu.Lock()
	defer f.mu.Unlock()
	if c, err := f.probe(ctx, f.current.at, f.current.board().ID); err == nil {
		f.rememberHistory(c.Directory)
	}
}
