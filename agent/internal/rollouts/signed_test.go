package rollouts

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/rollout"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
	"muster/internal/wholefile"
	"muster/profiles"
)

// trusting is a board at version 1.0 that trusts an owner.
type trusting struct {
	*Service
	t     *testing.T
	owner *signedtest.Owner
}

func newTrusting(t *testing.T) trusting {
	dir, err := statedir.Open(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	b := trusting{Open(Config{Router: &peer.Router{}, Dir: dir, RunDir: t.TempDir(), Log: zerolog.Nop(), Version: "1.0", Run: "r"}), t,
		signedtest.NewOwner(t)}
	t.Cleanup(func() { b.Close(); dir.Close() })
	file := &profiles.Profile{Cluster: "lab", OwnerKeys: []string{b.owner.Public}}
	b.fleet = Fleet{File: file, Profile: file, Gossips: true}
	b.facts.State = &bootstrap.State{}
	b.facts.State.Now = time.Now()
	return b
}

// hear gives the board a signed request whose unsigned fields lie.
func (b trusting) hear(e signed.Envelope) {
	b.Hear("other", Message{Journal: rollout.Journal{SignedRequests: []rollout.SignedRequest{{ID: "x", Kind: rollout.Package,
		Serial: 1 << 50, Version: "9", Text: e.Text, Signature: e.Signature}}}})
}

// after makes a pass some time later, and returns the request that it has written.
func (b trusting) after(d time.Duration) (q signed.Inbox) {
	path := filepath.Join(b.config.RunDir, signed.InboxName)
	_ = os.Remove(path)
	b.facts.State.Now = b.facts.State.Now.Add(d)
	b.follower.follow(b.Service)
	_ = wholefile.ReadSealed(path, &q)
	return q
}

func (b trusting) rootRecords(r signed.Record) {
	state := b.config.Dir.Path()
	if err := errors.Join(os.MkdirAll(signed.RootDir(state), 0o700),
		wholefile.WriteSealed(wholefile.Private(), signed.RecordPath(state), r)); err != nil {
		b.t.Fatal(err)
	}
}

func TestOnlyTheOwnersRequestsEnterTheJournal(t *testing.T) {
	b := newTrusting(t)
	good := b.owner.Sign(signedtest.Reboot(5))
	b.hear(good)
	b.hear(signedtest.NewOwner(t).Sign(signedtest.Reboot(6)))
	b.hear(b.owner.Sign(signedtest.Reboot(4)))
	b.hear(signed.Envelope{Text: strings.Replace(good.Text, "5", "7", 1), Signature: good.Signature})
	want := []rollout.SignedRequest{{ID: good.ID(), Kind: rollout.Reboot, Serial: 5, Text: good.Text,
		Signature: good.Signature}}
	if got := b.facts.Record.Journal.SignedRequests; !slices.Equal(got, want) {
		t.Fatalf("%+v", got)
	}
	if got := b.Following().Newest; len(got) != 1 || got[0].ID != good.ID() || got[0].Serial != 5 {
		t.Errorf("the board reports %+v", got)
	}
	b.fleet.File = &profiles.Profile{Cluster: "lab"}
	if q := b.after(0); q.Text != "" || len(b.facts.Record.Journal.SignedRequests) > 0 {
		t.Error("a signed request outlives its key")
	}
}

func TestRequestsToRoot(t *testing.T) {
	b := newTrusting(t)
	request := b.owner.Upgrade(5, "1.1", "1.0")
	e := b.owner.Sign(request)
	b.hear(e)
	expect := func(what string, d time.Duration, asks bool, step string) signed.Inbox {
		t.Helper()
		q, p := b.after(d), b.facts.Pending
		got := map[bool]string{false: "preparing", true: "skipped"}[p.Unable != nil]
		if p.Change.ID == "" {
			got = "none"
		}
		if (q.Envelope == e) != asks || got != step || (len(b.follower.warnings()) > 0) != (p.Unable != nil) {
			t.Fatalf("%s: request %v, %+v", what, q.Text != "", p)
		}
		return q
	}
	expect("without the packages", 0, false, "preparing")
	for _, p := range request.Packages {
		for !b.Packages.Has(p) { // the first pass prunes in the background
			_ = b.Packages.Put(p, bytes.NewReader(b.owner.Content[p]))
		}
	}
	expect("with them", 0, true, "preparing")
	expect("a moment later", time.Second, false, "preparing")
	expect("root has missed it", firstRepeat, true, "preparing")
	q := expect("root is silent", rootPatience, true, "skipped")
	b.rootRecords(signed.Record{Refused: signed.Refusal{ID: e.ID(), Try: q.Try, Why: "no room"}})
	expect("refused", time.Hour, false, "skipped")
	expect("still refused", time.Hour, false, "skipped")
	b.facts.Record.Journal = b.facts.Record.Journal.Resumed()
	expect("resumed", 0, true, "preparing")
	resumed := b.facts.Record.Journal
	b.facts.Record.Journal = resumed.WithFailure(rollout.Failure{ID: e.ID()}).Resumed()
	expect("cancelled, and resumed", time.Hour, false, "none")
	b.facts.Record.Journal = resumed
	b.rootRecords(signed.Record{Package: 5})
	expect("followed", time.Hour, false, "none")
}

func TestStartIsRefused(t *testing.T) {
	b := newTrusting(t)
	b.hear(b.owner.Sign(signedtest.Reboot(5)))
	b.facts.Record.Journal = b.facts.Record.Journal.WithFailure(rollout.Failure{Board: "b1", Why: "it crashed",
		ID: "package-1.1", Kind: rollout.Package, To: "1.1"})
	for want, file := range map[string][]byte{
		"not in this board's":                   signedtest.NewOwner(t).Bundle(signedtest.Reboot(6)),
		"has already been used":                 b.owner.Bundle(signedtest.Reboot(5)),
		"higher than the previous rollout's, 5": b.owner.Bundle(signedtest.Reboot(4)),
		"1.1 failed on b1":                      b.owner.Bundle(b.owner.Upgrade(6, "1.1", "1.0")),
		"cannot reach a quorum":                 b.owner.Bundle(b.owner.Upgrade(6, "1.2", "1.0")),
	} {
		if err := b.StartSigned(bytes.NewReader(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
