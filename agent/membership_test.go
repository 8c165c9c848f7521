package agent

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"muster/agent/internal/monitor"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

func TestOneOperationAtATime(t *testing.T) {
	a := &Agent{changer: memberChanger{task: newTask()}, board: board{log: zerolog.Nop()}}
	o := &a.changer
	defer o.workers.Wait()
	ran, release := make(chan string, 3), make(chan struct{})
	begin := func(name string) {
		o.begin(t.Context(), func(ctx context.Context) outcome {
			if at, ok := ctx.Deadline(); !ok || time.Until(at) > operationTimeout {
				t.Errorf("%s is not bounded", name)
			}
			ran <- name
			<-release
			return outcome{err: errListChanged}
		})
	}
	begin("first")
	begin("second")
	close(release)
	a.handleChangeResult(<-o.results)
	begin("third")
	a.handleChangeResult(<-o.results)
	close(ran)
	var names []string
	for name := range ran {
		names = append(names, name)
	}
	if !slices.Equal(names, []string{"first", "third"}) || o.busy {
		t.Errorf("ran %q, busy %v", names, o.busy)
	}
}

func TestOperationEndsWithTheAgent(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	o := &memberChanger{task: newTask()}
	o.begin(ctx, func(ctx context.Context) outcome { <-ctx.Done(); return outcome{err: ctx.Err()} })
	cancel()
	o.workers.Wait() // nobody takes the result
	if out := <-o.results; !errors.Is(out.err, context.Canceled) {
		t.Errorf("got %v", out.err)
	}
}

func TestOperateWithoutAMember(t *testing.T) {
	out := changeMembership(t.Context(), monitor.Target{Cluster: "c"},
		bootstrap.Action{Do: bootstrap.Remove, Target: "m"})
	if out.err == nil || out.list != nil || out.action.Do != bootstrap.Remove {
		t.Errorf("%+v", out)
	}
	out = changeMembership(t.Context(), monitor.Target{Cluster: "c", Endpoints: []string{"https://127.0.0.1:1"},
		Files: etcd.TLSFiles{CA: "/nowhere"}}, bootstrap.Action{Do: bootstrap.Remove})
	if out.err == nil || out.list != nil {
		t.Errorf("with no certificate to read: %+v", out)
	}
}

// listed returns a member list entry with these peer URLs.
func listed(id string, urls ...string) etcd.Member {
	m := etcd.Member{ID: id, PeerURLs: urls}
	if len(urls) > 0 {
		m.PeerURL = urls[0]
	}
	return m
}

func TestAddressIsConfirmedByAListReadAfterwards(t *testing.T) {
	const url = "https://10.0.0.9:2380"
	list := func(id string, urls ...string) *etcd.MemberList {
		return &etcd.MemberList{ClusterID: "c",
			Members: []etcd.Member{listed("m0", "https://10.0.0.8:2380"), listed(id, urls...)}}
	}
	update := bootstrap.Action{Do: bootstrap.Update, Target: "m1", PeerURL: url}
	another := update
	another.Target = "m2"
	f := &fleet{profile: loadProfile(t, loopbackProfile(t, 3, 3, loopback(t, 1)[0])),
		address: address{ip: netip.MustParseAddr("10.0.0.9")}, monitor: monitor.NewCluster("")}
	for name, c := range map[string]struct {
		out       outcome
		confirmed bool
	}{
		"listed":              {outcome{action: update, list: list("m1", url)}, true},
		"not read":            {outcome{action: update}, false},
		"still elsewhere":     {outcome{action: update, list: list("m1", "https://10.0.0.7:2380")}, false},
		"at two places":       {outcome{action: update, list: list("m1", url, "https://10.0.0.7:2380")}, false},
		"not listed":          {outcome{action: update, list: list("m3", url)}, false},
		"it failed":           {outcome{action: update, list: list("m1", url), err: errors.New("no")}, false},
		"another stands here": {outcome{action: update, list: list("m1", url), err: etcd.ErrPeerURLTaken}, false},
		"another member's":    {outcome{action: another, list: list("m2", url)}, false},
		"not an update": {outcome{action: bootstrap.Action{Do: bootstrap.Promote, Target: "m1"},
			list: list("m1", url)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), disk: bootstrap.Disk{Member: "m1"},
				record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1",
					Past: bootstrap.Past{Readdressed: true}}}}, fleet: f,
				changer: memberChanger{task: newTask()}}
			if err := a.board.dir.Keep(&a.board.record, a.board.record); err != nil {
				t.Fatal(err)
			}
			a.changer.busy = true
			a.handleChangeResult(c.out)
			if a.board.record.Readdressed == c.confirmed || onDisk(t, a.board.dir).Readdressed == c.confirmed ||
				a.changer.busy {
				t.Errorf("in memory %v, on disk %v, busy %v", a.board.record.Readdressed, onDisk(t,
					a.board.dir).Readdressed,
					a.changer.busy)
			}
		})
	}
	a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), disk: bootstrap.Disk{Member: "m1"},
		record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1",
			Past: bootstrap.Past{Readdressed: true}}}}, fleet: f,
		changer: memberChanger{task: newTask()}}
	block(t, a.board.dir, "board.json")
	if a.handleChangeResult(outcome{action: update, list: list("m1", url)}); !a.board.record.Readdressed ||
		!strings.Contains(a.reports.failure, "board.json") {
		t.Errorf("confirmed without the disk: %v, %q", a.board.record.Readdressed, a.reports.failure)
	}
}

