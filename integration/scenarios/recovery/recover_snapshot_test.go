package recovery

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/workload"
	"muster/internal/testtier"
)

const (
	restoreFile = "/etc/muster/restore.db"
	ownersFile  = "/etc/lab.db" // outlasts a wipe, like a file on a stick
)

// lostFleet is a fleet that has lost all cards, with what its owner and its applications still have.
type lostFleet struct {
	*fleet.Fleet
	profile      fleet.Profile
	snapshot     []byte
	revision     int64 // the highest that a client has seen
	lease        string
	web, revoked *tls.Config
}

// loseAllCards is a fleet in use that has lost all cards.
func loseAllCards(t *testing.T, n, voters int) *lostFleet {
	l, leader := fleetInUse(t, n, voters)
	l.lose(leader)
	return l
}

// fleetInUse founds a fleet, and gives it keys, a lease, access control, an application and a revoked certificate.
func fleetInUse(t *testing.T, n, voters int) (l *lostFleet, leader *boards.Board) {
	l = &lostFleet{Fleet: fleet.New(t, n)}
	p, c := l.Found(fleet.Profile{Cluster: "lab", Boards: n, Voters: voters})
	b := c.Leader
	l.profile = p
	l.Eventually("a key is written", l.Accepts(b, "app/old", "of before"))
	l.lease = strings.Fields(l.Etcdctl(b, "lease", "grant", "3600"))[1]
	l.Etcdctl(b, "put", "--lease", l.lease, "leased", "value")
	l.web, l.revoked = l.issue(b, "web"), l.issue(b, "thief")
	l.Must(b, "agent", "cert", "revoke", "thief")
	return l, b
}

// lose saves a snapshot through a board, writes on, and wipes every card.
func (l *lostFleet) lose(b *boards.Board) {
	l.T.Helper()
	l.save(b)
	l.StartOver()
}

// save saves a snapshot through a board, and writes on.
func (l *lostFleet) save(b *boards.Board) {
	l.T.Helper()
	l.Must(b, "agent", "snapshot", "save", "/run/lab.db")
	var err error
	if l.snapshot, err = b.ReadFile("/run/lab.db"); err != nil {
		l.T.Fatal(err)
	}
	l.Etcdctl(b, "put", "after the snapshot", "value")
	l.revision = revisionAt(l.Fleet, b)
}

func (l *lostFleet) issue(b *boards.Board, name string) *tls.Config {
	l.T.Helper()
	dir := "/run/" + name + "/"
	l.Must(b, "agent", "cert", "issue", name, "--role", "app/:rw", "--out", dir)
	identity, err := fleet.TLSFrom(b, dir+"ca.pem", dir+"cert.pem", dir+"key.pem")
	if err != nil {
		l.T.Fatal(err)
	}
	return identity
}

func revisionAt(f *fleet.Fleet, b *boards.Board) int64 {
	f.T.Helper()
	var answer struct{ Header struct{ Revision int64 } }
	if err := json.Unmarshal([]byte(f.Etcdctl(b, "get", "any", "-w", "json")), &answer); err != nil {
		f.T.Fatal(err)
	}
	return answer.Header.Revision
}

// through connects to one board's member, and calls use.
func (l *lostFleet) through(ctx context.Context, b *boards.Board, identity *tls.Config,
	use func(context.Context, *clientv3.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, fleet.PutLimit)
	defer cancel()
	c, err := workload.Client(ctx, l.Dial, identity, fleet.PutLimit, fleet.ClientURLs([]*boards.Board{b}))
	if err != nil {
		return err
	}
	defer c.Close()
	return use(ctx, c)
}

