package laptop

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// ownerOfOne is the owner of a fleet with a single board.
func ownerOfOne(t *testing.T, p fleet.Profile) owner {
	f := fleet.New(t, 2)
	o := owner{on: f.Pick(1)}
	p.Cluster, p.Boards, p.Voters, p.HealthyFor = "lab", 1, 1, time.Second
	o.profile, o.Roles = f.Found(p, o.on...)
	o.Laptop = terminal.NewLaptop(f, f.Board(2), o.profile)
	o.types("agent wait --for writes $P && agent etcdctl $P put key saved", 0)
	return o
}

// replaceCards gives every board a new card, with the laptop's profile as "agent card" writes it.
func (o owner) replaceCards() []outside.Status {
	o.Fleet.T.Helper()
	for _, b := range o.on {
		b.PowerCut()
		b.Wipe()
	}
	for _, b := range o.on {
		b.PowerOn()
	}
	p := o.profile
	p.JoinOnly = true
	o.Fleet.Join(p.YAML(), o.on...)
	return o.Fleet.Await("the new boards wait", o.on, outside.SeesAlive(len(o.on)), outside.InState("found/never"))
}

func (o owner) revision() int64 {
	o.Fleet.T.Helper()
	said := o.types("agent etcdctl $P get key -w fields", 0, "Revision")
	revision, err := strconv.ParseInt(regexp.MustCompile(`"Revision" : (\d+)`).FindStringSubmatch(said)[1], 10, 64)
	if err != nil {
		o.Fleet.T.Fatal(err)
	}
	return revision
}

// TestLaptop_RebuildBringsBackSettings follows the status of new boards whose profile is older than the fleet's settings.
func TestLaptop_RebuildBringsBackSettings(t *testing.T) {
	testtier.Extended(t)
	const token = "d1c5a7e0token"
	o := newOwner(t, 4)
	f := o.Fleet
	o.types("agent wait --for writes $P && agent etcdctl $P put key saved", 0)
	o.types("agent profile set $P --yes backup.to=/mnt/backup etcd.quota=1GiB alert.ping=http://127.0.0.1:9/"+token, 0)
	o.Says("rm -f lab.db; agent snapshot save --profile lab.yaml lab.db && grep -ac "+token+" lab.db", 0, "verified")
	o.types("agent etcdutl snapshot status lab.db && ! grep -a mst1- lab.db", 0)
	o.replaceCards()

	status := o.types("agent status $P || true", 0, "agent recover")
	if strings.Contains(status, "All is well") {
		t.Error("the status of boards without a cluster says that all is well")
	}
	command := strings.Replace(o.hinted(fleet.Unwrapped(status), "agent recover "), "FOLDER", "lab.db", 1)
	said := o.types(command+" --check", 0, "backup.to", "/mnt/backup", "alert.ping", "1GiB")
	if shown := o.types("agent profile show $P", 0); strings.Contains(shown, "/mnt/backup") {
		t.Error("--check has changed the settings")
	}
	said += o.types(command+" --yes", 0, "/mnt/backup", "The new cluster is running")
	f.Within(2*fleet.Patience).Await("the new cluster", o.on, outside.Settled(3, 1))
	for _, b := range o.on {
		o.patiently().Says("agent profile show --profile lab.yaml"+asking(b), 0, "/mnt/backup", "quota: 1GiB", "127.0.0.1:9")
		said += b.Log() + f.Must(b, "sh", "-c", "agent snapshot list -o json && agent events && agent env --format json")
	}
	if strings.Contains(said, token) {
		t.Error("the token of alert.ping was shown")
	}
	o.Says("agent etcdctl --profile lab.yaml get key", 0, "saved")
}

