package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/internal/quote"
)

// odd clears the screen, rings the bell, and begins a column and a line of its own.
const odd = "odd\x1b[2J\a\u009b\r\tforged\nforged"

// oddAgent has odd text in its lists.
type oddAgent struct {
	control.Keeper
	control.Issuer
}

func (oddAgent) Snapshots(context.Context) (control.Snapshots, error) {
	return control.Snapshots{Here: []control.Snapshot{{Name: odd}}, Elsewhere: []control.KeptBy{{Board: odd}}}, nil
}

func (oddAgent) Archive(context.Context) ([]control.Aside, error) {
	return []control.Aside{{Name: odd, Why: odd}}, nil
}

func (oddAgent) Restore(_ context.Context, _ control.Restoring, tell func(control.Difference) error) (control.Restored,
	error) {
	return control.Restored{Returned: 1}, tell(control.Difference{Key: []byte(odd), Old: []byte(odd)})
}

func (oddAgent) Certificates(context.Context) ([]control.Certificate, error) {
	return []control.Certificate{{Name: "web", Board: odd}}, nil
}

func (oddAgent) Users(context.Context) (control.Users, error) {
	return control.Users{Users: []control.User{{Name: odd, Certificates: []control.Certificate{{Board: odd}},
		Grants: []control.Grant{{Prefix: odd, Read: true}, {Prefix: "a", End: odd, Write: true}}}}}, nil
}

func serveOdd(t *testing.T, a *testApp) {
	s := healthy()
	s.Board.Why, s.Board.Hint, s.Board.Warnings = odd, odd, []string{odd}
	s.Members[0].Name, s.Members[0].PeerURLs, s.Cluster.Leader, s.Boards[0].Name = odd, []string{odd}, new(odd), odd
	events := []control.Event{{Number: 1, Name: "restart", Text: odd, Hint: odd}}
	serveFake(t, a.runDir, &fakeAgent{status: []control.Status{s}, events: events, Keeper: oddAgent{}, Issuer: oddAgent{},
		explanation: control.Explanation{Why: odd, Saw: []string{odd}}, heir: control.Heir{Name: odd, Why: odd},
		reports: control.Reports{Silent: []string{odd}, Boards: []control.Report{{Name: odd, Events: events,
			Warnings: []control.Warning{{ID: "odd", Text: odd}}}}}})
}

func TestVerbs_EscapeControlCharacters(t *testing.T) {
	for _, verb := range []string{"status", "members", "explain", "doctor", "events", "events --fleet", "access list",
		"cert list", "snapshot list", "salvage", "salvage 0001-removed", "restore --check 0001-7",
		"recover --check", "restore --check ./ODD", "profile check ODD"} {
		a := newTestApp(t)
		serveOdd(t, a)
		args := strings.Fields(verb)
		args[len(args)-1] = strings.Replace(args[len(args)-1], "ODD", odd, 1)
		_, out, errs := a.do(t, args...)
		if text := out + errs; strings.ContainsAny(text, "\x1b\a\u009b\r\t") || strings.Contains(text, "\nforged") ||
			!strings.Contains(text, `odd\x1b[2J\a\u009b\r\tforged`) {
			t.Errorf("agent %s prints %q", verb, text)
		}
	}
}

func TestStatusJSON_KeepsControlCharacters(t *testing.T) {
	a := newTestApp(t)
	serveOdd(t, a)
	var s control.Status
	if _, out, _ := a.do(t, "status", "-o", "json"); json.Unmarshal([]byte(out), &s) != nil || s.Board.Why != odd {
		t.Errorf("the reason is %q", s.Board.Why)
	}
}

func TestPrintable_LeavesItsArgumentAlone(t *testing.T) {
	with := func(text string) control.Status {
		s := healthy()
		s.Cluster.Leader, s.Members[0].PeerURLs = &text, []string{text}
		return s
	}
	given := with(odd)
	if got := printable(given); !reflect.DeepEqual(got, with(quote.Text(odd))) || !reflect.DeepEqual(given, with(odd)) {
		t.Errorf("%+v became %+v", given, got)
	}
}

