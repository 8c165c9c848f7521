package releases

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
)

// storedRollouts is what one board knows and keeps of past rollouts.
type storedRollouts struct {
	Edition, Applied int64
	Setting          string // the lines of `agent profile show` that the edition has changed
	Journal          struct {
		Requests []struct{ ID, Text, Signature string }
		Failures []struct{ ID, Board, Why string }
	}
	Files []string // checksum and path of the agent's packages and of root's files
}

func readRollouts(f *fleet.Fleet) (all []storedRollouts) {
	f.T.Helper()
	for _, b := range f.Boards() {
		var p struct {
			State            string
			Informed         bool
			Edition, Applied int64
		}
		f.Eventually("nothing rolls", func(ctx context.Context) error {
			out, _, _ := b.Run(ctx, "rollout", "-o", "json")
			if json.Unmarshal([]byte(out), &p) != nil || !p.Informed || p.State != "idle" && p.State != "failed" {
				return fmt.Errorf("%s: %s", b.Hostname, out)
			}
			return nil
		})
		s := storedRollouts{Edition: p.Edition, Applied: p.Applied,
			Setting: f.Must(b, "sh", "-c", "agent profile show | grep -o -e 'max_txn_ops: [0-9]*' -e '^zones: {\"[^}]*}'"),
			Files: slices.Collect(strings.Lines(f.Must(b, "sh", "-c", "cd /var/lib && "+
				"find muster/packages muster-upgrade -type f ! -name 'probation*' -exec cksum {} + | sort -k 3")))}
		var file struct{ Journal json.RawMessage }
		if err := json.Unmarshal([]byte(f.Must(b, "cat", fleet.StateDir+"rollout.json")), &file); err != nil {
			f.T.Fatal(err)
		}
		if err := json.Unmarshal(file.Journal, &s.Journal); err != nil {
			f.T.Fatal(err)
		}
		all = append(all, s)
	}
	return all
}

// releasedAgent is the agent of a release, which plays each version of the recorded upgrades.
type releasedAgent struct {
	commit  string // the version that it was linked with
	program []byte
}

// version returns a Debian version that is as long as the commit, so that it can take its place in the program.
func (a releasedAgent) version(n int) string { return fmt.Sprintf("0.%0*d", len(a.commit)-2, n) }

func (a releasedAgent) write(t *testing.T, path string, n int) {
	if err := os.WriteFile(path, bytes.ReplaceAll(a.program, []byte(a.commit), []byte(a.version(n))), 0o755); err != nil {
		t.Fatal(err)
	}
}

// rootTools gives a board a dpkg database, packages without files in the three versions of its arguments, and a
// systemctl that only starts the guard and the probation. The first package is installed, and the third cannot be.
const rootTools = `
mkdir -p /tmp/bin /tmp/deb/DEBIAN /var/lib/dpkg/updates /var/lib/dpkg/info /etc/systemd/system/multi-user.target.wants
touch /var/lib/dpkg/status
cat > /tmp/bin/systemctl <<'END'
#!/bin/sh
[ "$1" = restart ] && shift || exit 0
for unit; do
	[ ! -e "/tmp/$unit.pid" ] || kill "$(cat "/tmp/$unit.pid")" 2>&-
	$(sed -n 's/^ExecStart=//p' "/etc/systemd/system/$unit") >/dev/null 2>&1 &
	echo $! >"/tmp/$unit.pid"
done
END
package() {
	printf '%s\n' 'Package: muster' "Version: $2" "Architecture: $(dpkg --print-architecture)" 'Installed-Size: 1' \
		'Etcd-Version: 3.7.0' 'Maintainer: nobody' 'Description: no files' > /tmp/deb/DEBIAN/control
	printf '#!/bin/sh\n%s\n' "$3" > /tmp/deb/DEBIAN/postinst
	chmod 755 /tmp/bin/systemctl /tmp/deb/DEBIAN /tmp/deb/DEBIAN/postinst
	dpkg-deb -Zxz --no-uniform-compression --build /tmp/deb /tmp/$1.deb
}
package 1 "$1" true
package 2 "$2" 'agent service restart --no-wait'
package 3 "$3" false
dpkg --install /tmp/1.deb`

// recordRollouts gives the fleet an edition, a signed upgrade that passes, and one that fails on its first board.
// install replaces the boards' program by a version.
func recordRollouts(f *fleet.Fleet, a releasedAgent, install func(n int)) {
	r, first := &rollout.Rig{Fleet: f}, f.Board(1)
	shown := f.Must(first, "agent", "profile", "show")
	edit := strings.NewReplacer("max_txn_ops: 128", "max_txn_ops: 500",
		"zones: {}", "zones: {left: [board1], right: [board2]}")
	first.WriteFile("/tmp/new.yaml", []byte(edit.Replace(shown)), 0o600)
	said := r.Expect(first, 0, nil, "profile", "apply", "/tmp/new.yaml", "--yes")
	if !strings.Contains(said, "revision 1") {
		f.T.Fatalf("the settings were not applied: %s", said)
	}
	for _, b := range f.Boards() {
		f.Must(b, "sh", "-ec", rootTools, "sh", a.version(1), a.version(2), a.version(3))
	}
	for i, outcome := range []string{"idle", "failed"} {
		f.Must(first, "sh", "-ec", fmt.Sprintf(`agent rollout sign --key /tmp/owner.key --cluster lab --serial %d \
			--new /tmp/%[1]d.deb --from /tmp/%d.deb > /tmp/order; agent rollout start /tmp/order --yes --no-wait`, i+2, i+1))
		for _, b := range f.Boards() {
			f.Must(b, "cp", "/usr/local/bin/agent", "/tmp/bin/agent")
			f.Eventually("root is asked", func(context.Context) error {
				_, err := b.ReadFile("/run/muster/order.json")
				return err
			})
		}
		install(2)
		followRequest(f, f.Boards())
		r.AwaitState(outcome, "", f.Boards()...)
		f.Await("the second version runs", f.Boards(), outside.Settled(3, 0), outside.Each(func(s outside.Status) error {
			if s.Board.Version != a.version(2) {
				return fmt.Errorf("%s runs %s", s.Board.Name, s.Board.Version)
			}
			return nil
		}))
	}
}

// followRequest does the work of muster-upgrade.service.
func followRequest(f *fleet.Fleet, on []*boards.Board) {
	ctx, cancel := context.WithTimeout(f.T.Context(), 3*fleet.Patience)
	defer cancel()
	var roots sync.WaitGroup
	for _, b := range on {
		roots.Go(func() {
			stdout, stderr, _ := b.Exec(ctx, "sh", "-c", "PATH=/tmp/bin:$PATH agent rollout follow")
			f.T.Logf("%s: %s%s", b.Hostname, stdout, stderr)
		})
	}
	roots.Wait()
}
