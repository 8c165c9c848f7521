package secrets

import (
	"archive/tar"
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"math/big"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

func TestCertOut_Stream(t *testing.T) {
	a, _ := newTestApp(t).WithIssuer(t)
	code, out, errs := a.Do(t, "cert", "issue", "laptop", "--out", "-")
	if left, _ := os.ReadDir("."); code != exit.Done || len(left) > 0 ||
		!strings.Contains(errs, "Access control is off") {
		t.Fatalf("exit %d, files %v: %s", code, left, errs)
	}
	stream := strings.NewReader(out)
	archive := tar.NewReader(stream)
	h, err := archive.Next()
	if key, _ := io.ReadAll(archive); err != nil || h.Name != "key.pem" || h.Mode != 0o600 || string(key) != "k" {
		t.Errorf("%+v, %q, %v", h, key, err)
	}
	if _, err := archive.Next(); err != io.EOF || stream.Len() > 0 {
		t.Errorf("after the files: %v, and %d bytes", err, stream.Len())
	}
}

func TestCertOut_Terminal(t *testing.T) {
	a, f := newTestApp(t).WithIssuer(t)
	_, a.Stdout = clitest.OpenTerminal(t)
	if code, _, errs := a.Do(t, "cert", "issue", "laptop", "--out", "-"); code != exit.BadUsage || len(f.Asked) > 0 {
		t.Errorf("exit %d, the agent heard %q: %s", code, f.Asked, errs)
	}
	a.Do(t, "cert", "issue", "laptop", "--out", "./-")
	if _, err := os.Stat("-/key.pem"); err != nil {
		t.Error(err)
	}
}

func TestCertOut_ClosedPipe(t *testing.T) {
	a, _ := newTestApp(t).WithIssuer(t)
	r, w := clitest.NewPipe(t)
	r.Close()
	a.Stdout = w
	if code, _, errs := a.Do(t, "cert", "issue", "laptop", "--out", "-"); code != exit.Failed ||
		!strings.Contains(errs, "cert revoke laptop") || !strings.Contains(errs, "all other certificates of laptop") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

func TestCertOut_RenewsOnlyItsOwnFiles(t *testing.T) {
	const ofLaptop, ofWeb = 0x4a, 0x4b // as Issuer lists them
	for name, c := range map[string]struct {
		serial int64
		env    string
		code   int
	}{
		"its own":                  {ofLaptop, "", exit.Done},
		"its own, for the gateway": {ofLaptop, "ETCDCTL_USER=laptop\n", exit.Done},
		"of another application":   {ofWeb, "", exit.BadUsage},
		"of another fleet":         {7, "", exit.BadUsage},
	} {
		t.Run(name, func(t *testing.T) {
			a, f := newTestApp(t).WithIssuer(t)
			public, private, _ := ed25519.GenerateKey(nil)
			template := &x509.Certificate{SerialNumber: big.NewInt(c.serial), Subject: pkix.Name{CommonName: "laptop"}}
			der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
			clitest.MustWrite(t, "cert.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
			clitest.MustWrite(t, "ca.pem", nil)
			clitest.MustWrite(t, "key.pem", []byte("old"))
			clitest.MustWrite(t, "env", []byte(c.env))
			if err := cmp.Or(err, os.Chmod("key.pem", 0o640)); err != nil {
				t.Fatal(err)
			}
			code, _, errs := a.Do(t, "cert", "issue", "laptop", "--out", ".")
			key, _ := os.ReadFile("key.pem")
			if renewed := c.code == exit.Done; code != c.code || (string(key) == "k") != renewed ||
				(len(f.Asked) > 0) != renewed {
				t.Errorf("exit %d, the key is %q, the agent heard %q: %s", code, key, f.Asked, errs)
			}
			if code == exit.Done && (f.Last.Days != 1 || f.Last.Gateway != (c.env != "")) {
				t.Errorf("the renewal differs from the old certificate: %+v", f.Last)
			}
			if info, err := os.Stat("key.pem"); err != nil || info.Mode() != 0o640 {
				t.Errorf("the application's group has lost the key: %v, %v", info, err)
			}
		})
	}
}

func TestReissueKeepsOnlyTheDaysThatAreNotNamed(t *testing.T) {
	issued := time.Now()
	listed := control.Certificate{Issued: issued, Until: new(issued.Add(3 * 24 * time.Hour))}
	for named, want := range map[bool]int{false: 3, true: 0} {
		o := issueOptions{namesDays: named}
		if o.inherit(applications.Exported{}, listed); o.Days != want {
			t.Errorf("--days 0 is named: %v. The certificate gets %d days, want %d", named, o.Days, want)
		}
	}
}

func TestCertOut_RefusesAPathThatTheEnvFileCannotHold(t *testing.T) {
	a, f := newTestApp(t), &agenttest.Issuer{}
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: f})
	if code, _, errs := a.Do(t, "cert", "issue", "web", "--out", a.RunDir+"/a\nB=c"); code != exit.BadUsage ||
		f.Asked != nil {
		t.Errorf("exit %d: %s; the agent heard %q", code, errs, f.Asked)
	}
}

func TestCertOut_WritesOnlyTheFilesOfACertificate(t *testing.T) {
	a, f := newTestApp(t).WithIssuer(t)
	f.Files = map[string][]byte{"key.pem": []byte("k"), "profile.yaml": []byte("the board's")}
	clitest.MustWrite(t, "profile.yaml", []byte("mine"))
	code, _, errs := a.Do(t, "cert", "issue", "laptop", "--out", ".")
	if text, _ := os.ReadFile("profile.yaml"); code != exit.Done || string(text) != "mine" {
		t.Errorf("exit %d, the profile is %q: %s", code, text, errs)
	}
}

// The manual has owners read the env file in a shell, and whoever has a stolen SD card can answer a laptop.
func TestCertOut_ABoardCannotPutCommandsIntoTheEnvFile(t *testing.T) {
	a, f := newTestApp(t).WithIssuer(t)
	f.Files = map[string][]byte{"env": []byte("ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,$(touch ran)\ntouch ran\n" +
		"LD_PRELOAD=/x\nETCDCTL_USER=web\nETCDCTL_PASSWORD=\"a\\$b\"\n")}
	if code, _, errs := a.Do(t, "cert", "issue", "web", "--out", "web"); code != exit.Done {
		t.Fatalf("exit %d: %s", code, errs)
	}
	out, err := exec.Command("sh", "-c",
		`. web/env; echo "$ETCDCTL_ENDPOINTS $ETCDCTL_USER $ETCDCTL_PASSWORD ${LD_PRELOAD-none}"`).CombinedOutput()
	if want := "https://10.0.0.1:2379,$(touch ran) web a$b none\n"; err != nil || string(out) != want {
		t.Errorf("the shell prints %q, %v; want %q", out, err, want)
	}
	if _, err := os.Stat("ran"); err == nil {
		t.Error("the shell ran the board's command")
	}
}

func TestCertOut_TheHelpSaysHowAShellExportsTheEnvFile(t *testing.T) {
	a, f := newTestApp(t).WithIssuer(t)
	f.Files = map[string][]byte{"env": []byte("ETCDCTL_ENDPOINTS=https://10.0.0.1:2379\n")}
	if code, _, errs := a.Do(t, "cert", "issue", "web", "--out", "DIR"); code != exit.Done {
		t.Fatalf("exit %d: %s", code, errs)
	}
	_, help, _ := a.Do(t, "cert", "issue", "--help")
	fragment := regexp.MustCompile(`shell\s+with\s+"([^"]+)"`).FindStringSubmatch(help)
	if fragment == nil {
		t.Fatalf("the help has no command for a shell:\n%s", help)
	}
	for _, shell := range []string{"sh", "bash"} {
		out, err := exec.Command(shell, "-c", fragment[1]+"; printenv ETCDCTL_ENDPOINTS").CombinedOutput()
		if err != nil || string(out) != "https://10.0.0.1:2379\n" {
			t.Errorf("after %q, a program in %s gets %q, %v", fragment[1], shell, out, err)
		}
	}
}
