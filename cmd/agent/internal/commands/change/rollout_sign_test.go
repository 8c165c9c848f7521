package change

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/integration/boards"
	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
)

func TestOwnerSigns(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, deb := range map[string][3]string{"n1": {"muster", "1.1", "arm64"}, "n2": {"muster", "1.1", "amd64"},
		"o1": {"muster", "1.0", "arm64"}, "o2": {"muster", "1.0", "amd64"}, "foreign": {"sudo", "1.1", "arm64"}} {
		clitest.MustWrite(t, name, signedtest.Deb(deb[0], deb[1], deb[2]))
	}
	clitest.MustWrite(t, "cut", signedtest.Deb("muster", "1.1", "arm64")[:200])
	_, line, _ := newTestApp(t).OnLaptop(t, "owner new --no-passphrase")
	key := strings.Trim(strings.TrimPrefix(line, "owner_keys: "), "[\"]\n")
	if info, err := os.Stat(".config/muster/owner.key"); err != nil || info.Mode() != 0o600 {
		t.Fatalf("%v, %v", info, err)
	}
	const sign = "rollout sign --cluster lab "
	for line, want := range map[string]string{
		"owner new --no-passphrase":          "is not overwritten",
		"owner new --key spare.key":          "--passphrase-file",
		"rollout sign --reboot":              "--cluster NAME is missing",
		sign:                                 "--new or --reboot is missing",
		sign + "--new n1":                    "--from is missing",
		sign + "--reboot --new n1":           "cannot be used with",
		sign + "n2 --new n1 --from o1":       "must follow --new or --from",
		sign + "--new n1 o2 --from o1":       "versions, 1.1 and 1.0",
		sign + "--new n1 --from n1":          "both version 1.1",
		sign + "--new n1 --from o1 o2":       "amd64, but no new package",
		sign + "--new foreign --from o1":     "not a Muster package",
		sign + "--new cut --from o1":         "truncated",
		sign + "--reboot --serial 0":         "not between",
		sign + "--reboot --key missing":      "agent owner new",
		sign + "--reboot --key n1":           "not a private key",
		"rollout sign --reboot --cluster a/": "not a valid cluster name",
	} {
		if code, out, errs := newTestApp(t).OnLaptop(t, line); code == 0 || out != "" || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d, %d bytes, %s", line, code, len(out), errs)
		}
	}
	_, file, errs := newTestApp(t).OnLaptop(t, "rollout sign --from o1 o2 --cluster lab --new n1 n2")
	bundle, err := signed.ReadBundle(strings.NewReader(file))
	if err != nil {
		t.Fatal(err, errs)
	}
	v, err := signed.Verify(bundle.Envelope, []string{key}, "lab")
	if err != nil || v.Serial != agenttest.Now.Unix() || v.Version != "1.1" || len(v.Packages) != 4 {
		t.Fatalf("%+v, %v", v.Request, err)
	}
	t.Run("stock minisign", func(t *testing.T) {
		boards.RequirePrograms(t, map[string]string{"minisign": "minisign"})
		clitest.MustWrite(t, "x.rollout", []byte(file))
		if out, err := exec.Command("sh", "-ec", `tar -xf x.rollout; cmp n1 muster_1.1_arm64.deb
			minisign -V -H -m order.json -p .config/muster/owner.pub
			minisign -G -W -s stock.key -p stock.pub`).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		if code, _, errs := newTestApp(t).OnLaptop(t, sign+"--reboot --key stock.key"); code != 0 {
			t.Errorf("with a key of minisign: %s", errs)
		}
	})
}

func TestOwnerKeyWithAPassphrase(t *testing.T) {
	t.Chdir(t.TempDir())
	clitest.MustWrite(t, "pass", []byte("correct horse\r\n"))
	if code, out, errs := newTestApp(t).OnLaptop(t, "owner new --passphrase-file pass"); code != 0 ||
		strings.Contains(out+errs, "horse") {
		t.Fatalf("exit %d: %s%s", code, out, errs)
	}
	if code, _, errs := newTestApp(t).OnLaptop(t, "rollout sign --cluster lab --reboot"); code != exit.BadUsage {
		t.Errorf("without the passphrase: exit %d: %s", code, errs)
	}
	viewer, terminal := clitest.OpenTerminal(t)
	a := newTestApp(t)
	a.Stdin, a.Environ = terminal, append(a.Environ, "HOME=.")
	if _, err := viewer.WriteString("correct horse\r"); err != nil {
		t.Fatal(err)
	}
	if code, _, errs := a.Do(t, "rollout", "sign", "--cluster", "lab", "--reboot"); code != 0 ||
		!strings.Contains(errs, "Passphrase for") || strings.Contains(errs, "horse") {
		t.Errorf("on a terminal: exit %d: %s", code, errs)
	}
}

