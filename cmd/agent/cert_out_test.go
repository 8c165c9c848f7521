package main

import (
	"archive/tar"
	"io"
	"os"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
)

func issuingApp(t *testing.T) (*testApp, *fakeIssuer) {
	t.Chdir(t.TempDir())
	a, f := newTestApp(t), &fakeIssuer{}
	serveFake(t, a.runDir, &fakeAgent{Issuer: f, status: []control.Status{noProfile()}})
	return a, f
}

func TestCertOut_Stream(t *testing.T) {
	a, _ := issuingApp(t)
	code, out, errs := a.do(t, "cert", "issue", "laptop", "--out", "-")
	if left, _ := os.ReadDir("."); code != exit.Done || len(left) > 0 || !strings.Contains(errs, "Access control is off") {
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
	a, f := issuingApp(t)
	_, a.stdout = openTerminal(t)
	if code, _, errs := a.do(t, "cert", "issue", "laptop", "--out", "-"); code != exit.BadUsage || len(f.asked) > 0 {
		t.Errorf("exit %d, the agent heard %q: %s", code, f.asked, errs)
	}
	a.do(t, "cert", "issue", "laptop", "--out", "./-")
	if _, err := os.Stat("-/key.pem"); err != nil {
		t.Error(err)
	}
}

func TestCertOut_ClosedPipe(t *testing.T) {
	a, _ := issuingApp(t)
	r, w := newPipe(t)
	r.Close()
	a.stdout = w
	if code, _, errs := a.do(t, "cert", "issue", "laptop", "--out", "-"); code != exit.Failed ||
		!strings.Contains(errs, "cert revoke laptop") || !strings.Contains(errs, "all others of laptop") {
		t.Errorf("exit %d: %s", code, errs)
	}
}