// TestLaptop_RebuildKeepsWhatTheLaptopSaw recovers three times from one snapshot. The revocation is the laptop's last
// command before the last loss.
func TestLaptop_RebuildKeepsWhatTheLaptopSaw(t *testing.T) {
	testtier.Long(t)
	o := ownerOfOne(t, fleet.Profile{})
	o.types("for a in web thief; do agent cert issue $a --role app/:rw --out $a $P; done", 0)
	o.types("agent snapshot save lab.db $P", 0)
	o.types("agent recover --from lab.db --replace --yes $P", 0)
	o.types("cp lab.db again.db; agent recover --from again.db --replace --yes $P", 0)
	before := o.revision()
	o.types("agent cert revoke thief $P", 0)
	o.replaceCards()

	said := o.types("agent recover --from lab.db --yes $P", 0, "The new cluster is running")
	if after := o.revision(); after <= before {
		t.Errorf("the revision went from %d to %d", before, after)
	}
	get := func(name string) string {
		return fmt.Sprintf("agent etcdctl --endpoints %s --cacert %[2]s/ca.pem --cert %[2]s/cert.pem --key %[2]s/key.pem "+
			"--command-timeout 3s get app/key && echo served", fleet.ClientURLs(o.on)[0], name)
	}
	o.Says(get("web"), 0, "served")
	o.types(get("thief"), 1, "latest balancer error") // the member closes the connection before or after the client's first write
	o.types("agent cert list $P | grep thief", 0, "revoked")
	if !strings.Contains(said, "stay revoked: thief.") {
		t.Error("the recovery did not name the later revocation")
	}
}

// TestLaptop_RebuildFromTheStick uses a laptop that has never seen the fleet, so the stick itself must be up to date.
// No key is written after the first copy.
func TestLaptop_RebuildFromTheStick(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, map[string]string{"mkfs.ext4": "e2fsprogs", "setpriv": "util-linux"})
	o := ownerOfOne(t, fleet.Profile{})
	f, b := o.Fleet, o.Leader
	f.Must(b, "sh", "-c", "mkfs.ext4 -q /run/stick 256M && mount -o loop /run/stick /mnt")
	o.types("agent cert issue thief --role app/:rw --out thief $P && agent snapshot save $P", 0)
	awaitCopyWith := func(text string) {
		f.Eventually("a copy with "+text, func(ctx context.Context) error {
			if _, errs, code := b.Exec(ctx, "sh", "-c", "zcat /mnt/*/*.db.gz | grep -aq '"+text+"'"); code != 0 {
				return fmt.Errorf("there is none: %s", errs)
			}
			return nil
		})
	}
	o.types("agent profile set backup.to=/mnt --yes $P", 0)
	awaitCopyWith(`"backup.to":"[^,]*/mnt`)
	o.types("agent cert revoke thief $P", 0)
	awaitCopyWith(`"revoked":1`)
	f.Eventually("one extra snapshot stays", func(ctx context.Context) error {
		if out, _, _ := b.Exec(ctx, "sh", "-c", "ls /mnt/*/*.db.gz"); len(strings.Fields(out)) != 2 {
			return fmt.Errorf("the stick has %s", out)
		}
		return nil
	})
	o.WriteFile("/tmp/stick.tar", []byte(f.Must(b, "tar", "-C", "/mnt", "-c", ".")), 0o600)
	f.Must(b, "umount", "/mnt")
	o.replaceCards()

	// The laptop's user cannot read the board's files. The test runs the hint as root, with a sudo that does nothing.
	o.types("mkdir stick home && tar -C stick -xf stick.tar && cp lab.yaml home/ && chown -R 4321 home", 0)
	const asUser = "HOME=/tmp/home XDG_CACHE_HOME= TMPDIR=/tmp/home setpriv --reuid 4321 --regid 4321 --clear-groups " +
		"agent recover --profile home/lab.yaml --yes --from "
	hint := o.hinted(o.types(asUser+"stick", 1, "permission denied"), "mkdir ")
	o.types(`HOME=/tmp/home; sudo() { "$@"; }; id() { echo 4321; }; `+hint, 0)
	o.types("cd home/muster-backup && head -c 900 $(ls */*.db.gz | tail -1) > cut-short && echo notes > README", 0)
	o.types(asUser+"home/muster-backup", 0, "skipping home/muster-backup/cut-short", "backup.to", "The new cluster is running")
	o.types("agent cert list $P | grep thief", 0, "revoked")
	o.types("agent etcdctl $P get key && agent profile show $P", 0, "saved", "/mnt")
}
