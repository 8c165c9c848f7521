package packaging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// setupBoard is a folder in which the setup's scripts keep a board's files up to date.
type setupBoard struct {
	t    *testing.T
	root string
}

// newSetupBoard has a copy of the package's setups, whose paths all lead into the folder.
func newSetupBoard(t *testing.T) setupBoard {
	b := setupBoard{t, t.TempDir()}
	run(t, nil, "cp", "-R", "applications", b.root+"/package")
	paths := strings.NewReplacer(" /usr/local/sbin/muster-postgresql first-seal", " true", `--group="$group"`, "",
		" /usr/local/", " "+b.root+"/usr/local/", " /etc/systemd/", " "+b.root+"/etc/systemd/",
		"/etc/patroni/", b.root+"/etc/patroni/")
	write(t, b.root+"/package/files.sh", paths.Replace(read(t, "applications/files.sh")), 0o644)
	write(t, b.root+"/package/postgresql/config.sh", paths.Replace(read(t, "applications/postgresql/config.sh")), 0o644)
	return b
}

// does runs a function of the setup, and returns the files that it reports as edited.
func (b setupBoard) does(function string) string {
	b.t.Helper()
	edited := run(b.t, nil, "sh", "-euc", `package=$0/package state=$0/state runtime=$0/run application=postgresql
name=pi data=/var/lib/postgresql/99/patroni bin=/usr/lib/postgresql/99/bin
mkdir -p $state $runtime; rm -f $runtime/edited
systemctl() { :; }; secret() { echo "$1"; }; agent() { [ "$1" != env ] || echo 'etcd3: {}'; }
. $package/files.sh; . $package/postgresql/config.sh
`+function+"; cat $runtime/edited 2>/dev/null || true", b.root)
	return strings.TrimSpace(strings.ReplaceAll(edited, b.root, ""))
}

// cardOfRelease returns what a release's PostgreSQL card writes to a path, or "".
func cardOfRelease(t *testing.T, commit, path string) string {
	t.Helper()
	dir := t.TempDir()
	return run(t, nil, "sh", "-ec", `git -C .. archive "$0" packaging | tar -xC "$2"; "$2/packaging/applications.sh" "$2"
sed -n 's/^    //; \,^\(save \|cat >\)'"$1"' .*<<,,/^END$/p' "$2/postgresql/user-data" | sed '1s/.*<</cat <</' >"$2/write"
name=pi data=/var/lib/postgresql/99/patroni bin=/usr/lib/postgresql/99/bin etcd='etcd3: {}' api=postgresql/api \
	superuser=postgresql/superuser replicator=postgresql/replicator sh "$2/write"`, commit, path, dir)
}

func TestSetupUpdatesTheFilesOfEveryRelease(t *testing.T) {
	need(t, "git", "openssl")
	fresh := newSetupBoard(t)
	fresh.does("update_files; write_config $config")
	paths := strings.Fields(run(t, nil, "find", fresh.root+"/usr", fresh.root+"/etc/systemd", "-type", "f"))
	for _, commit := range []string{"46ae6d4", "01dedfe", "571f567", "ec34fd1", "e424eb2", "920c247"} {
		t.Run(commit, func(t *testing.T) {
			b := newSetupBoard(t)
			b.moveReleasedHashes()
			const config = "/etc/patroni/config.yml"
			for _, path := range append(paths, fresh.root+config) {
				path = strings.TrimPrefix(path, fresh.root)
				if strings.Contains(path, "muster-postgresql") {
					continue
				}
				if text := cardOfRelease(t, commit, path); text != "" {
					write(t, b.root+path, text, 0o644)
				}
			}
			if edited := b.does("update_files; update_config"); edited != "" {
				t.Errorf("these count as edited: %s", edited)
			}
			run(t, nil, "diff", "-r", fresh.root+"/usr", b.root+"/usr")
			run(t, nil, "diff", "-r", fresh.root+"/etc/systemd", b.root+"/etc/systemd")
			if got, want := b.localSettings(), fresh.localSettings(); got != want {
				t.Errorf("the configuration is\n%s\nwant\n%s", got, want)
			}
		})
	}
}

func (b setupBoard) moveReleasedHashes() {
	path := b.root + "/package/postgresql/released.sha256"
	write(b.t, path, strings.ReplaceAll(read(b.t, path), "  /", "  "+b.root+"/"), 0o644)
}

