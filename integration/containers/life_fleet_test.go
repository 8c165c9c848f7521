package containers

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/integration/workload"
)

const (
	// Only what lasts ten minutes or more by default is shortened.
	lifeReplaceAfter = 2 * time.Minute
	lifeTimes        = "heal: {replace_after: 2m}\nbackup: {every: 5m}\n"
	// lifePatience is for the longest rollout: six gates of two minutes, and a board's timeout.
	lifePatience = 25 * time.Minute

	lifeApplication = "127.0.0.1:8008"
	lifeKeys        = 300 // below data/
	lifeQuota       = 32  // MiB
)

// life is a fleet of unequal boards with a writer.
type life struct {
	*Fleet
	t      *testing.T
	owner  *owner
	born   time.Time
	typing sync.WaitGroup // the owner's command under way

	laptop *Board
	remote bool // this episode's command comes from the laptop

	all     []*Board         // without the laptop
	in      []*Board         // the boards that have joined
	speed   map[*Board]int   // of the state directory's disk, in bytes a second; 0: any
	memory  map[string]int64 // by host name, in bytes
	version string
	raised  bool   // the quota
	leader  *Board // when the fleet was last whole

	writer   *workload.Writer
	identity atomic.Pointer[tls.Config]
	checked  time.Time       // up to when the gaps between writes were checked
	excused  []workload.Span // in which the rig may have taken the quorum

	episodes, cuts int
	reported       bool // a board has reported a failure in this episode
}

func newLife(t *testing.T, r *rand.Rand) *life {
	l := &life{t: t, owner: newOwner(t), version: firstVersion, speed: map[*Board]int{},
		memory: map[string]int64{}}
	l.Fleet = New(t, 7, installed(t, suite(t)))
	l.all, l.laptop = l.Boards()[:6], l.Board(7)
	l.laptop.PowerOn()
	logRolloutsOnFailure(t, l.Fleet)
	t.Cleanup(l.typing.Wait)
	for _, b := range l.all {
		memory := []int64{512, 1024, 4096}[r.IntN(3)]
		l.memory[b.Hostname()] = memory << 20
		b.wired.LimitMemory(memory << 20)
		l.speed[b] = []int{0, 10_000_000, slowCard}[r.IntN(3)]
		l.note("%s: %d MiB, a card of %d bytes a second", b.Hostname(), memory, l.speed[b])
	}
	l.in = slices.Clone(l.all[:5])
	for _, b := range l.in {
		l.flash(b)
	}
	lines := drawProfile(r) + l.owner.keys
	l.note("profile:\n%s", lines)
	profile := fmt.Sprintf("cluster: lab\nsecret: mst1-%s\nboards: 5\n%s", secretOf(newProfile(t, l.in[0])), lines)
	for _, b := range l.in {
		b.WriteFile("/root/lab.yaml", []byte(profile), 0o600)
		must(t, b, "agent", "join", "--profile", "/root/lab.yaml", "--no-wait")
	}
	awaitPlaces(t, "founded", 3, l.in...)
	if r.IntN(2) == 0 {
		l.note("access control is off")
		must(t, l.in[0], "agent", "access", "off")
	}
	l.startWriter()
	l.born, l.checked = time.Now(), time.Now()
	l.settle()
	return l
}

// drawProfile returns the optional lines of the profile.
func drawProfile(r *rand.Rand) string {
	maybe := func(lines string) string { return []string{"", lines}[r.IntN(2)] }
	return lifeTimes + "rollout:\n  probation: 5m\n" + maybe("  checks: [\"http://"+lifeApplication+"/\"]\n") +
		fmt.Sprintf("etcd:\n  quota: %dMiB\n", lifeQuota) + maybe("  history: 2m\n") +
		maybe("zones: {left: [board1, board2], right: [board3, board4], desk: [board5, board6]}\n") +
		maybe("voters_prefer: [board5]\n") + maybe("never_vote: [board2]\n") + maybe("page: {listen: \"0.0.0.0:7980\"}\n")
}