// fakeStarter is an agent whose board reports after once the signed request is started.
type fakeStarter struct {
	*agenttest.Agent
	key           string
	before, after control.Report
	started       atomic.Bool
	seen          atomic.Pointer[signed.Envelope]
}

func (f *fakeStarter) Register(s *control.Server) {
	f.Agent.Register(s)
	s.Answer(control.GetRollout, f.Rollout)
	s.Answer(control.GetReports, f.Reports)
	s.Handle(control.CheckSigned, f.CheckSigned)
	s.HandleStartSigned(f.StartSigned)
}

func (f *fakeStarter) serve(t *testing.T, a *clitest.Harness) {
	l, err := net.Listen("unix", control.SocketPath(a.RunDir))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go http.Serve(l, agenttest.Handler(f))
}

func (f *fakeStarter) Rollout(context.Context) (control.Rollout, error) {
	return control.Rollout{State: rollout.Idle, Informed: true}, nil
}

func (f *fakeStarter) Reports(context.Context) (control.Reports, error) {
	if f.started.Load() {
		return control.Reports{Boards: []control.Report{f.after}}, nil
	}
	return control.Reports{Cluster: "lab", Boards: []control.Report{f.before}}, nil
}

func (f *fakeStarter) CheckSigned(_ context.Context, e signed.Envelope) (string, error) {
	f.seen.Store(&e)
	return f.key, nil
}

func (f *fakeStarter) StartSigned(context.Context, io.Reader) error {
	f.started.Store(true)
	return nil
}

func TestStartSigned(t *testing.T) {
	t.Chdir(t.TempDir())
	owner := signedtest.NewOwner(t)
	request, foreign := owner.Upgrade(5, "1.1", "1.0"), owner.Upgrade(5, "1.1", "1.0")
	foreign.Packages[0] = owner.Package("1.1", signedtest.Deb("sudo", "1.1", signed.Arch()))
	good, id, here := owner.Bundle(request), owner.Sign(request).ID(), &control.Following{Arch: signed.Arch()}
	for want, c := range map[string]struct {
		file          []byte
		before, after *control.Following
		code          int
	}{
		"finished on all online boards": {good, here, &control.Following{Package: 5}, exit.Done},
		"failed on b1": {good, here, &control.Following{Failures: map[string]string{id: "failed on b1"}},
			exit.Failed},
		"b1: root said no": {good, here, &control.Following{Troubles: map[string]string{id: "root said no"}},
			exit.Failed},
		"is not a rollout file": {nil, here, nil, exit.Refused},
		"is truncated":          {good[:len(good)-1500], here, nil, exit.Refused},
		"that was signed":       {bytes.Replace(good, []byte("..YZ"), []byte("!.YZ"), 1), here, nil, exit.Refused},
		"not a Muster package":  {owner.Bundle(foreign), here, nil, exit.Refused},
		"b1: the signed upgrade does not include a package": {good, &control.Following{Arch: "s390x"}, nil,
			exit.Refused},
		"b1: did not respond": {good, nil, nil, exit.Refused},
	} {
		a := newTestApp(t)
		f := &fakeStarter{Agent: &agenttest.Agent{}, key: owner.Public,
			after: control.Report{Name: "b1", Following: c.after},
			before: control.Report{Name: "b1", Version: "1.0", Following: c.before,
				Settings: map[string]string{"owner_keys": "[" + owner.Public + "]"}}}
		f.serve(t, a)
		clitest.MustWrite(t, "x.rollout", c.file)
		code, out, errs := a.Do(t, "rollout", "start", "x.rollout", "--yes")
		if code != c.code || !strings.Contains(out+errs, want) ||
			f.started.Load() != (c.code != exit.Refused) {
			t.Errorf("want %q: exit %d: %s%s", want, code, out, errs)
		}
	}
}

func TestSignedRequest_FromInput(t *testing.T) {
	t.Chdir(t.TempDir())
	newTestApp(t).OnLaptop(t, "owner new --no-passphrase --key a.key")
	key, _ := os.ReadFile("a.key")
	_, request, errs := newTestApp(t).Piped(t, string(key), "rollout sign --cluster lab --reboot --key -")
	a := newTestApp(t)
	a.Stdin, a.Environ = strings.NewReader(request), []string{"TMPDIR=" + a.RunDir}
	f, err := groupOf(a).openRolloutFile(t.Context(), "-")
	if err != nil {
		t.Fatal(err, errs)
	}
	defer f.Close()
	left, _ := os.ReadDir(a.RunDir)
	if _, err := signed.ReadBundle(f); err != nil || len(left) > 0 {
		t.Errorf("%v; left %v", err, left)
	}
}