func TestOperationOutcomes(t *testing.T) {
	said := &lines{}
	a := &Agent{changer: memberChanger{task: newTask()}, board: board{log: zerolog.New(said)},
		reports: reporter{log: zerolog.New(said)}, fleet: &fleet{monitor: monitor.NewCluster("")}}
	add := bootstrap.Action{Do: bootstrap.Add, Board: "b", Life: "b1", PeerURL: "u"}
	list := etcd.MemberList{ClusterID: "c", Members: []etcd.Member{listed("m1")}}
	seat := bootstrap.Seat{Member: "m2", Board: "b", Life: "b1"}
	at := time.Now()
	a.handleChangeResult(outcome{action: add, list: &list, at: at, err: errListChanged})
	if r := a.fleet.monitor.Read(); !r.ListAt.Equal(at) || r.ClusterID != "c" || a.reports.failure != "" ||
		a.changer.seat != (bootstrap.Seat{}) || said.String() != "" {
		t.Errorf("%+v, %q, seat %v, said %s", r, a.reports.failure, a.changer.seat, said)
	}
	a.handleChangeResult(outcome{action: add, list: &etcd.MemberList{ClusterID: "c"}, at: at.Add(-time.Second),
		err: errors.New("no answer")})
	if r := a.fleet.monitor.Read(); len(r.Members) != 1 || a.reports.failure != "no answer" ||
		a.changer.seat != (bootstrap.Seat{}) {
		t.Errorf("%+v, %q, seat %v", r, a.reports.failure, a.changer.seat)
	}
	if a.handleChangeResult(outcome{action: add, seat: seat}); a.changer.seat != seat || a.reports.failure != "" ||
		!strings.Contains(said.String(), `"member_id":"m2"`) {
		t.Errorf("seat %v, %q, said %s", a.changer.seat, a.reports.failure, said)
	}
	a.fleet = nil
	a.handleChangeResult(outcome{action: add, list: &list, at: at.Add(time.Second)})
}

// quorum is one real member and the target for changes to it.
type quorum struct {
	conf   etcd.Config
	target monitor.Target
	client *etcd.Client
	own    string // ID of the member
}

