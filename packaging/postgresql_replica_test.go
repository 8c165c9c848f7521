package packaging

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// replicaStandIns are the programs that muster-replica calls. etcd's keys are files, and a database's pg_control holds
// its identifier. TestCardsPostgreSQLLastCopy runs the script with the real programs.
var replicaStandIns = map[string]string{
	"agent": `[ -z "${NO_ETCD-}" ] || exit 1
cd "$ROOT/etcd"; verb=$2; shift 2
case $verb in
get) for key; do :; done; cat ".$key" ".$key"/* 2>/dev/null || true ;;
put) printf %s "$2" >".$1" ;;
del) rm -f ".$1" ;;
txn) read -r test; read -r _; read -r _ key value
	[ -e ".$(echo "$test" | cut -d '"' -f 2)" ] || eval "printf %s $value" >".$key" ;;
esac`,
	"setpriv": `[ -n "${RUNS-}" ] || exit 2
case $* in
*system_identifier*) cat "$ROOT/15/patroni/global/pg_control" ;;
*CHECKPOINT*) touch "$ROOT/15/patroni/checkpointed" ;;
*pg_last_wal_replay_lsn*) echo 5000000000 ;;
*pg_drop_replication_slot*) echo slots >>"$ROOT/calls" ;;
*"status FROM pg_stat_wal_receiver"*) echo "$RUNS" ;;
esac`,
	"psql": `[ -z "${NO_PRIMARY-}" ] && echo 500`,
	"pg_controldata": `id=$(cat "$1/global/pg_control") || exit
echo "Database system identifier: $id"
echo 'Minimum recovery ending location: 1/A0'
[ -e "$1/checkpointed" ] && echo 'Time of latest checkpoint: Friday' || echo 'Time of latest checkpoint: Monday'`,
	"rm":        `case ${NO_RM-}$* in 1*"$ROOT/15"*) exit 1 ;; esac; exec /bin/rm "$@"`,
	"systemctl": `case $* in *is-active*) [ -z "${NO_PATRONI-}" ] ;; *) echo "$*" | grep -ow 'kill\|stop\|start' >>"$ROOT/calls" ;; esac`,
	"df":        `echo Avail; echo "${FREE:-1524}"`,
	"journalctl": `for _ in $(seq "${REFUSALS:-0}"); do
	echo 'could not receive data from WAL stream: ERROR:  requested WAL segment 01 has already been removed'
done
for _ in $(seq "${FORKS:-0}"); do
	echo "could not start WAL streaming: ERROR:  requested starting point 0/16000000 on timeline 1 is not in this server's history"
done
for _ in $(seq "${NEAR_FORKS:-0}"); do
	echo 'LOG:  new timeline 2 forked off current database system timeline 1 before current recovery point 0/5012F68'
done`,
}

// databaseFixtures are the kinds of directories that a board can have, as shell commands that make them.
var databaseFixtures = map[string]string{
	"ours":       "echo 1 >global/pg_control; touch standby.signal",
	"older":      "echo 1 >global/pg_control; touch standby.signal",
	"other":      "echo 2 >global/pg_control",
	"foreign":    "echo 2 >global/pg_control; touch standby.signal",
	"busy":       "echo 1 >global/pg_control; touch standby.signal postmaster.pid",
	"broken":     "echo 1 >global/pg_control; touch backup_label backup_manifest standby.signal",
	"unreadable": "",
	"begun":      "touch backup_label",
	"unsynced":   "echo 1 >global/pg_control; touch backup_label backup_manifest.tmp",
	"copied":     "echo 1 >global/pg_control; touch backup_label backup_manifest",
	"rewound":    "echo 1 >global/pg_control; touch standby.signal; echo 'BACKUP METHOD: pg_rewind' >backup_label",
	"linked":     "echo 1 >global/pg_control; touch standby.signal; ln -s /mnt pg_wal",
}