// lifeUnits are what a board has beside Muster: an application, a kernel that writes back files within half a minute,
// and a memory limit that the agent can see. systemd-nspawn shows none of cgroup v1.
var lifeUnits = map[string]string{
	"app.socket": "[Socket]\nListenStream=" + lifeApplication + "\nAccept=yes\n[Install]\nWantedBy=sockets.target\n",
	"app@.service": "[Unit]\nCollectMode=inactive-or-failed\n[Service]\nStandardInput=socket\n" +
		`ExecStart=/bin/sed -un '/^.$$/{s|.|HTTP/1.0 204 OK\\n|p;q}'` + "\n",
	"writeback.service": "[Service]\nExecStart=/bin/sh -c 'while sleep 30; do sync -f / /var/lib/muster; done'\n" +
		"[Install]\nWantedBy=multi-user.target\n",
	"memory.service": "[Unit]\nBefore=muster.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\n" +
		"ExecStart=-/bin/mount -t cgroup -o memory,X-mount.mkdir cgroup /sys/fs/cgroup/memory\n" +
		"[Install]\nWantedBy=multi-user.target\n",
}

// flash gives a board a new card with the fleet's version, and boots it.
func (l *life) flash(b *Board) {
	b.PowerCut()
	b.Wipe()
	b.GiveCard()
	b.GiveDisk(1024)
	for name, text := range lifeUnits {
		b.WriteFile("/etc/systemd/system/"+name, []byte(text), 0o644)
	}
	l.powerOn(b)
	if l.version != firstVersion {
		b.CopyFile(onBoard(l.version), debPath(l.t, l.version), 0o644)
		must(l.t, b, "dpkg", "--install", onBoard(l.version))
	}
	must(l.t, b, "sh", "-c",
		"systemctl enable --now app.socket writeback.service memory.service && systemctl restart muster && sync -f /")
}

func (l *life) powerOn(b *Board) {
	b.PowerOn()
	b.LimitDisk(l.speed[b])
}

// startWriter starts a client on another machine, whose certificates follow the fleet's secret.
func (l *life) startWriter() {
	l.renewIdentity()
	config := &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &l.identity.Load().Certificates[0], nil
		},
		InsecureSkipVerify: true, // VerifyConnection takes the present authority instead
		VerifyConnection: func(s tls.ConnectionState) error {
			trust := x509.VerifyOptions{Roots: l.identity.Load().RootCAs, Intermediates: x509.NewCertPool()}
			for _, link := range s.PeerCertificates[1:] {
				trust.Intermediates.AddCert(link)
			}
			_, err := s.PeerCertificates[0].Verify(trust)
			return err
		},
	}
	const putLimit = 3 * time.Second
	var urls []string
	for _, b := range l.all {
		urls = append(urls, "https://"+net.JoinHostPort(b.Address(), "2379"))
	}
	client, err := workload.Client(l.t.Context(), l.lab.Dial, config, putLimit, urls)
	if err != nil {
		l.t.Fatal(err)
	}
	l.writer = workload.Start(l.t, client,
		workload.Terms{Workers: 1, Pause: 250 * time.Millisecond, Limit: putLimit, Overlap: true})
}

func (l *life) renewIdentity() {
	b := l.in[0]
	identity, err := workload.Identity(must(l.t, b, "agent", "env"), b.ReadFile)
	if err != nil {
		l.t.Fatal(err)
	}
	l.identity.Store(identity)
}

// onAll returns a check that a script succeeds on every board of the fleet.
func (l *life) onAll(script string) func(context.Context) error {
	return func(ctx context.Context) error {
		for _, b := range l.in {
			if _, err := try(ctx, b, "bash", "-eo", "pipefail", "-c", script); err != nil {
				return err
			}
		}
		return nil
	}
}

// other returns a board of the fleet that is not b.
func (l *life) other(b *Board) *Board {
	return l.in[slices.IndexFunc(l.in, func(o *Board) bool { return o != b })]
}