// bootApplications runs two applications against every board from now on. One writes as soon as anybody answers, and
// must find the old data then. The other has the revoked certificate, and must never get an answer, not even a denial.
func (l *lostFleet) bootApplications() (stop func()) {
	ctx, cancel := context.WithCancel(l.T.Context())
	var running sync.WaitGroup
	keepTrying := func(b *boards.Board, identity *tls.Config, use func(context.Context, *clientv3.Client) error) {
		running.Go(func() {
			for ctx.Err() == nil && l.through(ctx, b, identity, use) != nil {
				time.Sleep(50 * time.Millisecond)
			}
		})
	}
	for _, b := range l.Boards() {
		keepTrying(b, l.web, func(ctx context.Context, c *clientv3.Client) error {
			r, err := c.Txn(ctx).Then(clientv3.OpGet("app/old"), clientv3.OpPut("app/boot", "written")).Commit()
			if err == nil && r.Responses[0].GetResponseRange().Count != 1 {
				l.T.Errorf("%s served an application before the data was there", b.Hostname)
			}
			return err
		})
		keepTrying(b, l.revoked, func(ctx context.Context, c *clientv3.Client) error {
			_, err := c.Get(ctx, "app/old")
			if err != nil && !errors.Is(err, rpctypes.ErrPermissionDenied) {
				return err
			}
			l.T.Errorf("%s accepted the revoked certificate: %v", b.Hostname, err)
			return nil
		})
	}
	stop = func() { cancel(); running.Wait() }
	l.T.Cleanup(stop)
	return stop
}

// mustBeBack waits for the restored cluster and checks all that the snapshot was to bring back.
func (l *lostFleet) mustBeBack() fleet.Roles {
	l.T.Helper()
	c := l.Within(2*fleet.Patience).AwaitRoles("the restored cluster", l.Boards(),
		outside.Settled(l.profile.Voters, len(l.Boards())-l.profile.Voters), outside.Each(func(s outside.Status) error {
			if g := s.Cluster.Generation; g == nil || *g < 2 {
				return fmt.Errorf("%s is not in a restored cluster", s.Board.Name)
			}
			return nil
		}))
	for _, b := range l.Boards() {
		l.MustHold(b, "app/old", "of before")
		if list := l.Must(b, "agent", "cert", "list"); !slices.ContainsFunc(strings.Split(list, "\n"),
			func(line string) bool { return strings.Contains(line, "thief") && strings.Contains(line, "revoked") }) {
			l.T.Errorf("%s does not know the revoked certificate:\n%s", b.Hostname, list)
		}
	}
	if now := revisionAt(l.Fleet, c.Leader); now <= l.revision {
		l.T.Errorf("the revision is %d, and clients have seen %d", now, l.revision)
	}
	if said := l.Etcdctl(c.Leader, "lease", "timetolive", "--keys", l.lease); !strings.Contains(said, "[leased]") {
		l.T.Errorf("the lease: %s", said)
	}
	l.MustHold(c.Leader, "after the snapshot", "")
	for _, b := range c.Voters {
		l.Eventually("the application has its role and no more", func(ctx context.Context) error {
			return l.through(ctx, b, l.web, func(ctx context.Context, c *clientv3.Client) error {
				if err := fleet.PutOnce(ctx, c, "other"); !errors.Is(err, rpctypes.ErrPermissionDenied) {
					return fmt.Errorf("a key outside its role: %v", err)
				}
				return fleet.PutOnce(ctx, c, "app/new")
			})
		})
	}
	l.SameData(c.Leader)
	return c
}

// recoverFromFile requests the recovery on a board, waits for its end, and returns the exit code and all output.
func (l *lostFleet) recoverFromFile(b *boards.Board, flags ...string) (code int, said string) {
	l.T.Helper()
	b.WriteFile(ownersFile, l.snapshot, 0o600)
	args := append([]string{"recover", "--from", ownersFile, "--yes"}, flags...)
	stdout, stderr, code := b.Run(l.T.Context(), args...)
	l.T.Logf("%s: agent %s: exit %d\n%s%s", b.Hostname, strings.Join(args, " "), code, stdout, stderr)
	return code, stdout + stderr
}

func (l *lostFleet) mustRecoverFromFile(b *boards.Board, flags ...string) string {
	l.T.Helper()
	code, said := l.recoverFromFile(b, flags...)
	if code != 0 {
		l.T.Fatal("the recovery failed")
	}
	return said
}

// foundEmpty starts boards and waits until they have founded an empty cluster.
func (l *lostFleet) foundEmpty(on ...*boards.Board) fleet.Roles {
	l.T.Helper()
	l.Join(l.profile.YAML(), on...)
	return l.AwaitRoles("an empty cluster", on, outside.Whole(l.profile.Voters, len(on)-l.profile.Voters))
}