func TestGrantWords_AreUnambiguous(t *testing.T) {
	for want, g := range map[string]control.Grant{
		`app/*`:     {Prefix: "app/"},
		`*`:         {},
		`app/**`:    {Prefix: "app/*"},
		`"app/*"`:   {Prefix: "app/*", End: "app/*\x00"},
		`"a b"*`:    {Prefix: "a b"},
		`"a..c"`:    {Prefix: "a..c", End: "a..c\x00"},
		`a.."\x00"`: {Prefix: "a", End: "\x00"},
		`"-"`:       {Prefix: "-", End: "-\x00"},
	} {
		g.Read = true
		if got, _ := grantWords(control.User{Grants: []control.Grant{g}}); got != want {
			t.Errorf("%+v is shown as %s, want %s", g, got, want)
		}
	}
}

// TestEnv_OddPathsStayText: each format has the path as it is, or refuses it.
func TestEnv_OddPathsStayText(t *testing.T) {
	for _, path := range []string{`/my state/$(echo ran)/it's "#: {x}" \`, "/del\x7f/nel\u0085/" + odd} {
		for _, format := range envFormatNames() {
			text, err := envText(format, reach{URLs: []string{"https://a:1"}, Hosts: []string{"a:1"}, CA: path, Cert: path,
				Key: path, page: "https://a:2/"})
			switch format {
			case "sh": // see TestShellQuote
				if !strings.Contains(text, "ETCDCTL_KEY="+quote.Shell(path)+"\n") {
					t.Errorf("%s: %q, %v", format, text, err)
				}
			case "dotenv", "kube-apiserver", "coredns":
				if err == nil {
					t.Errorf("%s cannot hold %q: %q", format, path, text)
				}
			default:
				var document yaml.Node
				if err := yaml.Unmarshal([]byte(text), &document); err != nil || countValue(&document, path) != 3 {
					t.Errorf("%s: %v: %q", format, err, text)
				}
			}
		}
	}
}

func countValue(node *yaml.Node, value string) (n int) {
	if node.Value == value {
		return 1
	}
	for _, child := range node.Content {
		n += countValue(child, value)
	}
	return n
}

func TestEnv_ReadsAQuotedFile(t *testing.T) {
	a := newTestApp(t)
	serveFake(t, a.runDir, &fakeAgent{access: envAccesses[0].access})
	dir := filepath.Join(a.runDir, "state-certs", "web")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/env", []byte(`ETCDCTL_KEY="/my \$state/key.pem"`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, out, errs := a.do(t, "env", "--cert", "web"); !strings.Contains(out, "ETCDCTL_KEY='/my $state/key.pem'\n") {
		t.Errorf("%s%s", out, errs)
	}
}

func TestCertOut_RefusesAPathThatTheEnvFileCannotHold(t *testing.T) {
	a, f := newTestApp(t), &fakeIssuer{}
	serveFake(t, a.runDir, &fakeAgent{Issuer: f})
	if code, _, errs := a.do(t, "cert", "issue", "web", "--out", a.runDir+"/a\nB=c"); code != exit.BadUsage || f.asked != nil {
		t.Errorf("exit %d: %s; the agent heard %q", code, errs, f.asked)
	}
}

func TestHints_QuotePaths(t *testing.T) {
	const name = "my $(lab)"
	t.Chdir(t.TempDir())
	a := newTestApp(t)
	_, profile, _ := a.do(t, "profile", "new")
	if err := os.Mkdir(name, 0o700); err != nil {
		t.Fatal(err)
	}
	for file, text := range map[string]string{"/good.yaml": profile, "/profile.yaml": "broken"} {
		if err := os.WriteFile(name+file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for want, args := range map[string][]string{
		"sudo agent join --profile 'my $(lab)/good.yaml'\n": {"join", "--profile", name + "/good.yaml"},
		"agent profile check 'my $(lab)/profile.yaml'\n":    {"doctor", "--config-dir", name},
	} {
		a := newTestApp(t)
		a.service.isRoot = func() bool { return false }
		if _, out, errs := a.do(t, args...); !strings.Contains(out+errs, want) {
			t.Errorf("agent %q: %s%swant %s", args, out, errs, want)
		}
	}
}
