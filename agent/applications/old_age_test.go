package applications

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// fill brings the certificates of the board's authority to their limit, as if other boards had issued the rest.
func (b *board) fill(t *testing.T) {
	t.Helper()
	authority := trusted(b.ground.Authority)[0]
	known, _ := b.Known()
	known = slices.DeleteFunc(slices.Clone(known), func(e Entry) bool { return e.Authority != authority })
	var others Register
	for n := range mostCertificates - len(known) {
		others = append(others, Entry{Serial: fmt.Sprintf("4%s%027x", authority, n), Name: fmt.Sprint("job-", n),
			Authority: authority, Issued: time.Now().Unix(), Revoked: n%2 == 0})
	}
	if err := b.Hear(others); err != nil {
		t.Fatal(err)
	}
}

func (b *board) mustIssue(t *testing.T, app control.Application) {
	t.Helper()
	if _, err := b.Issue(app, "", nil); err != nil {
		t.Fatal(err)
	}
}

func TestOldAgeOfCertificates(t *testing.T) {
	b := newBoard(t, "lab")
	dir := b.room(t, "web")
	b.room(t, "refused")
	b.mustIssue(t, control.Application{Name: "web"})
	var stale Register // of a board that has been off since the first rotation
	for round := range 10 {
		b.fill(t)
		if stale == nil {
			stale, _ = b.Known()
		}
		for _, app := range []control.Application{{Name: "refused", Dir: "/out"}, {Name: "refused"}} {
			_, err := b.Issue(app, "", nil)
			if err == nil || wholefile.Exists(filepath.Join(Room(b.state, "refused"), certFile)) {
				t.Fatalf("round %d: %+v got a certificate beyond the limit (%v)", round, app, err)
			}
		}
		b.mustIssue(t, control.Application{Name: "web"}) // it has one already

		// The hint is to rotate. Applications on other machines get their new certificates before that is finished.
		former := b.ground.Authority
		next := b.groundOf(t, fmt.Sprint("lab", round))
		both := next
		var err error
		if both.Authority, err = next.Authority.After(former); err != nil {
			t.Fatal(err)
		}
		b.Renew(both)
		b.mustIssue(t, control.Application{Name: "remote", Dir: "/out"})
		if known, _ := b.Known(); known.Refused() < mostCertificates/2-4 {
			t.Fatalf("round %d: only %d revocations are left while the former secret works", round, known.Refused())
		}
		b.start()
		b.Renew(next)
		if err := b.Hear(stale); err != nil || b.Trouble() != "" || len(b.List()) > mostCertificates {
			t.Fatalf("round %d: %d certificates, %v, %s", round, len(b.List()), err, b.Trouble())
		}

		renewed := client(t, dir).SerialNumber
		if _, err := b.Revoke("web"); err != nil || !b.isRefused(t, renewed) {
			t.Fatalf("round %d: the renewed certificate outlasts its revocation (%v)", round, err)
		}
		b.mustIssue(t, control.Application{Name: "web"})
	}
}

func TestTheLimitIsARefusalWithSteps(t *testing.T) {
	b := newBoard(t, "lab")
	b.fill(t)
	_, err := b.Issue(control.Application{Name: "web", Dir: "/out"}, "", nil)
	refusal := problem.Refused(err)
	var commands []string
	for _, step := range refusal.Remedy.Steps {
		commands = append(commands, step.Command)
	}
	if !slices.Contains(commands, "agent rotate") || !slices.Contains(commands, "agent rotate --finish") {
		t.Errorf("%v: %q", err, commands)
	}
}

// A rotation renews a stored certificate twice, so 300 boards would otherwise never get below the limit again.
func TestRenewalsDoNotCountTowardsTheLimit(t *testing.T) {
	b := newBoard(t, "lab")
	var renewed Register
	for n := range 600 {
		renewed = append(renewed, Entry{Serial: fmt.Sprintf("4%035x", n), Name: "web", Board: fmt.Sprint("pi-", n/2),
			Kept: true, Authority: trusted(b.ground.Authority)[0]})
	}
	if err := b.Hear(renewed); err != nil {
		t.Fatal(err)
	}
	b.mustIssue(t, control.Application{Name: "db", Dir: "/out"})
}

func TestNoCertificateIsWrittenBeforeItIsRegistered(t *testing.T) {
	b := newBoard(t, "lab")
	dir := b.room(t, "web")
	b.mustIssue(t, control.Application{Name: "web"})
	old := client(t, dir)
	if err := os.MkdirAll(filepath.Join(b.path+".tmp", "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	former := b.ground.Authority
	next := b.groundOf(t, "next")
	next.Authority = next.Authority.Beside(former)
	if err := os.WriteFile(next.Files.CA, next.Authority.Cert(), 0o600); err != nil {
		t.Fatal(err)
	}
	b.Renew(next)
	if !client(t, dir).Equal(old) || b.Trouble() == "" {
		t.Errorf("want the old certificate and a report, but the report is %q", b.Trouble())
	}
}