// localSettings leaves out the comments, and the part of the configuration that only creates a database.
func (b setupBoard) localSettings() string {
	return strings.ReplaceAll(run(b.t, nil, "sed", "/^bootstrap:/,$d; /^ *#/d", b.root+"/etc/patroni/config.yml"), b.root, "")
}

func TestSetupKeepsAnEditedFile(t *testing.T) {
	const path = "/usr/local/sbin/muster-dump"
	b := newSetupBoard(t)
	file, source := b.root+path, b.root+"/package/postgresql/sbin/muster-dump"
	for _, step := range []struct {
		name, does            string
		want, offered, edited string
	}{
		{"the first version", `echo one >"$1"`, "one", "", ""},
		{"an upgrade", `echo two >"$1"`, "two", "", ""},
		{"the owner edits", `echo mine >"$0"`, "mine", "", ""},
		{"another upgrade", `echo three >"$1"`, "mine", "three", path},
		{"a reboot", "", "mine", "three", path},
		{"the owner declines", `rm "$0.new"`, "mine", "", ""},
		{"a further upgrade", `echo four >"$1"`, "mine", "four", path},
		{"the owner accepts", `mv "$0.new" "$0"`, "four", "", ""},
		{"a rollback", `echo two >"$1"`, "two", "", ""},
		{"the owner deletes it", `rm "$0"`, "two", "", ""},
		{"a file with the data directory", `echo @DATA@ >"$1"`, "/var/lib/postgresql/99/patroni", "", ""},
		{"it names another version", `sed -i s/99/15/ "$0"`, "/var/lib/postgresql/99/patroni", "", ""},
	} {
		run(t, nil, "sh", "-ec", step.does, file, source)
		edited := b.does("update_files")
		offered, _ := os.ReadFile(file + ".new")
		got := [3]string{strings.TrimSpace(read(t, file)), strings.TrimSpace(string(offered)), edited}
		if want := [3]string{step.want, step.offered, step.edited}; got != want {
			t.Fatalf("%s: the file, the offer and the report are %q, want %q", step.name, got, want)
		}
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o755 {
		t.Errorf("the script is not executable: %v, %v", info, err)
	}
}

func TestSetupMigratesOnlyItsOwnLinesOfTheConfiguration(t *testing.T) {
	need(t, "git", "openssl")
	const path = "/etc/patroni/config.yml"
	released := cardOfRelease(t, "920c247", path)
	for name, c := range map[string]struct {
		old, edit string
		kept      bool
	}{
		"another setting":    {"    ttl: 20\n", "    ttl: 30\n    synchronous_mode: true\n", false},
		"another rule":       {"all all peer\n", "all all peer\n    - host shop app 10.1.0.0/16 md5\n", false},
		"another parameter":  {"1GB}", "1GB, shared_buffers: 1GB}", true},
		"another subnet":     {"all all samenet", "all all 10.0.0.0/8", true},
		"an own pre_promote": {"  pg_hba:", "  pre_promote: /opt/fence\n  pg_hba:", true},
	} {
		t.Run(name, func(t *testing.T) {
			b := newSetupBoard(t)
			before := strings.Replace(released, c.old, c.edit, 1)
			write(t, b.root+path, before, 0o640)
			edited := b.does("update_config")
			after := read(t, b.root+path)
			if (after == before) != c.kept || (edited == path) != c.kept || !strings.Contains(after, c.edit) {
				t.Fatalf("%q is reported, and the configuration is\n%s", edited, after)
			}
			secured := after
			if c.kept {
				secured = read(t, b.root+path+".new")
			}
			if !strings.Contains(secured, "hostssl all all") || !strings.Contains(secured, `ssl: "on"`) {
				t.Errorf("the new configuration lacks TLS:\n%s", secured)
			}

			// The owner takes the change back, or declines it.
			write(t, b.root+path, before, 0o640)
			run(t, nil, "rm", "-f", b.root+path+".new")
			if edited := b.does("update_config"); edited != "" || read(t, b.root+path) != before {
				t.Errorf("the migration is repeated, and reports %q", edited)
			}
		})
	}
}

// The tables are in Python, like the code that they test.
func TestPostgreSQLDecisions(t *testing.T) {
	need(t, "python3")
	library, err := filepath.Abs("applications/postgresql/lib")
	if err != nil {
		t.Fatal(err)
	}
	run(t, []string{"PYTHONPATH=" + library}, "python3", "-B", "postgresql_decisions_test.py")
}