// TestRecover_AllCardsLost_FileOnTheLastBoard: nobody is at the keyboard, the snapshot is on the boot partition of the
// board that starts last, and applications write from the first moment on. Later that card is flashed again.
func TestRecover_AllCardsLost_FileOnTheLastBoard(t *testing.T) {
	testtier.Long(t)
	l := loseAllCards(t, 3, 3)
	stop := l.bootApplications()
	first, last := l.Pick(1, 2), l.Board(3)
	l.Join(l.profile.YAML(), first...)
	l.Await("two boards wait for the third", first, outside.SeesAlive(2))
	boot := func() {
		last.WriteFile("/run/card/boot/firmware/restore.db", l.snapshot, 0o600)
		last.WriteFile("/run/card/boot/firmware/muster.yaml", l.profile.YAML(), 0o600)
		t.Log(l.Must(last, "agent", "join", "--from-boot", "--boot-root", "/run/card"))
		last.Start("run")
	}
	boot()
	l.Await("the others wait for the snapshot", first, outside.WhySays("from a snapshot"))
	l.Show("while it is restored", l.Boards()...)
	c := l.mustBeBack()
	stop()
	l.MustHold(c.Leader, "app/boot", "written")
	l.Show("afterwards", l.Boards()...)
	l.MustNeverHaveHeld(l.Boards()...)

	cluster := l.Members(c.Leader).Cluster()
	last.PowerCut()
	last.Wipe()
	last.PowerOn()
	boot()
	l.Await("the flashed card joins the living cluster", l.Boards(), outside.Settled(3, 0), outside.OneCluster(cluster),
		outside.SaysNothingOf("restore.db"))
	l.MustHold(last, "app/boot", "written")
}

// TestRecover_AllCardsLost_OverAnEmptyCluster: the blank boards have founded a cluster, and the recovery is requested
// on the standby.
func TestRecover_AllCardsLost_OverAnEmptyCluster(t *testing.T) {
	testtier.Long(t)
	l := loseAllCards(t, 4, 3)
	c := l.foundEmpty(l.Boards()...)
	l.mustRecoverFromFile(c.Standbys[0])
	l.mustBeBack()
	l.Await("no write is missed", l.Boards(), diagnosis.Lacks("lost-writes", "unsure-writes"))
	l.Show("afterwards", l.Boards()...)
	l.MustNeverHaveHeld(l.Boards()...)
}

// TestRecover_AllCardsLost_BeforeFounding: one board is on, and gets the request. The others come while it works.
func TestRecover_AllCardsLost_BeforeFounding(t *testing.T) {
	testtier.Extended(t)
	l := loseAllCards(t, 4, 3)
	l.bootApplications()
	b := l.Board(1)
	l.Join(l.profile.YAML(), b)
	l.Await("it waits for the others", l.Pick(1), outside.InState("found/waiting"))
	ended := make(chan int, 1)
	go func() {
		code, _ := l.recoverFromFile(b)
		ended <- code
	}()
	l.Await("it has the request", l.Pick(1), outside.InState("recover"))
	l.Join(l.profile.YAML(), l.Pick(2, 3, 4)...)
	if code := <-ended; code != 0 {
		t.Fatal("the recovery failed")
	}
	l.mustBeBack()
	l.MustNeverHaveHeld(l.Boards()...)
}

