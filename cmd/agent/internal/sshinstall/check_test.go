package sshinstall

import (
	"errors"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/provision"
	"muster/internal/problem"
	"muster/internal/wording"
	"muster/profiles"
)

func newProfile(t *testing.T, cluster string, boards int) *profiles.Profile {
	t.Helper()
	text, err := profiles.New(profiles.NewOptions{Cluster: cluster, Boards: boards})
	if err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Parse(cluster, text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// blank is a suitable host without Muster.
func blank() facts { return facts{arch: "arm64", systemd: 252, free: 1 << 30, writable: true} }

// installed has the package, and an idle agent.
func installed(version string) facts {
	f := blank()
	f.version, f.complete, f.active = version, true, true
	return f
}

// member is a voter of a cluster that has a quorum.
func member(p *profiles.Profile, version string) facts {
	f := installed(version)
	f.hasProfile = true
	f.secretHash = secretHash(p)
	f.profile = p
	f.fleet = new(p.Fleet())
	f.status = &control.Status{
		Board:   control.Board{Role: "voter", State: "run", Version: version},
		Fleet:   &control.Fleet{Cluster: p.Cluster, Secret: control.Secret{Name: p.SecretName()}},
		Cluster: control.Cluster{Founded: true, Quorum: new(true)},
	}
	return f
}

func (f facts) with(changes ...func(*facts)) facts {
	for _, change := range changes {
		change(&f)
	}
	return f
}

func stopped(f *facts)  { f.active, f.status = false, nil }
func hasLeft(f *facts)  { f.left = true }
func withEtcd(f *facts) { f.runsEtcd = true }
func halfDone(f *facts) { f.complete = false }

// mustRefuse requires a refusal with these words and a hint, or for "" no error.
func mustRefuse(t *testing.T, err error, words string) {
	t.Helper()
	switch {
	case words == "" && err == nil:
	case words == "", err == nil, !strings.Contains(err.Error(), words):
		t.Errorf("got %v, want %q", err, words)
	case exit.Of(err).Code != exit.Refused || exit.Of(err).Hint.String() == "":
		t.Errorf("%v is not a refusal with a hint: %+v", err, *exit.Of(err))
	}
}

func TestCheckHosts(t *testing.T) {
	for _, good := range []string{"pi1", "pi@pi1.local", "10.0.0.1", "root@fe80::1%eth0", "me@corp@pi",
		"ssh://pi@pi1:22", "fd00::22", "::1"} {
		if err := CheckHosts([]string{good, "other"}); err != nil {
			t.Errorf("%s: %v", good, err)
		}
	}
	for _, bad := range [][]string{nil, {""}, {"-oProxyCommand=x"}, {"pi@-v"}, {"-l@pi"}, {"pi@"}, {"@pi"}, {"pi1 pi2"},
		{"pi\n"}, {"pi\x1b"}, {"pi1", "pi2", "pi1"}} {
		if CheckHosts(bad) == nil {
			t.Errorf("%q was accepted", bad)
		}
	}
}

func TestCheckHosts_ExplainsHowToNameAPort(t *testing.T) {
	for _, host := range []string{"pi1:2222", "pi@10.0.0.1:22", "[fd00::1]:22"} {
		err := CheckHosts([]string{host})
		if err == nil || !strings.Contains(exit.Of(err).Hint.String(), "ssh://"+host) {
			t.Errorf("%s: %v", host, err)
		}
	}
}

func TestCheckSystem(t *testing.T) {
	own, namesake, other := newProfile(t, "lab", 3), newProfile(t, "lab", 3), newProfile(t, "other", 3)
	rotatesToOurs := func(f *facts) { f.status.Fleet.Secret.Next = own.SecretName() }
	recordsFormerSecret := func(f *facts) { f.fleet = new(namesake.Fleet()) }
	withoutProfile := func(f *facts) { f.hasProfile, f.secretHash, f.profile = false, "", nil }
	for name, test := range map[string]struct {
		host    facts
		refusal string
	}{
		"blank":             {blank(), ""},
		"no dpkg":           {blank().with(func(f *facts) { f.arch = "" }), "no dpkg"},
		"no systemd":        {blank().with(func(f *facts) { f.systemd = 0 }), "does not run systemd"},
		"Ubuntu 20.04":      {blank().with(func(f *facts) { f.systemd = 245 }), "systemd 245, but 247"},
		"Debian 11":         {blank().with(func(f *facts) { f.systemd = 247 }), ""},
		"plain etcd":        {blank().with(withEtcd), "already runs etcd"},
		"etcd, idle agent":  {installed("1.0").with(withEtcd), "already runs etcd"},
		"a member's etcd":   {member(own, "1.0").with(withEtcd), ""},
		"ejected":           {member(own, "1.0").with(stopped, withEtcd), "already runs etcd"},
		"without a package": {blank().with(func(f *facts) { f.ownUnit = true }), "without its package"},
		"stopped member":    {member(own, "1.0").with(stopped), ""},
		"other fleet":       {member(other, "1.0"), `cluster "other"`},
		"other, stopped":    {member(other, "1.0").with(stopped), `cluster "other"`},
		"other, only data":  {member(other, "1.0").with(stopped, withoutProfile), `cluster "other"`},
		"other, left":       {member(other, "1.0").with(hasLeft), `cluster "other"`},
		"other secret":      {member(namesake, "1.0"), "different secret"},
		"secret, stopped":   {member(namesake, "1.0").with(stopped), "different secret"},
		"secret, only data": {member(namesake, "1.0").with(stopped, withoutProfile), "different secret"},
		"our data":          {member(own, "1.0").with(stopped, withoutProfile), ""},
		"unreadable record": {blank().with(func(f *facts) { f.damaged = true }), "board.json is damaged"},
		"during a rotation": {member(namesake, "1.0").with(rotatesToOurs), ""},
		"after a rotation":  {member(own, "1.0").with(stopped, recordsFormerSecret), ""},
	} {
		t.Run(name, func(t *testing.T) { mustRefuse(t, checkSystem(test.host, own), test.refusal) })
	}
}

func TestPlanWork(t *testing.T) {
	own := newProfile(t, "lab", 3)
	offer := provision.Package{Version: "1.0", Size: 20 << 20, File: "muster.deb"}
	const (
		fresh   = "install Muster 1.0 (arm64), and join the fleet"
		nothing = "nothing to do, it already belongs to the fleet and runs Muster "
	)
	withoutCluster := func(f *facts) { f.fleet, f.status.Cluster = nil, control.Cluster{} }
	for name, test := range map[string]struct {
		host          facts
		plan, refusal string
	}{
		"blank":           {host: blank(), plan: fresh},
		"unknown space":   {host: blank().with(func(f *facts) { f.free = -1 }), plan: fresh},
		"full":            {host: blank().with(func(f *facts) { f.free = 30 << 20 }), refusal: "only 30 MiB are free"},
		"read-only":       {host: blank().with(func(f *facts) { f.writable = false }), refusal: "read-only"},
		"installed":       {host: installed("1.0"), plan: "join the fleet"},
		"another version": {host: installed("0.9"), refusal: "0.9 is already installed"},
		"half installed": {host: installed("1.0").with(halfDone),
			plan: "repeat the interrupted installation, with Muster 1.0 (arm64), and join the fleet"},
		"member":            {host: member(own, "1.0"), plan: nothing + "1.0"},
		"older member":      {host: member(own, "0.9"), plan: nothing + "0.9"},
		"full member":       {host: member(own, "1.0").with(func(f *facts) { f.free = 0 }), plan: nothing + "1.0"},
		"member in upgrade": {host: member(own, "1.1").with(halfDone), refusal: "1.1 is only partly installed"},
		"stopped member":    {host: member(own, "1.0").with(stopped), plan: "start the service, which is not running"},
		"left": {host: member(own, "1.0").with(hasLeft),
			plan: "rejoin the fleet, which this board had left"},
		"waits for a quorum": {host: member(own, "1.0").with(withoutCluster), plan: "join the fleet"},
		"agent does not respond": {host: member(own, "1.0").with(func(f *facts) { f.fleet, f.status = nil, nil }),
			plan: nothing + "1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			w, err := planWork(test.host, offer, nil, "")
			mustRefuse(t, err, test.refusal)
			if got := describe(test.host, w); err == nil && got != test.plan {
				t.Errorf("got %q, want %q", got, test.plan)
			}
		})
	}
}

func TestPlanWork_WithoutAPackage(t *testing.T) {
	missing := errors.New("no copy of that package")
	plan := func(f facts) (work, error) { return planWork(f, provision.Package{}, missing, "1.0") }
	if _, err := plan(blank()); err != missing {
		t.Errorf("a blank host: %v", err)
	}
	if w, err := plan(installed("1.0")); err != nil || w != (work{join: true}) {
		t.Errorf("a host with the fleet's version: %+v, %v", w, err)
	}
	if w, err := plan(member(newProfile(t, "lab", 3), "0.9")); err != nil || w != (work{}) {
		t.Errorf("a member: %+v, %v", w, err)
	}
	_, err := plan(installed("0.9"))
	mustRefuse(t, err, "does not replace it with 1.0")
}

func TestEvidence(t *testing.T) {
	own := newProfile(t, "lab", 3)
	cutOff := func(f *facts) { f.status.Cluster.Quorum = new(false) }
	rotating := func(f *facts) { f.status.Fleet.Secret.Next = "12345678" }
	type result struct {
		hasCluster, answered, current bool
		version                       string
	}
	for name, test := range map[string]struct {
		hosts []facts
		want  result
	}{
		"new hosts":      {[]facts{blank(), installed("1.0")}, result{}},
		"member":         {[]facts{blank(), member(own, "1.0")}, result{true, true, true, "1.0"}},
		"stopped member": {[]facts{member(own, "1.0").with(stopped)}, result{true, true, false, "1.0"}},
		"no quorum":      {[]facts{member(own, "1.0").with(cutOff)}, result{true, true, false, "1.0"}},
		"rotation":       {[]facts{member(own, "1.0").with(rotating)}, result{true, true, false, "1.0"}},
		"left":           {[]facts{member(own, "0.9").with(hasLeft)}, result{true, false, false, "0.9"}},
		"the healthy member counts": {[]facts{member(own, "0.8").with(hasLeft), member(own, "0.9").with(cutOff),
			member(own, "1.0"), member(own, "0.7").with(stopped)}, result{true, true, true, "1.0"}},
	} {
		fleet, current := evidence(test.hosts)
		if got := (result{fleet.HasCluster, fleet.Answered, current, fleet.Version}); got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestCautions(t *testing.T) {
	offer := provision.Package{Version: "1.0"}
	for want, host := range map[string]facts{
		"":                     installed("1.0"),
		"keeps version 0.9":    installed("0.9"),
		"cgroup_enable=memory": blank().with(func(f *facts) { f.noMemoryCgroup = true }),
	} {
		if got := strings.Join(cautions(host, offer), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCheckCount(t *testing.T) {
	for _, test := range []struct {
		hosts, boards int
		caution       string
		refused       bool
	}{{1, 1, "", false}, {3, 3, "", false}, {3, 4, "", false}, {5, 3, "", false}, {2, 3, "takes 3 boards", false},
		{3, 7, "takes 4 boards", false}, {6, 3, "", true}, {6, 6, "", false}, {2, 1, "", true}, {2, 2, "", false}} {
		got, err := checkCount(test.hosts, newProfile(t, "lab", test.boards))
		if !strings.Contains(got, test.caution) || test.caution == "" && got != "" || (err != nil) != test.refused {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}

func TestFirstWithoutRole(t *testing.T) {
	placed := member(newProfile(t, "lab", 3), "1.0").status
	waiting := &control.Status{Board: control.Board{Role: "none"}}
	blocked := &control.Status{Board: control.Board{Role: "none", Holding: true}}
	for _, test := range []struct {
		statuses []*control.Status
		want     int
	}{
		{[]*control.Status{placed, placed}, -1},
		{[]*control.Status{placed, waiting, waiting}, 1},
		{[]*control.Status{waiting, placed, blocked}, 2},
		{[]*control.Status{waiting, nil}, 1},
	} {
		if got := firstWithoutRole(test.statuses); got != test.want {
			t.Errorf("got %d, want %d", got, test.want)
		}
	}
}

func TestJoinFailure(t *testing.T) {
	const again = "\n  hint: " + againHint + "\n"
	above := "agent: pi: cannot join, for the reason above\n  hint: " + problem.HostDidNotJoin.Remedy().String() + "\n"
	for _, test := range []struct {
		err  error
		code int
		want string
	}{
		{&scriptError{2, "agent: join: bad profile\n  hint: run `agent status`\n"}, 2,
			"pi: agent: join: bad profile\npi:   hint: run `agent status`\n" + above},
		{&scriptError{5, "this board says \x1b\n"}, 5, "pi: this board says \\x1b\n" + above},
		{&scriptError{137, ""}, 1, "agent: pi: cannot join: exit status 137" + again},
		{errors.New("the connection was closed"), 1, "agent: pi: cannot join: the connection was closed" + again},
	} {
		h, printed := &host{name: "pi"}, new(strings.Builder)
		got := exit.Of(onHost(h, h.joinFailure(test.err)))
		if got.Print(printed, wording.Reader{Profile: "lab.yaml"}); got.Code != test.code || printed.String() != test.want {
			t.Errorf("%v: exit %d, and\n%s", test.err, got.Code, printed)
		}
	}
}

func TestHintsOfRefusedHosts(t *testing.T) {
	own, namesake := newProfile(t, "lab", 3), newProfile(t, "lab", 3)
	for name, test := range map[string]struct {
		host    facts
		inOrder []string
	}{
		"another secret": {member(namesake, "1.0"), []string{"profile on this computer may be outdated",
			"agent profile show --full --out FILE", "agent join --profile FILE --instead", "/var/lib/muster"}},
		"plain etcd": {blank().with(withEtcd), []string{"install Muster's package", "agent adopt",
			"docs/start/migrating.md"}},
		"etcd beside the package": {installed("1.0").with(withEtcd), []string{"data, run `agent adopt",
			"docs/start/migrating.md"}},
	} {
		hint := exit.Of(checkSystem(test.host, own)).Hint.String()
		last := -1
		for _, words := range test.inOrder {
			at := strings.Index(hint, words)
			if at <= last {
				t.Errorf("%s: %q is missing or comes too early in: %s", name, words, hint)
			}
			last = at
		}
	}
}
