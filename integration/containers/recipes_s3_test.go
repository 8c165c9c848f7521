package containers

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/outside"
)

const (
	s3Recipe = "s3.md"
	// afterLoss is the heading of the part of a recipe that is typed on new boards.
	afterLoss = "After the loss of all cards"
	// The recipe's reader fills in an endpoint. Here it is a MinIO in the lab's own network.
	exampleEndpoint = "https://s3.example.com"
	s3Address       = boards.Switch + ":9000"
	// readerConfig is the rclone.conf on the reader's own computer.
	readerConfig = "[s3]\ntype = s3\nprovider = Other\nenv_auth = false\nendpoint = http://" + s3Address +
		"\naccess_key_id = owner\nsecret_access_key = owner-secret\n"
)

// fetched returns a directory of the cache, which a script fills the first time.
func fetched(t *testing.T, name, script string) string {
	t.Helper()
	dir := filepath.Join(cacheDir, name)
	script = `set -e; [ ! -e "$1/complete" ] || exit 0; rm -rf "$1"; ` + script + `; touch "$1/complete"`
	if err := sh(script, dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

// prepareS3 does what the recipe leaves to its reader: a server with a bucket, an access key with the recipe's policy,
// and a key for age, which it returns.
func prepareS3(t *testing.T, f *Fleet) (key string) {
	t.Helper()
	boards.RequireMicromamba(t)
	bin := filepath.Join(fetched(t, "minio-1",
		`micromamba create -q -y -p "$1" -c conda-forge minio-server minio-client`),
		"bin")
	home := t.TempDir()
	command := func(ctx context.Context, program string, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, filepath.Join(bin, program), args...)
		cmd.Dir, cmd.Env = home, []string{"HOME=" + home, "PATH=/usr/bin:/bin", "MINIO_UPDATE=off",
			"MINIO_CALLHOME_ENABLE=off", "MINIO_BROWSER=off", "MINIO_ROOT_USER=owner",
			"MINIO_ROOT_PASSWORD=owner-secret",
			"MC_HOST_lab=http://owner:owner-secret@" + s3Address}
		return cmd
	}
	server := command(context.Background(), "minio", "server", "--quiet", "--address", s3Address, "data")
	if err := f.lab.AtSwitch(server.Start); err != nil {
		t.Fatal(err)
	}
	stop := func() error { _, _ = server.Process.Kill(), server.Wait(); return nil }
	f.lab.OnDemolition(stop)
	t.Cleanup(func() { _ = stop() }) // before its directory is removed
	if err := os.WriteFile(filepath.Join(home, "policy.json"), program(t, s3Recipe, "json"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{"mb --ignore-existing lab/muster-lab", "admin user add lab ACCESS-KEY SECRET-KEY",
		"admin policy create lab upload policy.json", "admin policy attach lab upload --user ACCESS-KEY"} {
		outside.Eventually(t, "mc "+args, time.Minute, func(ctx context.Context) error {
			return f.lab.AtSwitch(func() error {
				if out, err := command(ctx, "mc", strings.Fields(args)...).CombinedOutput(); err != nil {
					return fmt.Errorf("%w: %s", err, out)
				}
				return nil
			})
		})
	}
	all := f.Boards()
	key = must(t, all[0], "age-keygen") + "\n"
	_, public, _ := strings.Cut(key, "# public key: ")
	for _, b := range all {
		b.WriteFile("/root/lab.pub", []byte(strings.Fields(public)[0]+"\n"), 0o644)
	}
	return key
}

// exportsToS3 exports a new revision from one board, and wants all boards to know of it.
func exportsToS3(ctx context.Context, _ *Fleet, up []*Board) error {
	if _, err := try(ctx, up[0], "agent", "etcdctl", "put", "exported", rand.Text()); err != nil {
		return err
	}
	if _, err := try(ctx, up[0], "systemctl", "start", "muster-export"); err != nil {
		return err
	}
	for _, b := range up {
		s, err := view(ctx, b)
		if err != nil {
			return err
		}
		if a := s.BackupAge; a == nil || !a.Exported || a.Copy.Board != up[0].Hostname() ||
			a.Copy.Age == nil || *a.Copy.Age >= 60 {
			return fmt.Errorf("board %d knows of no fresh export on %s: %+v", b.Index, up[0].Hostname(), a)
		}
	}
	return nil
}

// mustRecoverFromS3 exports more data than rclone would stream in one part, loses all cards, and types the rest of the recipe.
func mustRecoverFromS3(t *testing.T, f *Fleet, profile []byte, key string) {
	all := f.Boards()
	first := all[0]
	must(t, first, "bash", "-ec",
		"for i in $(seq 8); do head -c 900000 /dev/urandom | agent etcdctl put large/$i; done")
	outside.Eventually(t, "the last export", takeOver, func(ctx context.Context) error {
		return exportsToS3(ctx, f,
			all)
	})
	const sum = "set -o pipefail; { agent etcdctl get --prefix large/; agent etcdctl get exported; } | sha256sum"
	before := must(t, first, "bash", "-c", sum)
	if _, why, code := first.Exec(t.Context(), "rclone", "--config=/etc/muster-export/rclone.conf", "--retries=1",
		"lsf",
		"s3:muster-lab"); code == 0 || !strings.Contains(why, "AccessDenied") {
		t.Errorf("a board lists the bucket: exit %d, %s", code, why)
	}

	for _, b := range all {
		b.PowerCut()
		b.Wipe()
	}
	f.PowerOn()
	for _, b := range all {
		b.WriteFile("/root/lab.yaml", profile, 0o600) // it only joins, like that of "agent card"
		must(t, b, "agent", "join", "--profile", "/root/lab.yaml", "--no-wait")
	}
	await(t, "the new boards wait", all, outside.InState("found/never"), outside.SeesAlive(len(all)))
	// The first board stands in for the reader's own computer.
	first.WriteFile("/root/lab.key", []byte(key), 0o600)
	first.WriteFile("/root/rclone.conf", []byte(readerConfig), 0o600)
	for _, o := range steps(readRecipe(t, s3Recipe), afterLoss) {
		command := "umask 022; export RCLONE_CONFIG=/root/rclone.conf\n" + o.command
		if err := obey(t.Context(), first, "/root", command); err != nil {
			t.Fatal(err)
		}
	}
	if mode := must(t, first, "stat", "-c", "%a", "/root/lab.db.gz"); mode != "600" {
		t.Errorf("the decrypted snapshot has the mode %s", mode)
	}
	for _, b := range all {
		outside.Eventually(t, b.Hostname()+" has the old keys", takeOver, func(ctx context.Context) error {
			if after, err := try(ctx, b, "bash", "-c", sum); err != nil || after != before {
				return fmt.Errorf("their sum is %s, want %s: %w", after, before, err)
			}
			return nil
		})
	}
	awaitPlaces(t, "recovered from the bucket", 3, all...)
}