// TestRecover_AllCardsLost_OverWrites: the new cluster has taken a write before the board with the file comes. Neither
// the file nor the plain command replaces it. With --replace on the leader the write stays in the archives.
func TestRecover_AllCardsLost_OverWrites(t *testing.T) {
	testtier.Long(t)
	l := loseAllCards(t, 4, 3)
	c := l.foundEmpty(l.Pick(1, 2, 3)...)
	l.Eventually("an application writes", l.Accepts(c.Leader, "early", "value"))
	late := l.Board(4)
	late.WriteFile(restoreFile, l.snapshot, 0o600)
	l.Join(l.profile.YAML(), late)
	l.Await("the late board tells of its file", l.Pick(4), outside.Reports("restore-file/too-late"))
	l.Show("with a file that came too late", late)
	if code, said := l.recoverFromFile(c.Leader); code != 5 || !strings.Contains(said, "clients have written to it") {
		t.Errorf("over a cluster with writes: exit %d", code)
	}
	if list := l.Must(c.Leader, "agent", "snapshot", "list"); strings.Contains(list, "from a file") {
		t.Errorf("the refused request left its file behind:\n%s", list)
	}
	said := l.Must(c.Leader, "agent", "restore", "--check", ownersFile)
	if t.Log(said); !strings.Contains(said, "users") || !strings.Contains(said, "agent recover --from "+ownersFile) {
		t.Error("a plain restore does not say what it leaves out")
	}
	l.Eventually("the cluster goes on", l.Accepts(c.Leader, "early", "last value"))

	l.mustRecoverFromFile(c.Leader, "--replace")
	l.mustBeBack()
	awaitOneLostKey(l.Fleet, l.Boards()...)
	l.Show("afterwards", l.Boards()...)
	l.MustHold(late, "early", "")
	for _, b := range c.Voters {
		archived := fleet.Archived(b)
		if len(archived) != 1 || !strings.Contains(l.Must(b, "agent", "salvage", archived[0]), "early") {
			t.Fatalf("%s has not kept the write: %v", b.Hostname, archived)
		}
	}
	l.Must(c.Leader, "agent", "restore", "--yes", "--missing", fleet.Archived(c.Leader)[0])
	l.MustHold(late, "early", "last value")
}

// TestRecover_AllCardsLost_FileAfterFounding: the board with the file comes after the others have founded a cluster,
// which nobody has written to.
func TestRecover_AllCardsLost_FileAfterFounding(t *testing.T) {
	testtier.Extended(t)
	l := loseAllCards(t, 4, 3)
	l.foundEmpty(l.Pick(1, 2, 3)...)
	l.Board(4).WriteFile(restoreFile, l.snapshot, 0o600)
	l.Join(l.profile.YAML(), l.Board(4))
	l.mustBeBack()
}

// TestRecover_AllCardsLost_PowerCuts: the mains fail when the boards have agreed, while the new data is made, and when
// it is in place. The three boards without the file are enough to found, and are always back first.
func TestRecover_AllCardsLost_PowerCuts(t *testing.T) {
	testtier.Extended(t)
	l := loseAllCards(t, 4, 3)
	l.bootApplications()
	holder, others := l.Board(1), l.Pick(2, 3, 4)
	holder.WriteFile(restoreFile, l.snapshot, 0o600)
	l.Join(l.profile.YAML(), holder)
	l.Await("the board with the file is up", l.Pick(1), outside.InState("found/waiting"))
	l.Join(l.profile.YAML(), others...)
	l.Await("all have agreed", l.Boards(), outside.Each(func(s outside.Status) error {
		if !s.Cluster.Founded {
			return fmt.Errorf("%s knows no plan", s.Board.Name)
		}
		return nil
	}))
	for _, reached := range []string{"board.json", "etcd.part", "etcd"} {
		l.Poll(2*time.Millisecond, func() bool { return fleet.Exists(holder, reached) })
		l.PowerCut()
		l.Return(others...)
		l.Await("the others wait for the board with the file", others, outside.SeesAlive(3),
			outside.InState("found/waiting"), outside.Says("snapshot"))
		l.Return(holder)
	}
	l.mustBeBack()
}