func startQuorum(t *testing.T) quorum {
	t.Helper()
	r := supervisor.New([]string{"/proc/self/exe", "etcd"}, zerolog.New(t.Output()))
	t.Cleanup(func() {
		if err := r.Shutdown(); err != nil {
			t.Errorf("the child ended with %v", err)
		}
	})
	q := quorum{conf: aloneAt(t, loopback(t, 1)[0])}
	r.Start(t.Context(), q.conf, nil)
	awaitEtcd(t, r, "ready", r.Ready)
	var err error
	if q.client, err = etcd.Dial(etcd.ClientConfig{Endpoints: []string{q.conf.ClientURL}}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { q.client.Close() })
	first := q.list(t)
	q.own = first.Members[0].ID
	q.target = monitor.Target{Cluster: first.ClusterID, Local: q.conf.ClientURL, Endpoints: []string{q.conf.ClientURL}}
	return q
}

func (q quorum) list(t *testing.T) etcd.MemberList {
	t.Helper()
	l, err := q.client.Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// do runs a change against the current member list.
func (q quorum) do(t *testing.T, a bootstrap.Action) outcome {
	t.Helper()
	a.Members = members(q.list(t).Members)
	return changeMembership(t.Context(), q.target, a)
}

// url is where the member itself is listed.
func (q quorum) url(l *etcd.MemberList) string {
	if l == nil {
		return "no list"
	}
	for _, m := range l.Members {
		if m.ID == q.own && len(m.PeerURLs) == 1 {
			return m.PeerURLs[0]
		}
	}
	return "not listed"
}

func TestChangedListStopsAnOperation(t *testing.T) {
	q := startQuorum(t)
	first := q.list(t)
	begun := time.Now()
	update := bootstrap.Action{Do: bootstrap.Update, Target: q.own, PeerURL: strings.Replace(q.conf.PeerURL, ":2380",
		":3380", 1)}
	update.Members = []bootstrap.Member{{ID: q.own, PeerURL: "http://10.0.0.1:2380"}}
	out := changeMembership(t.Context(), q.target, update)
	if !errors.Is(out.err, errListChanged) || !isTransient(out.err) || out.list == nil ||
		!monitor.SameMembers(out.list.Members, first.Members) || out.at.Before(begun) {
		t.Errorf("on a list that is not the quorum's: %+v", out)
	}
	foreign := q.target
	foreign.Cluster = "feed"
	update.Members = members(first.Members)
	if out := changeMembership(t.Context(), foreign, update); out.err == nil || out.list != nil {
		t.Errorf("in another cluster: %+v", out)
	}
	if out := q.do(t, bootstrap.Action{Do: bootstrap.Start}); out.err == nil {
		t.Error("a start went through the quorum")
	}
	if now := q.list(t); !monitor.SameMembers(now.Members, first.Members) {
		t.Errorf("the list was changed to %+v", now)
	}
}

func TestOperate(t *testing.T) {
	q := startQuorum(t)
	elsewhere := strings.Replace(q.conf.PeerURL, ":2380", ":3380", 1)
	out := q.do(t, bootstrap.Action{Do: bootstrap.Add, Board: "b", Life: "b1", PeerURL: elsewhere})
	if out.err != nil || out.seat.Board != "b" || out.seat.Life != "b1" || out.seat.Member == "" || out.list == nil ||
		len(out.list.Members) != 2 {
		t.Fatalf("%+v", out)
	}
	seat := out.seat.Member
	if out := q.do(t, bootstrap.Action{Do: bootstrap.Promote, Target: seat}); !isTransient(out.err) {
		t.Errorf("a learner that never ran is promoted: %+v", out)
	}
	// The learner occupies this member's address.
	move := bootstrap.Action{Do: bootstrap.Update, Target: q.own, PeerURL: elsewhere}
	if out := q.do(t, move); !errors.Is(out.err, etcd.ErrPeerURLTaken) || !isTransient(out.err) ||
		q.url(out.list) != q.conf.PeerURL {
		t.Errorf("%+v, want the member where it was", out)
	}
	if out := q.do(t, bootstrap.Action{Do: bootstrap.Remove, Target: seat}); out.err != nil ||
		len(out.list.Members) != 1 {
		t.Fatalf("%+v", out)
	}
	for range 2 {
		if out := q.do(t, move); out.err != nil || q.url(out.list) != elsewhere {
			t.Errorf("%+v", out)
		}
	}
	for _, c := range []struct {
		do     bootstrap.Verb
		fenced bool
	}{{bootstrap.Fence, true}, {bootstrap.Unfence, false}} {
		out := q.do(t, bootstrap.Action{Do: c.do})
		if fenced, err := q.client.Fenced(t.Context()); out.err != nil || err != nil || fenced != c.fenced {
			t.Errorf("%s: %v, fenced %v (%v)", c.do, out.err, fenced, err)
		}
	}
}

// aloneAt is a cluster of one without TLS.
func aloneAt(t *testing.T, at netip.Addr) etcd.Config {
	peer := "http://" + netip.AddrPortFrom(at, 2380).String()
	return etcd.Config{Name: "one", Dir: filepath.Join(t.TempDir(), "etcd"), PeerURL: peer, ClientURL: "http://" +
		netip.AddrPortFrom(at, 2379).String(),
		InitialCluster: "one=" + peer, Token: "t", State: "new", Heartbeat: 50 * time.Millisecond,
		Election: 500 * time.Millisecond}
}

// TestRefusalIsToldWhenItLasts: only lasting refusals are reported.
func TestRefusalIsToldWhenItLasts(t *testing.T) {
	remove := bootstrap.Action{Do: bootstrap.Remove, Target: "m2",
		Members: []bootstrap.Member{{ID: "m2", Name: "pi-02"}}}
	other := remove
	other.Target = "m3"
	unhealthy := fmt.Errorf("remove member m2: %w", etcd.ErrUnhealthy)
	start := time.Now()
	for _, row := range []struct {
		name string
		then func(r *refusal)
		want bool
	}{
		{"it is refused still", func(r *refusal) {
			r.note(outcome{action: remove, err: unhealthy}, start.Add(11*time.Second))
		}, true},
		{"the list had changed once", func(r *refusal) {
			r.note(outcome{action: remove, err: errListChanged}, start.Add(5*time.Second))
		}, true},
		{"it is decided again", func(r *refusal) { r.decided(remove) }, true},
		{"it worked", func(r *refusal) { r.note(outcome{action: remove}, start.Add(time.Second)) }, false},
		{"it failed in another way", func(r *refusal) {
			r.note(outcome{action: remove, err: errors.New("no answer")}, start.Add(time.Second))
		}, false},
		{"another change is refused", func(r *refusal) {
			r.note(outcome{action: other, err: unhealthy}, start.Add(5*time.Second))
		}, false},
		{"another is decided", func(r *refusal) { r.decided(other) }, false},
		{"nothing is to be done", func(r *refusal) { r.decided(bootstrap.Action{Do: bootstrap.Wait}) }, false},
	} {
		var r refusal
		r.note(outcome{action: remove, err: unhealthy}, start)
		if got := r.explanation(start.Add(refusalExplainAfter - time.Second)); got != "" {
			t.Errorf("%s: told at once: %q", row.name, got)
		}
		row.then(&r)
		got := r.explanation(start.Add(refusalExplainAfter + 2*time.Second))
		if (got != "") != row.want || row.want && (!strings.Contains(got, "pi-02") ||
			!strings.Contains(got, "break the quorum")) {
			t.Errorf("%s: %q, want it told: %v", row.name, got, row.want)
		}
	}
}

func TestLastingRefusalBecomesAWarning(t *testing.T) {
	remove := bootstrap.Action{Do: bootstrap.Remove, Target: "m2", Members: []bootstrap.Member{{ID: "m2", Name: "pi-02"}}}
	wait := bootstrap.Action{Do: bootstrap.Wait}
	// Each letter is ten seconds: refused as unhealthy, refused for lack of permission, timed out, done, or not tried.
	for _, c := range []struct{ history, id, words string }{
		{"uuuuuu", "", ""},
		{"uuuuuuu", "refused/unhealthy", "refused to remove a member: member pi-02: it considers the cluster unhealthy"},
		{"ppppppp", "refused/change", "member pi-02: etcdserver: permission denied"},
		{"uu-uutu", "refused/unhealthy", "pi-02"},
		{"uu---uuuuuu", "", ""},
		{"uuuuuuu-", "refused/unhealthy", "pi-02"},
		{"uuuuuuu---", "", ""},
		{"uuuuuuud", "", ""},
		{"tttttttt", "", ""},
	} {
		var r refusal
		now := time.Now()
		for _, step := range c.history {
			now = now.Add(10 * time.Second)
			if step == '-' {
				r.decided(wait)
				continue
			}
			r.decided(remove)
			r.note(outcome{action: remove, err: map[rune]error{'u': etcd.ErrUnhealthy, 'p': rpctypes.ErrPermissionDenied,
				't': rpctypes.ErrTimeout}[step]}, now)
		}
		if got := r.warning(now); got.ID != c.id || !strings.Contains(got.Fault, c.words) {
			t.Errorf("%s: %s %q, want %s %q", c.history, got.ID, got.Fault, c.id, c.words)
		}
	}
}

func TestRefusedWords(t *testing.T) {
	for _, err := range []error{etcd.ErrUnhealthy, etcd.ErrNotInSync, etcd.ErrTooManyLearners, etcd.ErrPeerURLTaken,
		etcd.ErrNotLeader} {
		if refusalText(fmt.Errorf("promote: %w", err)) == "" || !isTransient(err) {
			t.Errorf("%v has no words", err)
		}
	}
	for _, err := range []error{nil, errListChanged, bootstrap.ErrRestartLockTaken, bootstrap.ErrNoRestartLock,
		errors.New("no answer")} {
		if got := refusalText(err); got != "" {
			t.Errorf("%v is no refusal, and says %q", err, got)
		}
	}
	add := bootstrap.Action{Do: bootstrap.Add, PeerURL: "https://10.0.0.4:2380"}
	if got := changeSubject(add); !strings.Contains(got, "10.0.0.4") {
		t.Errorf("about %q", got)
	}
}

// TestRefusalReachesTheObservation: memberChanger passes the refusal on without logging it.
func TestRefusalReachesTheObservation(t *testing.T) {
	said := &lines{}
	a := &Agent{changer: memberChanger{task: newTask()}, etcd: supervisor.New(nil, zerolog.Nop()),
		board: board{log: zerolog.New(said), dir: &statedir.Dir{}, disk: bootstrap.Disk{State: bootstrap.DiskEmpty,
			Hardware: bootstrap.MatchSame}}, reports: reporter{log: zerolog.New(said)}}
	promote := bootstrap.Action{Do: bootstrap.Promote, Target: "m2"}
	a.handleChangeResult(outcome{action: promote, err: etcd.ErrNotInSync})
	now := time.Now()
	if got := a.observe(now).Refused; got != "" {
		t.Errorf("at once: %q", got)
	}
	if got := a.observe(now.Add(refusalExplainAfter)).Refused; !strings.Contains(got, "m2: the learner has not caught up") {
		t.Errorf("after a while: %q", got)
	}
	if said.String() != "" {
		t.Errorf("it is logged: %s", said)
	}
}

// A temporary peer URL does not confirm this board's address.
func TestGivingWayDoesNotConfirmAnAddress(t *testing.T) {
	const away = "https://10.0.0.9:1"
	f := &fleet{profile: loadProfile(t, loopbackProfile(t, 3, 3, loopback(t, 1)[0])),
		address: address{ip: netip.MustParseAddr("10.0.0.9")}, monitor: monitor.NewCluster("")}
	a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), disk: bootstrap.Disk{Member: "m1"},
		record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1",
			Past: bootstrap.Past{Readdressed: true}}}}, fleet: f,
		changer: memberChanger{task: newTask()}}
	list := etcd.MemberList{ClusterID: "c", Members: []etcd.Member{listed("m1", away)}}
	a.handleChangeResult(outcome{action: bootstrap.Action{Do: bootstrap.Update, Target: "m1", PeerURL: away},
		list: &list,
		at:   time.Now()})
	if !a.board.record.Readdressed {
		t.Error("the quorum lists it at port 1, and its address counts as confirmed")
	}
}