func TestReplicaScript(t *testing.T) {
	const (
		leader, initialize, failover = "/service/main/leader", "/service/main/initialize", "/service/main/failover"
		copying, promote, version    = "/cards/postgresql/copying", "/cards/postgresql/promote", "/cards/postgresql/version"
		behind, streaming            = "RUNS=waiting REFUSALS=3", "RUNS=streaming"
	)
	type keys map[string]string // an empty value stands for a key that does not exist
	for name, c := range map[string]struct {
		verb, environ string
		before, after string // the directories as SUFFIX=KIND; after is empty if nothing may change
		keys, want    keys
		calls, report string
		fails         bool
	}{
		"a healthy replica":        {environ: streaming, before: "=ours"},
		"two refusals are too few": {environ: "RUNS=waiting REFUSALS=2", before: "=ours"},
		"it has caught up":         {environ: streaming + " REFUSALS=3", before: "=ours"},
		"a copy begins": {environ: behind, before: "=ours", after: ".stale=ours", want: keys{copying: "me"},
			calls: "stop start", report: "is copying"},
		"another board is copying": {environ: behind, before: "=ours", keys: keys{copying: "you"}, want: keys{copying: "you"},
			report: "waiting for you"},
		"an older card is copying": {environ: behind, before: "=ours", want: keys{copying: ""},
			keys: keys{"/service/main/members/you": `{"state":"creating replica"}`}, report: "another board's copy"},
		"no room": {environ: behind + " FREE=1523", before: "=ours", keys: keys{copying: "me"}, want: keys{copying: ""},
			report: "Make 1524 MB available, or set this board up on a larger SD card"},
		"the primary does not answer": {environ: behind + " NO_PRIMARY=1", before: "=ours", report: "waiting for the primary"},
		"etcd does not answer":        {environ: behind + " NO_ETCD=1", before: "=ours", fails: true},
		"a part is on another disk":   {environ: behind, before: "=linked", report: "a mount point or a link"},
		"its history has forked":      {environ: "RUNS=waiting FORKS=3", before: "=ours", report: "histories have forked"},
		"the last copy does not start": {environ: "REFUSALS=3", before: "=rewound .stale=older",
			report: "its last copy does not start"},
		"a fork within one segment": {environ: "RUNS=waiting NEAR_FORKS=3", before: "=ours", report: "commits that no other board has"},
		"a fork whose WAL is gone":  {environ: behind + " NEAR_FORKS=1", before: "=ours", report: "histories have forked"},
		"a former primary was rewound": {environ: "REFUSALS=3", before: "=rewound", after: ".stale=rewound", calls: "stop start",
			report: "is copying"},
		"PostgreSQL outlives Patroni": {environ: behind, before: "=busy", want: keys{copying: ""}, calls: "stop start",
			report: "PostgreSQL did not stop"},
		"the fleet has another version": {environ: behind, before: "=ours", keys: keys{version: "17"}, want: keys{version: "17"},
			report: "has PostgreSQL 15, but the fleet has 17"},
		"a copy of another version": {before: "=broken .stale=older", keys: keys{version: "17"},
			report: "primary's image\nkeeps its old database in"},

		"the copy runs": {environ: streaming, before: "=ours .stale=older", after: "=ours", keys: keys{copying: "me"},
			want: keys{copying: ""}},
		"the copy does not run yet": {before: "=copied .stale=older", keys: keys{copying: "me"}, want: keys{copying: "me"},
			report: "new copy has not started"},
		"another database runs": {environ: streaming, before: "=other .stale=older", after: "=other .kept=older",
			keys: keys{initialize: "2"}, report: "15/patroni.kept"},
		"a second database is kept": {environ: streaming, before: "=ours .kept=other .stale=unreadable",
			after: "=ours .kept=unreadable .kept.~1~=other", report: "15/patroni.kept.~1~"},
		"the fleet has another database": {environ: behind, before: "=ours", keys: keys{initialize: "2"}, report: "15/patroni."},
		"a power cut ended a deletion":   {environ: streaming, before: "=ours .replaced=older", after: "=ours"},
		"a deletion fails": {environ: streaming + " NO_RM=1", before: "=ours .replaced=begun .stale=older",
			after: "=ours .replaced=older .replaced.~1~=begun", keys: keys{copying: "me"}, want: keys{copying: ""}},

		"the position of a running replica": {environ: behind, before: "=ours", keys: keys{leader: ""},
			report: "position 5000000000, from about Friday"},
		"the position of a stopped database": {before: "=begun .stale=older", keys: keys{leader: ""},
			report: "position 4294967456, from about Monday"},
		"no primary, and the copy does not start": {before: "=broken .stale=older", keys: keys{leader: ""},
			report: "15/patroni.stale"},
		"the owner chooses a copy that does not start": {before: "=copied .stale=older", keys: keys{leader: "", promote: "me"},
			want: keys{failover: ""}, report: "15/patroni.stale"},
		"the owner chooses another fleet's database": {before: "=begun .stale=foreign", keys: keys{leader: "", promote: "me"},
			want: keys{failover: ""}, report: "not the fleet's current one"},
		"the chosen board runs no Patroni": {environ: "RUNS=waiting NO_PATRONI=1", before: "=ours",
			keys: keys{leader: "", promote: "me"}, want: keys{failover: "", promote: "me"}, report: "Patroni is not running"},
		"the chosen board cannot delete its copy": {environ: "NO_RM=1", before: "=unsynced .stale=older",
			after: "=older .replaced=unsynced", keys: keys{leader: "", promote: "me"}, calls: "kill stop start",
			report: "is starting its database"},
		"the primary is lost during the copy": {before: "=begun .stale=older", keys: keys{leader: ""}, want: keys{failover: ""},
			report: "there is no primary"},
		"the owner chooses another board": {environ: behind, before: "=ours", keys: keys{leader: "", promote: "you"},
			want: keys{failover: "", promote: "you"}, report: "there is no primary"},
		"the owner chooses the old database": {before: "=begun .stale=older", after: "=older",
			keys: keys{leader: "", promote: "me", copying: "me"}, want: keys{failover: "", promote: "me", copying: ""},
			calls: "kill stop start", report: "is starting its database"},
		"the chosen database runs": {environ: "RUNS=waiting", before: "=older", keys: keys{leader: "", promote: "me"},
			want: keys{failover: `{"member":"me"}`, promote: ""}, report: "is becoming the primary"},
		"the owner chooses although there is a primary": {before: "=begun .stale=older", keys: keys{promote: "me"},
			want: keys{failover: "", promote: ""}, report: "is copying"},
		"the primary": {environ: "RUNS=primary", before: "=ours", keys: keys{leader: "me", version: "14"},
			want: keys{version: "15"}, calls: "slots"},

		"a power cut early in a copy": {verb: "before-start", before: "=begun .stale=older", after: ".stale=older"},
		"a power cut late in a copy":  {verb: "before-start", before: "=unsynced .stale=older", after: ".stale=older"},
		"a deletion is interrupted": {verb: "before-start", environ: "NO_RM=1", before: "=unsynced .stale=older",
			after: ".replaced=unsynced .stale=older"},
		"a power cut before a copy":    {verb: "before-start", before: ".stale=older"},
		"a power cut after a copy":     {verb: "before-start", before: "=copied .stale=older"},
		"a power cut after pg_rewind":  {verb: "before-start", before: "=rewound .stale=other"},
		"damage without an older copy": {verb: "before-start", before: "=unreadable"},
		"an unknown command":           {verb: "status", environ: behind, before: "=ours", fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			for program, text := range replicaStandIns {
				write(t, root+"/bin/"+program, "#!/bin/sh\n"+text+"\n", 0o755)
			}
			write(t, root+"/config.yml", "name: \"me\"\n", 0o644)
			write(t, root+"/calls", "", 0o644)
			const report = "/cards/postgresql/replicas/me"
			stored := keys{leader: "primary", initialize: "1", report: "an earlier report"}
			maps.Copy(stored, c.keys)
			for key, value := range stored {
				if value != "" {
					write(t, root+"/etcd"+key, value, 0o644)
				}
			}
			data := root + "/15/patroni"
			for directory := range strings.FieldsSeq(c.before) {
				suffix, kind, _ := strings.Cut(directory, "=")
				write(t, data+suffix+"/kind", kind, 0o644)
				run(t, nil, "sh", "-ec", `cd "$0"; mkdir global; `+databaseFixtures[kind], data+suffix)
			}

			script := strings.NewReplacer("/usr/lib/postgresql/$version", root, "/etc/patroni", root,
				"/run/muster-setup", root+"/run").Replace(read(t, "applications/postgresql/sbin/muster-replica"))
			cmd := exec.CommandContext(t.Context(), "bash", "-c", script, "muster-replica", cmp.Or(c.verb, "check"), data)
			cmd.Env = append(strings.Fields(c.environ), "ROOT="+root, "PATH="+root+"/bin:"+os.Getenv("PATH"))
			if out, err := cmd.CombinedOutput(); (err != nil) != c.fails {
				t.Errorf("the script ended with %v:\n%s", err, out)
			}

			var after []string
			directories, _ := filepath.Glob(data + "*")
			for _, directory := range directories {
				after = append(after, strings.TrimPrefix(directory, data)+"="+read(t, directory+"/kind"))
			}
			if got, want := strings.Join(after, " "), cmp.Or(c.after, c.before); got != want {
				t.Errorf("the board has %q, want %q", got, want)
			}
			if got := strings.Join(strings.Fields(read(t, root+"/calls")), " "); got != c.calls {
				t.Errorf("the calls are %q, want %q", got, c.calls)
			}
			value := func(key string) string {
				text, _ := os.ReadFile(root + "/etcd" + key)
				return string(text)
			}
			for key, want := range c.want {
				if got := value(key); got != want {
					t.Errorf("%s is %q, want %q", key, got, want)
				}
			}
			if chosen := exists(root + "/run/chosen"); chosen != (value(failover) != "") {
				t.Errorf("the board may be promoted after a restore: %t, but the failover key is %q", chosen, value(failover))
			}
			if c.verb != "" || c.fails {
				return
			}
			if got := value(report); !strings.Contains(got, c.report) || c.report == "" && got != "" {
				t.Errorf("the report is %q, want %q", got, c.report)
			}
		})
	}
}
