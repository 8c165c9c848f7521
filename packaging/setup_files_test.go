package packaging

import (
	"os"
	"strings"
	"testing"

	"muster/internal/testbuild"
)

// setupBoard is a folder that stands in for a board whose PostgreSQL is set up.
type setupBoard struct {
	t    *testing.T
	root string
}

func newSetupBoard(t *testing.T) setupBoard {
	need(t, "git")
	b := setupBoard{t, t.TempDir()}
	write(t, b.root+"/etc/patroni/config.yml", "  bin_dir: /usr/lib/postgresql/99/bin\n  pre_promote: "+b.root+
		"/usr/local/sbin/muster-postgresql may-promote\n", 0o644)
	write(t, b.root+"/done", "", 0o644)
	return b
}

// update runs the update of a commit's setup, or today's for "", with all its paths leading into the folder. It returns
// the files that the setup reports as edited.
func (b setupBoard) update(commit string) string {
	b.t.Helper()
	edited := run(b.t, nil, "sh", "-euc", `package=$0/package state=$0/state runtime=$0/run finished=$0/done application=postgresql
rm -rf $package; mkdir -p $package $state $runtime
if [ -z "$1" ]; then cp -R applications/* $package; else git -C .. archive $1:packaging/applications | tar -xC $package; fi
sed -i -E "s,([ =\"'])/(usr/local|etc/systemd|etc/patroni|var/backups|var/lib/muster-),\1$0/\2,g; s/--group=[^ ]*//" \
	$package/*.sh $package/postgresql/*.sh*
systemctl() { [ "${2-}" != is-enabled ] || [ ! -e $0/disabled ]; }; chown() { :; }
. $package/files.sh; . $package/postgresql/setup.sh
update; cat $runtime/edited 2>/dev/null || true`, b.root, commit)
	return strings.TrimSpace(strings.ReplaceAll(edited, b.root, ""))
}

// files lists the board's programs and units with their hashes.
func (b setupBoard) files() string {
	return run(b.t, nil, "sh", "-c", `cd "$0"; find usr etc/systemd -type f | sort | xargs sha256sum`, b.root)
}

// cardOfRelease returns what a release's PostgreSQL card writes to a path, or "".
func cardOfRelease(t *testing.T, commit, path string) string {
	t.Helper()
	dir := t.TempDir()
	return run(t, nil, "sh", "-ec", `git -C .. archive "$0" packaging | tar -xC "$2"; "$2/packaging/applications.sh" "$2"
sed -n 's/^    //; \,^\(save \|cat >\)'"$1"' .*<<,,/^END$/p' "$2/postgresql/user-data" | sed '1s/.*<</cat <</' >"$2/write"
data=/var/lib/postgresql/99/patroni bin=/usr/lib/postgresql/99/bin sh "$2/write"`, commit, path, dir)
}

func TestSetupRetiresTheScriptsOfEveryRelease(t *testing.T) {
	fresh := newSetupBoard(t)
	fresh.update("")
	for _, commit := range []string{"46ae6d4", "01dedfe", "571f567", "ec34fd1", "e424eb2", "920c247"} {
		b := newSetupBoard(t)
		for line := range strings.Lines(read(t, "applications/postgresql/released.sha256")) {
			if fields := strings.Fields(line); len(fields) == 2 && !exists(b.root+fields[1]) {
				if text := cardOfRelease(t, commit, fields[1]); text != "" {
					write(t, b.root+fields[1], text, 0o644)
				}
			}
		}
		if b.files() == fresh.files() || !exists(b.root+"/etc/systemd/system/patroni.service.d/muster.conf") {
			t.Fatalf("%s has written:\n%s", commit, b.files())
		}
		if edited := b.update(""); edited != "" || b.files() != fresh.files() {
			t.Errorf("after %s, %q count as edited, and the board has:\n%s", commit, edited, b.files())
		}
	}
}

func TestSetupGoesToAndFromTheOldestRelease(t *testing.T) {
	fresh, b := newSetupBoard(t), newSetupBoard(t)
	fresh.update("")
	b.update(testbuild.OldestRelease)
	released := b.files()
	write(t, b.root+"/state/locked-out", "x", 0o600)
	for _, step := range []struct{ commit, want string }{{"", fresh.files()}, {testbuild.OldestRelease, released}, {"", fresh.files()}} {
		if edited := b.update(step.commit); edited != "" || b.files() != step.want {
			t.Fatalf("with %q, %q count as edited, and the board has:\n%s\nwant:\n%s", step.commit, edited, b.files(), step.want)
		}
	}
	if read(t, b.root+"/var/lib/muster-postgresql/locked-out") != "x" || exists(b.root+"/state/no-dumps") {
		t.Error("the service would end all sessions again, or save no dumps")
	}
}

func TestSetupKeepsTheOwnersEdits(t *testing.T) {
	const (
		units  = "/etc/systemd/system/"
		script = "/usr/local/sbin/muster-postgresql"
	)
	b := newSetupBoard(t)
	b.update(testbuild.OldestRelease)
	for _, path := range []string{script, units + "muster-dump.timer", units + "patroni.service.d/muster.conf"} {
		write(t, b.root+path, read(t, b.root+path)+"# mine\n", 0o644)
	}
	write(t, b.root+"/disabled", "", 0o644)
	for range 2 {
		if edited := b.update(""); edited != script+".edited\n"+units+"muster-dump.timer.edited" {
			t.Fatalf("these are reported: %q", edited)
		}
	}
	own := read(t, b.root+units+"patroni.service.d/muster-own.conf")
	if !strings.Contains(read(t, b.root+script+".edited"), "mine") || !strings.Contains(own, "mine") || strings.Contains(own, "muster-replica") {
		t.Errorf("the edits are lost, or Patroni still needs the old script:\n%s", own)
	}
	if info, err := os.Stat(b.root + script); err != nil || info.Mode() != 0o755 || !exists(b.root+"/state/no-dumps") {
		t.Errorf("the guard is not executable, or the dumps are turned on again: %v, %v", info, err)
	}
	run(t, nil, "sh", "-c", `find "$0" -name '*.edited' -delete`, b.root)
	if edited := b.update(""); edited != "" {
		t.Errorf("after their deletion, these are reported: %q", edited)
	}
}