// TestRecover_AllCardsLost_UnusableFiles: a damaged file, or one of another fleet, never leads to an empty cluster. The
// boards go on when the file is replaced.
func TestRecover_AllCardsLost_UnusableFiles(t *testing.T) {
	testtier.Extended(t)
	l := loseAllCards(t, 3, 3)
	b, good := l.Board(2), l.snapshot
	damaged := slices.Clone(good)
	damaged[len(damaged)/2] ^= 1
	b.WriteFile(restoreFile, damaged, 0o600)
	other := l.profile
	other.Cluster = "other"
	l.Join(other.YAML(), l.Boards()...)
	l.Await("all hold", l.Boards(), outside.HoldsIn("found/waiting"))
	l.Await("the others point to it", fleet.Without(l.Boards(), l.Board(2)), outside.Reports("recover/file-of-another"))
	l.Await("the reason is told", l.Pick(2), outside.Reports("recover/file-broken"), outside.Says("checksum"))
	l.Show("with a damaged file", l.Pick(1, 2)...)
	l.snapshot = damaged
	if code, said := l.recoverFromFile(b); code != 1 || !strings.Contains(said, "checksum") {
		t.Errorf("a damaged file: exit %d", code)
	}

	l.snapshot = good
	b.WriteFile(restoreFile, good, 0o600)
	l.Await("the other fleet is named", l.Pick(2), outside.HoldsIn("found/waiting"),
		outside.Reports("recover/file-broken"), outside.Says(`"lab"`, "--other-fleet"))
	l.Await("nothing was founded", l.Boards(), outside.NothingFounded)
	if code, said := l.recoverFromFile(b); code != 5 || !strings.Contains(said, "--other-fleet") {
		t.Errorf("a file of another fleet: exit %d", code)
	}
	l.mustRecoverFromFile(b, "--other-fleet")
	l.Await("the other fleet has the data", l.Boards(), outside.Settled(3, 0))
	l.MustHold(l.Board(1), "app/old", "of before")
}

// TestRecover_AllCardsLost_AgainAndAgain: one board loses its card three times. The same snapshot is restored twice,
// and then one of the restored cluster. The revision never goes back.
func TestRecover_AllCardsLost_AgainAndAgain(t *testing.T) {
	testtier.Extended(t)
	l := loseAllCards(t, 1, 1)
	b := l.Board(1)
	l.foundEmpty(b)
	l.mustRecoverFromFile(b)
	l.mustBeBack()

	l.revision = revisionAt(l.Fleet, b)
	l.StartOver()
	b.WriteFile(restoreFile, l.snapshot, 0o600)
	l.Start(b)
	l.mustBeBack()

	l.lose(b)
	l.foundEmpty(b)
	l.mustRecoverFromFile(b)
	l.mustBeBack()
	if revision := revisionAt(l.Fleet, b); revision < 2e12 {
		t.Errorf("the third generation begins at revision %d", revision)
	}
}

// TestRecover_AllCardsLost_AfterARotation: the snapshot is from after a change of the secret. With the renewed profile
// all is as it was. The old one is refused, and both ways that the refusal names work.
func TestRecover_AllCardsLost_AfterARotation(t *testing.T) {
	testtier.Extended(t)
	l := loseAllCards(t, 1, 1)
	b := l.Board(1)
	l.foundEmpty(b)
	l.mustRecoverFromFile(b)
	l.ChangeSecret(b, "rotate", "--yes")
	l.Await("the next secret is used", l.Boards(), outside.SecretIs("next"))
	l.ChangeSecret(b, "rotate", "--finish", "--yes")
	l.Await("the old secret has ended", l.Boards(), outside.Settled(1, 0), outside.SecretIs("settled"))
	l.web = l.issue(b, "web")
	l.Must(b, "agent", "join", "--from-boot", "--boot-root", "/run/none")
	renewed, err := b.ReadFile("/etc/muster/profile.yaml")
	if err != nil {
		t.Fatal(err)
	}
	l.lose(b)

	b.WriteFile(restoreFile, l.snapshot, 0o600)
	l.Join(l.profile.YAML(), b)
	l.Await("the old secret is refused", l.Boards(), outside.HoldsIn("found/waiting"),
		outside.Reports("recover/file-broken"), outside.Says("old secret", "--other-fleet"))
	l.Show("with the old profile", b)
	if said := l.mustRecoverFromFile(b, "--other-fleet"); !strings.Contains(said, "lock expelled boards out") {
		t.Error("nothing says how to lock expelled boards out again")
	}
	l.Await("it has the data", l.Boards(), outside.Settled(1, 0))
	l.MustHold(b, "app/old", "of before")

	l.StartOver()
	l.foundEmpty(b)
	if code, said := l.recoverFromFile(b); code != 5 || !strings.Contains(said, "--instead") {
		t.Fatalf("with the old profile: exit %d", code)
	}
	l.StopAgent(b)
	b.WriteFile(fleet.ProfilePath, renewed, 0o600)
	b.Start("join", "--profile", fleet.ProfilePath, "--foreground", "--instead")
	l.Await("an empty cluster", l.Boards(), outside.Settled(1, 0))
	if said := l.mustRecoverFromFile(b); strings.Contains(said, "Warning") {
		t.Error("the renewed profile is warned of")
	}
	l.mustBeBack()
}

