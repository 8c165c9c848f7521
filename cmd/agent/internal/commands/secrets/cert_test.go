package secrets

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

func TestParseGrant(t *testing.T) {
	for role, want := range map[string]control.Grant{
		"app/:rw":      {Prefix: "app/", Read: true, Write: true},
		"/service/:r":  {Prefix: "/service/", Read: true},
		"log/:w":       {Prefix: "log/", Write: true},
		"app/*:rw":     {Prefix: "app/", Read: true, Write: true},
		"*:r":          {Read: true},
		"app/**:r":     {Prefix: "app/*", Read: true},
		"a/*/b:r":      {Prefix: "a/*/b", Read: true},
		"a:b:r":        {Prefix: "a:b", Read: true},
		":rw":          {Read: true, Write: true},
		"with space:r": {Prefix: "with space", Read: true},
	} {
		if got, err := parseGrant(role); err != nil || got != want {
			t.Errorf("%q: %+v, %v; want %+v", role, got, err, want)
		}
	}
	for _, role := range []string{"", "app/", "app/:", "app/:wr", "app/:RW", "app/:rw ", "rw", "\xff:r"} {
		if got, err := parseGrant(role); err == nil {
			t.Errorf("%q is taken for %+v", role, got)
		}
	}
}

func TestDaysOnAClockThatWasNeverSet(t *testing.T) {
	for _, c := range []struct {
		days  string
		unset bool
		code  int
	}{{"90", true, exit.Refused}, {"90", false, 0}, {"0", true, 0}} {
		a := newTestApp(t)
		a.ClockUnset = func() bool { return c.unset }
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{}})
		dir := t.TempDir()
		code, _, errs := a.Do(t, "cert", "issue", "web", "--out", dir, "--days", c.days)
		files, err := os.ReadDir(dir)
		if err != nil || code != c.code || (len(files) > 0) != (code == 0) {
			t.Errorf("%+v: exit %d, %d files, %v: %s", c, code, len(files), err, errs)
		}
	}
}

func TestDaysMustCountFromToday(t *testing.T) {
	now := agenttest.Now
	for board, refused := range map[time.Time]bool{now: false, now.Add(-time.Hour): false, time.Unix(0, 0): true,
		now.AddDate(0, 0, -2): true, now.AddDate(0, 0, 2): true} {
		if err := checkExpiryClock(board, now); (err != nil) != refused {
			t.Errorf("a board at %s: %v", board, err)
		}
	}
}

// TestCert sends each request, and has the agent refuse it.
func TestCert(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	for args, c := range map[string]struct{ asked, says string }{
		"cert issue web --role app/:r --for " + me.Username: {"issue web [{app/  true false}]",
			"this board renews it automatically.\nAccess control is off"},
		"cert revoke web": {"revoke web", "web: 2 certificates revoked\n"},
		"access on": {"access true", "Access control is on.\nThese applications had worked without a role, and " +
			"were given one for all keys: laptop\n"},
		"access off": {"access false",
			"Access control is off. Every certificate of the fleet can read and write all keys.\n"},
	} {
		for _, refuse := range []string{"", "a board is too old"} {
			f := &agenttest.Issuer{Refuse: refuse}
			a := newTestApp(t)
			if err := os.Mkdir(filepath.Join(a.RunDir, "state"), 0o700); err != nil {
				t.Fatal(err)
			}
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: f})
			code, out, errs := a.Do(t, strings.Fields(args)...)
			if strings.Join(f.Asked, ",") != c.asked {
				t.Errorf("%s: the agent heard %q, want %q", args, f.Asked, c.asked)
			}
			if refuse == "" && (code != exit.Done || !strings.Contains(out, c.says)) {
				t.Errorf("%s: exit %d: %s%s", args, code, out, errs)
			}
			if refuse != "" && (code != exit.Refused || !strings.Contains(errs, refuse)) {
				t.Errorf("%s, refused: exit %d: %s%s", args, code, out, errs)
			}
			left, err := filepath.Glob(filepath.Join(a.RunDir, "state-certs", "*"))
			if made := strings.Contains(args, "--for") && refuse == ""; err != nil || made != (len(left) == 1) {
				t.Errorf("%s, refused %q: directories %q, %v", args, refuse, left, err)
			}
		}
	}
}

// TestCertOut writes the files for their owner alone, and never over others.
func TestCertOut(t *testing.T) {
	a, f := newTestApp(t), &agenttest.Issuer{On: true}
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: f})
	dir := filepath.Join(a.RunDir, "out")
	for i, want := range []int{exit.Done, exit.BadUsage} {
		if code, out, errs := a.Do(t, "cert", "issue", "laptop", "--out", dir); code != want || len(f.Asked) != 1 {
			t.Errorf("time %d: exit %d: %s%s; the agent heard %q", i+1, code, out, errs, f.Asked)
		}
	}
	if info, err := os.Stat(filepath.Join(dir, "key.pem")); err != nil || info.Mode() != 0o600 {
		t.Errorf("the key: %v, %v", info, err)
	}
}

func TestCertUsage(t *testing.T) {
	for args, want := range map[string]string{
		"cert issue web":                            "exactly one of --for and --out",
		"cert issue web --for a --out b":            "exactly one of --for and --out",
		"cert issue root --for a":                   "Choose another name",
		"cert issue ../x --for a":                   "use up to 63 letters",
		"cert issue web --for a --days 3":           "only with --out",
		"cert issue web --out b --days -1":          "must be greater than 0",
		"cert issue web --out b --role app/":        `--role "app/": expected a key prefix`,
		"cert issue":                                "the usage is: agent cert issue NAME",
		"cert isue":                                 `unknown command "isue"`,
		"access maybe":                              `unknown command "maybe"`,
		"cert issue web --out b --role app/:r --xy": "unknown flag",
	} {
		a := newTestApp(t)
		if code, out, errs := a.Do(t, strings.Fields(args)...); code != exit.BadUsage || out != "" ||
			!strings.Contains(errs, want) || !strings.Contains(errs, "\n  hint: ") {
			t.Errorf("%s: exit %d: %s%s", args, code, out, errs)
		}
	}
}

// A board that did not say that it refuses a certificate may still accept it, so the command has not succeeded.
func TestCertRevokeNamesWhoDidNotConfirm(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{Unconfirmed: []string{"pi-3"}}})
	if code, out, errs := a.Do(t, "cert", "revoke", "web"); code != exit.Failed || !strings.Contains(errs, "pi-3") {
		t.Errorf("exit %d: %s%s", code, out, errs)
	}
}

func TestCertLists(t *testing.T) {
	for _, list := range []string{"cert", "access"} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{On: true}})
		code, out, errs := a.Do(t, list, "list")
		if code != exit.Done || errs != "" {
			t.Errorf("%s list: exit %d: %s", list, code, errs)
		}
		clitest.Golden(t, list+"-list.txt", out)
	}
}
