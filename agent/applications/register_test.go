package applications

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
)

// serial is the n-th serial number of an application's certificate.
func serial(n int) string { return "4" + strings.Repeat("0", 34) + string("0123456789abcdef"[n]) }

func TestRegistersMerge(t *testing.T) {
	web, db := Entry{Serial: serial(1), Name: "web", Board: "pi-1"}, Entry{Serial: serial(2), Name: "db"}
	gone := web
	gone.Revoked = true
	other := web
	other.Name = "db" // somebody claims the same certificate
	board := Entry{Serial: strings.Repeat("4", 32), Name: "web", Revoked: true}
	for name, c := range map[string]struct{ here, there, want Register }{
		"nothing known":              {nil, Register{web, db}, Register{web, db}},
		"something new":              {Register{db}, Register{web}, Register{web, db}},
		"a revocation":               {Register{web}, Register{gone}, Register{gone}},
		"heard late":                 {Register{gone}, Register{web}, Register{gone}},
		"what is known stays":        {Register{web}, Register{other}, Register{web}},
		"a board's certificate":      {Register{web}, Register{board}, Register{web}},
		"a name that leads astray":   {nil, Register{{Serial: serial(1), Name: "../etc"}}, nil},
		"a board that drives a tty":  {nil, Register{{Serial: serial(1), Name: "web", Board: "\x1b[2J"}}, nil},
		"a password for a shell":     {nil, Register{{Serial: serial(1), Name: "web", Password: "$(halt)"}}, nil},
		"a number in another manner": {nil, Register{{Serial: "0" + serial(1), Name: "web"}}, nil},
	} {
		if got := c.here.Merge(c.there); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestEndedCertificatesLeaveTheRegister(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	until := func(n int, ago time.Duration) Entry {
		return Entry{Serial: serial(n), Name: "web", Until: now.Add(-ago).Unix(), Revoked: true}
	}
	ended, justEnded, endless := until(1, 25*time.Hour), until(2, 23*time.Hour), Entry{Serial: serial(3), Name: "web"}
	got := Register{ended, justEnded, endless}.Unexpired(now)
	if !slices.Equal(got, Register{justEnded, endless}) {
		t.Errorf("%+v", got)
	}
}

// TestOnePasswordOnAllBoards: etcd knows one for each user, so a second board must not replace that of the first.
func TestOnePasswordOnAllBoards(t *testing.T) {
	first, second := newBoard(t, "lab"), newBoard(t, "lab")
	password := first.Password("patroni")
	if _, err := first.Issue(control.Application{Name: "patroni", Dir: t.TempDir()}, password, nil); err != nil {
		t.Fatal(err)
	}
	known, _ := first.Known()
	if err := second.Hear(known); err != nil {
		t.Fatal(err)
	}
	if got := second.Password("patroni"); got != password {
		t.Errorf("the second board gives %q, the first gave %q", got, password)
	}
	if _, err := second.Revoke("patroni"); err != nil {
		t.Fatal(err)
	}
	if got := second.Password("patroni"); got == password {
		t.Error("the password of a revoked certificate is given again")
	}
}

func TestAFullRegisterTakesAllThatItHears(t *testing.T) {
	var full Register
	for n := range mostCertificates {
		full = append(full, Entry{Serial: fmt.Sprintf("4%035x", n), Name: "web"})
	}
	heard := Register{full[0], {Serial: "5" + serial(1)[1:], Name: "db", Revoked: true}, {Serial: "6" + serial(1)[1:], Name: "db"}}
	heard[0].Revoked = true
	if got := full.Merge(heard); len(got) != mostCertificates+2 || got.Refused() != 2 {
		t.Errorf("%d certificates, of which %d are revoked", len(got), got.Refused())
	}
}

// Boards that issue at the same moment have not heard of each other.
func TestBoardsAgreeOnAPasswordWithoutTalking(t *testing.T) {
	first, second := newBoard(t, "lab"), newBoard(t, "lab")
	used := []string{first.Password("web"), newBoard(t, "other").Password("patroni")}
	for round := range 3 {
		password := first.Password("patroni")
		if other := second.Password("patroni"); other != password || slices.Contains(used, password) ||
			!isSafePassword(password) {
			t.Fatalf("after %d revocations the boards give %q and %q; used before: %q", round, password, other, used)
		}
		used = append(used, password)
		// Long expired, which must not bring the password back.
		revoked := Register{{Serial: serial(round + 1), Name: "patroni", Password: password, Revoked: true, Until: 1}}
		for _, b := range []*board{first, second} {
			if err := b.Hear(revoked); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestRevocationAlwaysEndsThePassword(t *testing.T) {
	for name, issue := range map[string]func(b *board, password string) error{
		"the certificate has expired": func(b *board, password string) error {
			return b.Hear(Register{{Serial: serial(1), Name: "db", Password: password, Until: 1}})
		},
		"its directory was removed": func(b *board, password string) error {
			dir := b.room(t, "db")
			_, err := b.Issue(control.Application{Name: "db"}, password, nil)
			return errors.Join(err, os.RemoveAll(dir))
		},
	} {
		b := newBoard(t, "lab")
		password := b.Password("db")
		if err := issue(b, password); err != nil {
			t.Fatal(err)
		}
		if _, err := b.Revoke("db"); err != nil || b.Password("db") == password {
			t.Errorf("%s: the password is given again; the revocation said %v", name, err)
		}
	}
}

// Boards confirm a revocation by this count, and may have forgotten expired entries.
func TestExpiredRevocationsAreNotCounted(t *testing.T) {
	r := Register{{Serial: serial(1), Password: "A", Revoked: true, Until: 1}, {Serial: serial(2), Revoked: true}}
	if got := r.Refused(); got != 1 {
		t.Errorf("%d, want 1", got)
	}
}