// TestRecover_AllCardsLost_AccessChoice: the snapshot is all that is left of the owner's choice. It counts in the same
// fleet, but not in another one with the same name.
func TestRecover_AllCardsLost_AccessChoice(t *testing.T) {
	testtier.Long(t)
	l := &lostFleet{Fleet: fleet.New(t, 1)}
	b := l.Board(1)
	l.profile, _ = l.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	l.Eventually("a key is written", l.Accepts(b, "app/old", "of before"))
	l.Must(b, "agent", "access", "off")
	l.lose(b)

	for _, on := range []bool{false, true} {
		b.WriteFile(restoreFile, l.snapshot, 0o600)
		l.Join(l.profile.YAML(), b)
		l.Await("the recovered cluster", l.Boards(), outside.Settled(1, 0))
		l.MustHold(b, "app/old", "of before")
		if said := l.Etcdctl(b, "auth", "status"); !strings.Contains(said, fmt.Sprint("Status: ", on)) {
			t.Errorf("access control should be on: %t, but etcd says: %s", on, said)
		}
		l.StartOver()
		l.profile.Secret = l.NewSecret()
	}
}

// TestRecover_AllCardsLost_WithoutTLS: nobody has root's password, so access control would lock everybody out.
func TestRecover_AllCardsLost_WithoutTLS(t *testing.T) {
	testtier.Long(t)
	l := &lostFleet{Fleet: fleet.New(t, 1)}
	b := l.Board(1)
	l.profile, _ = l.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	l.Eventually("a key is written", l.Accepts(b, "app/old", "of before"))
	l.lose(b)

	l.profile.NoTLS = true
	l.foundEmpty(b)
	if said := l.mustRecoverFromFile(b); !strings.Contains(said, "do not protect the restored keys") {
		t.Errorf("the command does not say that the keys are unprotected: %s", said)
	}
	l.MustHold(b, "app/old", "of before")
}

// TestRecover_AllCardsLost_SnapshotOfTheLastRelease: a file that fa232c7 wrote with "agent snapshot save" comes back
// with its user, and the owner hears that it lists no revoked certificates.
func TestRecover_AllCardsLost_SnapshotOfTheLastRelease(t *testing.T) {
	l := &lostFleet{Fleet: fleet.New(t, 1)}
	var err error
	if l.snapshot, err = os.ReadFile("testdata/snapshot-fa232c7.db.gz"); err != nil {
		t.Fatal(err)
	}
	b := l.Board(1)
	l.profile = fleet.Profile{Cluster: "lab", Secret: l.NewSecret(), Boards: 1, Voters: 1}
	l.foundEmpty(b)
	if said := l.mustRecoverFromFile(b); !strings.Contains(said, "revoked certificates will work again") {
		t.Error("what the snapshot lacks is not told")
	}
	l.MustHold(b, "app/old", "of before")
	if said := l.Must(b, "agent", "access", "list"); !strings.Contains(said, "web") {
		t.Errorf("the user is missing:\n%s", said)
	}
	if said := l.Etcdctl(b, "auth", "status"); !strings.Contains(said, "Status: true") {
		t.Errorf("access control: %s", said)
	}
}

// TestRecover_AllCardsLost_AnOldCardTurnsUp: one card was only mislaid, and has a write from after the snapshot. Its
// board joins the restored cluster, and every board reports that write, but nothing that clients have changed since.
func TestRecover_AllCardsLost_AnOldCardTurnsUp(t *testing.T) {
	testtier.Long(t)
	l, mislaid := fleetInUse(t, 3, 3)
	l.Etcdctl(mislaid, "put", "deleted", "before")
	l.Etcdctl(mislaid, "put", "changed", "before")
	l.save(mislaid)
	l.PowerCut()
	blank := fleet.Without(l.Boards(), mislaid)
	for _, b := range blank {
		b.Wipe()
	}
	l.profile.Seeds = []string{blank[0].Address()}
	l.Join(l.profile.YAML(), blank...)
	l.Await("two boards cannot found", blank, outside.SeesAlive(2))
	l.mustRecoverFromFile(blank[0])
	l.Eventually("a client changes a key", l.Accepts(blank[0], "changed", "since"))
	l.Etcdctl(blank[0], "del", "deleted")
	l.Join(l.profile.YAML(), mislaid)
	l.mustBeBack()
	restore := awaitOneLostKey(l.Fleet, mislaid)

	// The client repeats its write, so the hint finds nothing to do.
	l.Etcdctl(blank[0], "put", "after the snapshot", "value")
	l.Must(mislaid, "sh", "-c", restore+" --yes")
	l.MustHold(blank[0], "deleted", "")
	l.Await("the report ends", l.Boards(), diagnosis.Lacks("lost-writes"))
}

