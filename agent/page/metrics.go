package page

import (
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// metrics answers Prometheus with what the status says, and with the figures of the agent's process.
func (s *Server) metrics(w http.ResponseWriter, r *http.Request) {
	status, err := s.latest.status(r.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	now := prometheus.NewRegistry()
	now.MustRegister(figures{status, time.Now()})
	promhttp.HandlerFor(prometheus.Gatherers{now, s.process}, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

// etcdMetrics passes on what the etcd of this board says.
func (s *Server) etcdMetrics(w http.ResponseWriter, r *http.Request) {
	switch err := s.board.EtcdMetrics(r.Context(), w); {
	case errors.Is(err, ErrNoEtcd):
		http.Error(w, err.Error(), http.StatusNotFound)
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadGateway)
	}
}

// figures are a status as Prometheus reads it. What is not known is left out: a made-up zero would raise alarms.
type figures struct {
	status control.Status
	now    time.Time
}

// sample reports one value of the metric muster_NAME. labels are pairs of name and value.
type sample func(name, help string, value float64, labels ...string)

func sampler(to chan<- prometheus.Metric) sample {
	return func(name, help string, value float64, labels ...string) {
		var names, values []string
		for i := 0; i < len(labels); i += 2 {
			names, values = append(names, labels[i]), append(values, labels[i+1])
		}
		desc := prometheus.NewDesc("muster_"+name, help, names, nil)
		to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, values...)
	}
}

// Describe leaves the names to Collect: which ones there are depends on what is known.
func (figures) Describe(chan<- *prometheus.Desc) {}

func (f figures) Collect(to chan<- prometheus.Metric) {
	s := f.status
	gauge := sampler(to)
	gauge("board_info", "Always 1. The labels describe this board.", 1, "name", s.Board.Name, "id", s.Board.ID, "role", s.Board.Role,
		"version", s.Board.Version)
	for _, row := range bootstrap.Rows() {
		gauge("state", "1 for the state that the board is in, 0 for all others.", truth(string(row) == s.Board.State),
			"state", string(row))
	}
	if !s.Board.Since.IsZero() {
		gauge("state_seconds", "How long the board has been in its current state.", f.now.Sub(s.Board.Since).Seconds())
	}
	left := slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool { return b.ID == s.Board.ID && b.Left })
	gauge("left", "1 if this board has left the fleet at an operator's request.", truth(left))
	if left {
		return // its view of the fleet is no longer kept up, and would raise alerts
	}
	for _, level := range []control.Level{control.LevelOK, control.LevelBusy, control.LevelUnknown, control.LevelWeak, control.LevelBroken} {
		gauge("health", "1 for the fleet's current level of health, 0 for all others. Broken means that something "+
			"has failed, and weak that something is at risk.", truth(level == s.Health.Level), "level", string(level))
	}
	gauge("holding", "1 while the board is blocked, waiting for an operator or for another board.", truth(s.Board.Holding))
	for id, grade := range gravest(s.Board.WarningDetails) {
		gauge("warning", "1 for each active warning on this board.", 1, "warning", id)
		gauge("warning_grade", "1 for each active warning on this board, labelled with its grade (broken or weak).", 1, "warning", id, "grade", string(grade))
	}
	f.sharedWarnings(gauge)
	if d := s.Board.Disk; d != nil {
		gauge("disk_sync_p50_seconds", "Median latency of a small synced write when the disk was benchmarked.", d.P50/1000)
		gauge("disk_sync_p99_seconds", "99th percentile latency of a small synced write when the disk was "+
			"benchmarked.", d.P99/1000)
		if d.Written != nil {
			gauge("disk_written_bytes_per_day", "Bytes that the agent and etcd write to the disk per day.", float64(*d.Written))
		}
		if d.Worn != nil {
			gauge("disk_worn_per_year", "Fraction of the disk's rated write endurance that the agent and etcd use per year.",
				*d.Worn)
		}
	}
	if p := s.Board.Power; p != nil && p.Low != nil {
		gauge("undervoltage", "1 while the kernel reports under-voltage.", truth(*p.Low))
	}
	if p := s.Board.Power; p != nil && p.Celsius != nil {
		gauge("temperature_celsius", "Temperature of the processor.", *p.Celsius)
	}
	if q := s.Cluster.Quorum; q != nil {
		gauge("quorum", "1 while the cluster has a quorum, 0 otherwise.", truth(*q))
	}
	if n := s.Margin.MayFail; n != nil {
		gauge("failures_left", "How many more voters can fail before writes stop.", float64(*n))
	}
	f.counts(gauge)
	f.backups(gauge)
	f.rollout(gauge)
	f.capacity(gauge)
	f.postgresql(gauge)
}

func (f figures) postgresql(gauge sample) {
	s := f.status.PostgreSQL
	if s == nil || !s.Exists || s.Writable == nil {
		return
	}
	gauge("postgresql_writable", "1 while PostgreSQL's primary takes writes, 0 otherwise.", truth(*s.Writable))
	gauge("postgresql_synchronous", "Number of online replicas that confirm PostgreSQL's commits.", float64(len(s.Synchronous)))
	gauge("postgresql_streaming", "Number of online replicas that stream from PostgreSQL's primary.", float64(len(s.Streaming)))
}

// sharedWarnings are the worst warning of each board, so that scraping one board covers the fleet.
func (f figures) sharedWarnings(gauge sample) {
	done := map[string]bool{} // a copied disk shows one ID twice, and a repeated sample would fail the whole scrape
	for _, b := range f.status.Boards {
		if w, warns := b.Warns(); warns && !done[b.ID] {
			done[b.ID] = true
			gauge("board_warning", "1 for the worst warning that each online board shares, labelled with that board.", 1,
				"name", b.Name, "id", b.ID, "warning", w.ID, "grade", string(w.Grade))
		}
	}
}

// capacity is what the smallest member holds, and the load of this board's member.
func (f figures) capacity(gauge sample) {
	c := f.status.Capacity
	if c == nil {
		return
	}
	gauge("capacity_memory_bytes", "Memory of the voter or learner that has the least.", float64(c.Memory))
	gauge("capacity_keys", "Number of keys that fit into the memory of the smallest voter or learner.", float64(c.Keys))
	gauge("capacity_database_bytes", "Database size that fits into the memory of the smallest voter or learner.", float64(c.Database))
	gauge("quota_bytes", "The quota of the database on this board.", float64(c.Quota))
	for _, l := range c.Load {
		gauge("load", "Number of keys, leases, watches and other items that use memory in this board's etcd member, "+
			"by kind.", float64(l.Count), "kind", l.Kind)
		gauge("load_limit", "Value of muster_load at which this board's etcd member refuses more items of that kind.", float64(l.Limit), "kind", l.Kind)
	}
}

// rollout is the progress of a change. Its labels come from fixed lists, never from other boards.
func (f figures) rollout(gauge sample) {
	r, quorum := f.status.Rollout, f.status.Cluster.Quorum
	if r == nil {
		return
	}
	gauge("settings_edition", "Settings revision that all boards should run.", float64(r.Edition))
	gauge("settings_edition_applied", "Latest settings revision that has passed the health check on this board.", float64(r.Applied))
	gauge("rollout_failures", "Number of failed rollouts (settings changes, upgrades or reboots) that are still "+
		"reported.", float64(len(r.Failures)))
	// Without a quorum the lock cannot be read, so "idle" would be a guess.
	if !r.Informed || r.State == rollout.Idle && (quorum == nil || !*quorum) {
		return
	}
	for _, state := range []rollout.State{rollout.Idle, rollout.Running, rollout.Halted, rollout.Stopped} {
		gauge("rollout_state", "1 for the current state of the fleet's rollout, 0 for all others: idle, running, "+
			"halted (stuck, needs an operator) or failed (the last change did not succeed).", truth(state == r.State),
			"state", string(state))
	}
	boards := map[string]int{}
	for _, b := range r.Boards {
		boards[b.Step]++
	}
	for _, step := range rollout.BoardSteps() {
		gauge("rollout_boards", "Number of boards at each step of the rollout.", float64(boards[step]), "step", step)
	}
	if r.HeldFor != nil {
		gauge("rollout_lock_held_seconds", "How long one board has held the rollout lock, which makes the boards "+
			"take turns to apply a change.", float64(*r.HeldFor))
	}
}

// backups are the ages of the fleet's newest backups.
func (f figures) backups(gauge sample) {
	b := f.status.BackupAge
	if b == nil {
		return
	}
	known := func(name, help string, seconds *int64) {
		if seconds != nil {
			gauge(name, help, float64(*seconds))
		}
	}
	known("snapshot_age_seconds", "Age of the newest verified snapshot in the fleet.", b.Snapshot.Age)
	known("snapshot_lag_seconds", "Age of the oldest change that is not yet in a verified snapshot.", b.Snapshot.Lag)
	known("snapshot_lag_limit_seconds", "Value of muster_snapshot_lag_seconds above which a snapshot is overdue.", b.Snapshot.Limit)
	known("copy_revision", "Revision of the newest external copy of a snapshot.", b.Copy.Revision)
	known("copy_age_seconds", "Age of the newest external copy of a snapshot.", b.Copy.Age)
	known("copy_lag_seconds", "Age of the oldest change that is not yet in an external copy.", b.Copy.Lag)
	known("copy_lag_limit_seconds", "Value of muster_copy_lag_seconds above which an external copy is overdue.", b.Copy.Limit)
	if b.Dump != nil {
		known("postgresql_dump_age_seconds", "Age of the newest dump of PostgreSQL.", b.Dump.Newest.Age)
		known("postgresql_copy_age_seconds", "Age of the newest external copy of a dump of PostgreSQL.", b.Dump.Copy.Age)
	}
}

// counts are the figures of the whole fleet.
func (f figures) counts(gauge sample) {
	s := f.status
	if s.Members != nil {
		voters, healthy := 0, 0
		for _, m := range s.Members {
			if !m.Learner {
				voters++
				healthy += int(truth(m.Healthy != nil && *m.Healthy))
			}
		}
		gauge("voters", "Voters in the member list.", float64(voters))
		gauge("voters_healthy", "Voters that respond and have a leader.", float64(healthy))
	}
	if s.Fleet != nil {
		gauge("voters_wanted", "Number of voters configured in the profile.", float64(s.Fleet.Voters))
	}
	standing := map[string]int{}
	for _, b := range s.Boards {
		standing[b.Standing]++
	}
	for _, of := range []bootstrap.Standing{bootstrap.Well, bootstrap.Busy, bootstrap.Wrong, bootstrap.Gone,
		bootstrap.Left} {
		gauge("boards", "Number of boards by condition: well (healthy), busy, wrong (unhealthy), gone (offline) or left.", float64(standing[string(of)]), "standing",
			string(of))
	}
	for _, w := range s.LostWrites {
		if w.Keys != nil {
			gauge("lost_keys", "Keys with committed writes that are missing from the cluster, by the board and "+
				"archive entry that still have them.", float64(*w.Keys), "holder", w.Name, "archive", w.Archive)
		}
	}
	if s.Backup != nil {
		gauge("snapshot_revision", "Revision of the newest verified snapshot in the fleet.", float64(s.Backup.Revision))
	}
	if s.Cluster.Revision != nil {
		gauge("revision", "Revision of the cluster's data.", float64(*s.Cluster.Revision))
	}
}

func truth(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// gravest returns one grade for each kind of warning. A series that occurs twice would fail the whole scrape.
func gravest(warnings []problem.Problem) map[string]problem.Grade {
	grades := map[string]problem.Grade{}
	for _, w := range warnings {
		if grades[w.ID] != problem.Broken {
			grades[w.ID] = w.Grade
		}
	}
	return grades
}
