package remote

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/profiles"
)

// Two commands run side by side, and one of them hears an outdated board. A third one runs under sudo.
func TestHistoryOnlyGrows(t *testing.T) {
	secret, _ := profiles.NewSecret(nil)
	open := func(c Config) *Fleet {
		c.Profile = &profiles.Profile{Cluster: "lab", Secret: secret}
		f, err := Open(c)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	directory := func(generation uint64, revoked bool, clusters ...string) control.Directory {
		entry := applications.Entry{Serial: "4" + strings.Repeat("1", 35), Name: "web", Revoked: revoked}
		var m snapshots.Manifest
		m.Generation, m.Clusters, m.Certificates = generation, clusters, applications.Register{entry}
		return control.Directory{Manifest: m.Encode()}
	}
	cache := t.TempDir()
	watch, revoke := open(Config{CacheDir: cache}), open(Config{CacheDir: cache})
	watch.rememberHistory(directory(0, false, "a", "b")) // without a generation, the clusters are counted
	if got := watch.History().Generation; got != 2 {
		t.Errorf("generation %d after two clusters", got)
	}
	revoke.rememberHistory(directory(5, true, "c"))
	watch.rememberHistory(directory(1, false, "a"))

	h := open(Config{CacheDir: t.TempDir(), CallerCacheDir: cache}).History()
	if h.Generation != 5 || h.Certificates.Refused() != 1 || !slices.Equal(h.Sources, []string{"a", "b", "c"}) {
		t.Errorf("history: %+v", h)
	}
}

// watchFleet returns a function that shows a laptop a board's history, and returns what the laptop then remembers.
func watchFleet(t *testing.T) func(snapshots.History) snapshots.History {
	secret, _ := profiles.NewSecret(nil)
	f, err := Open(Config{CacheDir: t.TempDir(), Profile: &profiles.Profile{Cluster: "lab", Secret: secret}})
	if err != nil {
		t.Fatal(err)
	}
	return func(h snapshots.History) snapshots.History {
		f.rememberHistory(control.Directory{Manifest: snapshots.Manifest{History: h}.Encode()})
		return f.History()
	}
}

// A register has limited room, and the boards drop expired certificates from theirs.
func TestExpiredCertificatesLeaveRoomForRevocations(t *testing.T) {
	see := watchFleet(t)
	var expired applications.Register
	for i := range 512 {
		expired = append(expired, applications.Entry{Serial: fmt.Sprintf("4%035x", i), Name: "daily", Until: 1})
	}
	see(snapshots.History{Certificates: expired})
	revoked := applications.Register{{Serial: "4" + strings.Repeat("1", 35), Name: "thief", Revoked: true}}
	if h := see(snapshots.History{Certificates: revoked}); h.Certificates.Refused() != 1 {
		t.Errorf("the revocation is not among the %d certificates", len(h.Certificates))
	}
}

// A fleet that was set up again with the same profile counts its choices from zero, so an earlier one would outrank them.
func TestAccessOffEndsWithItsFleet(t *testing.T) {
	see := watchFleet(t)
	off := control.AccessChoice{Count: 3, Off: true}
	of := func(clusters ...string) snapshots.History {
		return snapshots.History{Clusters: clusters}
	}
	first := of("a")
	first.Access = off
	see(first)
	if got := see(of("a")).Access; got != off {
		t.Errorf("after an outdated board: %+v", got)
	}
	if got := see(of()).Access; got != off {
		t.Errorf("after a board that waits for a recovery: %+v", got)
	}
	if got := see(of("b")).Access; got.Off {
		t.Errorf("after a new cluster with access control: %+v", got)
	}
}

func TestOldAgeOfTheHistory(t *testing.T) {
	secret, _ := profiles.NewSecret(nil)
	f, err := Open(Config{CacheDir: t.TempDir(), Profile: &profiles.Profile{Cluster: "lab", Secret: secret}})
	if err != nil {
		t.Fatal(err)
	}
	see := func(h snapshots.History) {
		f.rememberHistory(control.Directory{Manifest: snapshots.Manifest{History: h}.Encode()})
	}
	block, _ := pem.Decode(f.authority.Cert())
	ca, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	thief := applications.Entry{Serial: "5" + strings.Repeat("1", 35), Name: "thief", Revoked: true,
		Authority: fmt.Sprintf("%.4x", ca.SubjectKeyId)}
	for round := range 10 {
		var h snapshots.History
		for n := range 512 {
			name := fmt.Sprintf("%04x%04x", round, n)
			h.Clusters, h.Replaced = append(h.Clusters, name), append(h.Replaced, name)
			h.Certificates = append(h.Certificates, applications.Entry{Serial: fmt.Sprintf("4%035s", name), Name: "job",
				Authority: fmt.Sprintf("%08x", round), Issued: int64(1 + round)})
		}
		if see(h); round == 0 {
			see(snapshots.History{Certificates: applications.Register{thief}})
		}
	}
	h := f.History()
	if !slices.Contains(h.Certificates, thief) || len(h.Certificates) > 512 {
		t.Errorf("%d certificates, of which %d are revoked", len(h.Certificates), h.Certificates.Refused())
	}
	if !h.DescendsFrom("00000000") || !slices.Contains(h.Replaced, "00000000") {
		t.Error("a snapshot from the fleet's first days would count as another fleet's")
	}
}