// TestSnapshots_StockEtcdRestoresThem: upstream's etcdutl and etcd take a snapshot that lists a revoked certificate,
// saved to a file or kept by a board, and find the owner's keys in it and no others.
func TestSnapshots_StockEtcdRestoresThem(t *testing.T) {
	testtier.Extended(t)
	l, b := fleetInUse(t, 1, 1)
	if err := errors.Join(fleet.Build("etcd", "go.etcd.io/etcd/server/v3"),
		fleet.Build("etcdutl", "go.etcd.io/etcd/etcdutl/v3")); err != nil {
		t.Fatal(err)
	}
	l.Etcdctl(b, "user", "add", "reader:for-the-test")
	l.Etcdctl(b, "user", "grant-role", "reader", "root")
	kept, _, _ := strings.Cut(l.Must(b, "agent", "snapshot", "save"), ":")
	if list := l.Must(b, "agent", "snapshot", "list", "-o", "json"); !strings.Contains(list, `"revoked": 1`) {
		t.Errorf("the snapshot that the board keeps lists no revoked certificate:\n%s", list)
	}
	l.Must(b, "sh", "-c", "gunzip <"+fleet.StateDir+"snapshots/"+kept+".db.gz >/run/kept.db")
	l.Must(b, "agent", "snapshot", "save", "/run/saved.db")
	for i, name := range []string{"kept", "saved"} {
		file, dir := "/run/"+name+".db", "/var/lib/"+name
		l.Must(b, "etcdutl", "snapshot", "status", file)
		l.Must(b, "etcdutl", "snapshot", "restore", file, "--data-dir", dir)
		client, peer := fmt.Sprintf("http://127.0.0.1:%d", 4000+i), fmt.Sprintf("http://127.0.0.1:%d", 4100+i)
		l.Must(b, "sh", "-c", fmt.Sprintf("etcd --data-dir %s --listen-client-urls %s --advertise-client-urls %[2]s "+
			"--listen-peer-urls %s >/run/%s.log 2>&1 &", dir, client, peer, name))
		l.Eventually("stock etcd has the keys", func(ctx context.Context) error {
			out, why, _ := b.Exec(ctx, "etcdctl", "--endpoints", client, "--user", "reader:for-the-test", "get", "",
				"--prefix", "--keys-only", fleet.SlowLogin)
			if !slices.Equal(strings.Fields(out), []string{"app/old", "leased"}) {
				return fmt.Errorf("keys %q, %s", out, why)
			}
			return nil
		})
	}
}

// awaitOneLostKey waits until every board reports that one of the holders has exactly one key that the cluster lacks,
// and returns the command that restores it.
func awaitOneLostKey(f *fleet.Fleet, holders ...*boards.Board) (restore string) {
	f.T.Helper()
	diagnosis.AwaitStatus(f, "every board counts one lost key", func(s diagnosis.Status) bool {
		return slices.ContainsFunc(s.LostWrites, func(w diagnosis.Loss) bool {
			exact := strings.Contains(w.Restore, "--after") // otherwise the count is an upper bound
			return w.Keys == 1 && exact &&
				slices.ContainsFunc(holders, func(b *boards.Board) bool { return b.Hostname == w.Name })
		})
	}, f.Boards()...)
	views := f.Await("every board warns", f.Boards(), outside.Reports("lost-writes"), outside.Advises("agent restore"),
		diagnosis.Lacks("writes/miscounted"))
	return diagnosis.Command(views[0].Steps(), "agent restore")
}
