package backup

import (
	"errors"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/internal/wholefile"
)

const (
	recordFile = "backups.json"
	// offerInterval is how often the ages that gossip offers are renewed.
	offerInterval = 10 * time.Second
)

// dated is a summary as of an instant. It is the content of backups.json.
type dated struct {
	At      instant `json:"at"`
	Summary Summary `json:"marks"`
	Wait    wait    `json:"wait,omitzero"` // this board's own, and only in the file
}

// at returns the summary as of a later instant.
func (d dated) at(now instant) Summary {
	return d.Summary.after(now.since(d.At), now.Boot != d.At.Boot)
}

// record is this board's copy of the fleet's backup summary. It is safe for concurrent use.
type record struct {
	path string

	mu      sync.Mutex
	known   dated
	stored  dated
	wait    wait
	news    bool // this board has made a backup since the last offer
	offered instant
	told    []Point // the essence of the last offer
}

// open loads the file. An unreadable one is only logged, because other boards have copies.
func (r *record) open(path string, log zerolog.Logger) {
	r.path = path
	if err := wholefile.ReadSealed(path, &r.stored); err != nil {
		r.stored = dated{}
		if !errors.Is(err, fs.ErrNotExist) {
			log.Warn().Err(err).Msg("could not read backups.json (the times of the last backups), will fetch its " +
				"contents from the other boards. No action is needed")
		}
	}
	r.known, r.wait = r.stored, r.stored.Wait
}

// read returns the summary of a cluster.
func (r *record) read(cluster string, now instant) Summary {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known.at(now).of(cluster)
}

// update changes the summary of a cluster. news says that the other boards are to hear of it at once.
func (r *record) update(cluster string, now instant, news bool, change func(*Summary)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.known.at(now)
	m := before.after(0, false).of(cluster)
	change(&m)
	if m.Cluster == before.Cluster && m.Medium == before.Medium && m.Export == before.Export && m.Dumps == before.Dumps &&
		slices.Equal(m.Snapshots, before.Snapshots) {
		return // the older instant stays, so that a clock that is set late still counts the time without power
	}
	r.known, r.news = dated{At: now, Summary: m}, r.news || news
}

// made returns the point of a backup that this board has just made.
func (c Config) made(m *Summary, revision int64) Point {
	k := m.newPoint(revision)
	k.Board, k.Name = c.Board, c.Name
	return k
}

func (r *record) noteSnapshot(cfg Config, snap control.Snapshot, now instant) {
	r.update(snap.Cluster, now, true, func(m *Summary) { m.addSnapshot(cfg.made(m, snap.Revision), cfg.Fleet.Kept) })
}

// hear merges the summary of another board, unless it is about another cluster.
func (r *record) hear(o Summary, kept int64, now instant) {
	r.mu.Lock()
	own := r.known.Summary.Cluster
	r.mu.Unlock()
	if o.Cluster != "" && (own == "" || own == o.Cluster) {
		r.update(o.Cluster, now, false, func(m *Summary) { m.merge(o, kept) })
	}
}

// offer returns the summary for gossip if it needs renewing, and whether it has news from this board.
func (r *record) offer(now instant) (m Summary, renewed, news bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m = r.known.at(now)
	essence := m.significant()
	if m.Cluster == "" || !r.news && slices.Equal(essence, r.told) && now.since(r.offered) < offerInterval {
		return Summary{}, false, false
	}
	news, r.news, r.offered, r.told = r.news, false, now, essence
	return m, true, news
}

// save writes the file if its essence or the wait has changed, or if the clock that dates it
// has turned out to be wrong. Only one goroutine may call it.
func (r *record) save(now instant) error {
	r.mu.Lock()
	next := dated{now, r.known.at(now), r.wait}
	r.mu.Unlock()
	if slices.Equal(next.Summary.significant(), r.stored.Summary.significant()) && next.Wait == r.stored.Wait &&
		!now.stepped(r.stored.At) {
		return nil
	}
	if err := wholefile.WriteSealed(wholefile.Private(), r.path, next); err != nil {
		return err
	}
	r.stored = next
	return nil
}
