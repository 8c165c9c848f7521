package backup

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

const (
	// timelineFile lies in the run directory, which is in memory: it outlasts the agent, and never wears the card.
	timelineFile = "revisions"
	// timelineSaveInterval is how much of the timeline a killed agent may lose.
	timelineSaveInterval = 10 * time.Second
	// maxSpans bounds the timeline. With precision it covers months of constant writes.
	maxSpans = 4096
	// precision is the ratio of a sample's age to the gap that thinning may leave around it.
	precision = 100
)

// span says that the cluster was seen at a revision from one uptime to another. Each uptime is from after the read, so
// the revision is never later than the cluster's at that time.
type span struct {
	Revision int64         `json:"r"`
	First    time.Duration `json:"f"`
	Last     time.Duration `json:"l"`
}

// spans are ordered by time and by revision.
type spans []span

// add notes a revision.
func (all spans) add(revision int64, at time.Duration) spans {
	// A cluster whose revision went back has lost that history, and uses the numbers again.
	for len(all) > 0 && all[len(all)-1].Revision > revision {
		all = all[:len(all)-1]
	}
	if n := len(all); n > 0 && all[n-1].Revision == revision {
		all[n-1].Last = max(all[n-1].Last, at)
		return all
	}
	if len(all) >= maxSpans {
		all = all.thinned(at)
	}
	return append(all, span{revision, at, at})
}

// thinned drops spans where their neighbours are close for their age, and the oldest if that is not enough.
func (all spans) thinned(now time.Duration) spans {
	kept := spans{all[0]}
	for i := 1; i < len(all); i++ {
		if i == len(all)-1 || all[i+1].First-kept[len(kept)-1].Last > (now-all[i+1].First)/precision {
			kept = append(kept, all[i])
		}
	}
	return kept[max(len(kept)-maxSpans*3/4, 0):]
}

// before returns the index of the last span that began at or before an uptime, or -1.
func (all spans) before(at time.Duration) int {
	if i := slices.IndexFunc(all, func(s span) bool { return s.First > at }); i >= 0 {
		return i - 1
	}
	return len(all) - 1
}

// timeline says which revision the cluster had when, because etcd stores no times. It is safe for concurrent use.
type timeline struct {
	mu      sync.Mutex
	path    string // "" until the first sample
	content timelineContent
	savedAt time.Duration
	saved   int64 // the newest revision in the file
}

type timelineContent struct {
	Boot    string `json:"boot"`
	Cluster string `json:"cluster"`
	Spans   spans  `json:"spans"`
}

// add notes that a cluster had reached a revision by an uptime.
func (t *timeline) add(runDir, boot, cluster string, revision int64, at time.Duration) {
	t.mu.Lock()
	if t.path == "" {
		t.path = filepath.Join(runDir, timelineFile)
		if text, err := os.ReadFile(t.path); err != nil || json.Unmarshal(text, &t.content) != nil {
			t.content = timelineContent{}
		}
	}
	if t.content.Boot != boot || t.content.Cluster != cluster {
		t.content = timelineContent{Boot: boot, Cluster: cluster}
	}
	t.content.Spans = t.content.Spans.add(revision, at)
	due := revision != t.saved && (t.saved == 0 || at-t.savedAt >= timelineSaveInterval)
	t.mu.Unlock()
	if due {
		t.save()
	}
}

// save writes the file. If that fails, only the next run of the agent lacks the samples.
func (t *timeline) save() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.content.Spans) == 0 {
		return
	}
	last := t.content.Spans[len(t.content.Spans)-1]
	t.saved, t.savedAt = last.Revision, last.Last
	if text, err := json.Marshal(t.content); err == nil && os.WriteFile(t.path+".new", text, 0o600) == nil {
		_ = os.Rename(t.path+".new", t.path)
	}
}

// of returns a copy of a cluster's spans.
func (t *timeline) of(cluster string) spans {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.content.Cluster != cluster {
		return nil
	}
	return slices.Clone(t.content.Spans)
}
