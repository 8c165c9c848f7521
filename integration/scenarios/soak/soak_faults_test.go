package soak

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/workload"
)

// soakFault is a kind of fault. inflict returns when the fault has ended.
type soakFault struct {
	kind    string
	inflict func(s *soak, victim *boards.Board, lasts time.Duration)
}

var soakFaults = []soakFault{
	{"burst", (*soak).fillQuota},
	{"flipped bit", (*soak).flipBit},
	{"full disk", (*soak).fillDisk},
	{"slow link", (*soak).slowLink},
	{"power cut", (*soak).cutPower},
	{"mains cut", (*soak).cutMains},
	{"move", (*soak).move},
	{"loose cable", (*soak).pullCable},
}

// The canary is the value in which bits are flipped.
const (
	canaryKey = "canary"
	canary    = "a value that every voter must return unchanged"
)

// fillQuota writes as fast as the cluster allows, until twice the quota is acknowledged.
func (s *soak) fillQuota(*boards.Board, time.Duration) {
	ctx, cancel := context.WithTimeout(s.T.Context(), soakPatience)
	defer cancel()
	for goal := s.burst.Acked + 2*soakQuota/fill.LargeValue; s.burst.Acked < goal && ctx.Err() == nil; {
		if s.burst.Put(ctx) != nil {
			time.Sleep(100 * time.Millisecond) // a client's pause before it retries
		}
	}
}

// flipBit damages a voter's database. A burst follows, because only a compaction makes etcd compare hashes, and
// without pressure the next one is up to an hour away.
func (s *soak) flipBit(victim *boards.Board, lasts time.Duration) {
	if !slices.Contains(s.roles.Voters, victim) {
		victim = s.roles.Followers[0]
	}
	s.Eventually("a bit is flipped on "+victim.Hostname, func(context.Context) error {
		if !s.FlipValueBit(victim, []byte(canary)) {
			return fmt.Errorf("the database of %s lacks the canary", victim.Hostname)
		}
		return nil
	})
	s.fillQuota(victim, lasts)
}

// canaryIsIntact reads the canary from each voter's own database.
func (s *soak) canaryIsIntact() error {
	for _, b := range s.roles.Voters {
		client := s.client(b)
		ctx, cancel := context.WithTimeout(s.T.Context(), fleet.PutLimit)
		r, err := client.Get(ctx, canaryKey, clientv3.WithSerializable())
		cancel()
		_ = client.Close()
		if err != nil || len(r.Kvs) != 1 || string(r.Kvs[0].Value) != canary {
			return fmt.Errorf("%s returns %v, %v for the canary", b.Hostname, r, err)
		}
	}
	return nil
}

func (s *soak) fillDisk(victim *boards.Board, lasts time.Duration) {
	victim.FillDisk()
	time.Sleep(lasts)
	victim.FreeDisk()
}

// slowLink leaves a board 1 Mbit/s, which is half of what the writers send.
func (s *soak) slowLink(victim *boards.Board, lasts time.Duration) {
	victim.LimitLink(1_000_000)
	time.Sleep(lasts)
	victim.LimitLink(0)
}

func (s *soak) cutPower(victim *boards.Board, lasts time.Duration) {
	boards.Vanish(victim)
	time.Sleep(lasts)
	s.Return(victim)
}

// pullCable unplugs a board for 10 to 15 s, the length after which etcd is most likely to count a healthy peer as
// inactive.
func (s *soak) pullCable(victim *boards.Board, lasts time.Duration) {
	victim.Unplug()
	time.Sleep(10*time.Second + lasts%(6*time.Second))
	victim.Plug()
}

// expelVoter ends the soak. etcd checks the removal of a running voter more strictly than any repair, so this shows
// whether the faults have left anything behind.
func (s *soak) expelVoter() {
	expelled := s.roles.Followers[0]
	rest := fleet.Without(s.Boards(), expelled)
	s.ChangeSecret(s.roles.Leader, "expel", expelled.Hostname, "--yes")
	now := s.AwaitRoles("a standby has the expelled voter's seat", rest, outside.Whole(3, 1), outside.SecretIs("settled"))
	s.AwaitMembers("it is no member", now.Leader, fleet.ListsNot(expelled))
	if got := s.Etcdctl(now.Leader, "get", "--print-value-only", canaryKey); strings.TrimSpace(got) != canary {
		s.T.Errorf("after the expulsion, the canary is %q", got)
	}
}

// cutMains switches all boards off. The time from the return of power to the first write counts as an outage.
func (s *soak) cutMains(_ *boards.Board, lasts time.Duration) {
	from := time.Now()
	s.PowerCut()
	time.Sleep(lasts / 4)
	for _, b := range s.Boards() {
		s.Start(b)
	}
	s.cuts = append(s.cuts, workload.Span{From: from, To: time.Now()})
}

// move gives a board an address that no board has had. The clients learn of it at once, as from DNS.
func (s *soak) move(victim *boards.Board, _ time.Duration) {
	s.moves++
	victim.SetAddress(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, byte(1 + s.moves/200), byte(1 + s.moves%200)}), 16))
	urls := fleet.ClientURLs(s.Boards())
	s.small.Through(urls...)
	s.large.Client.SetEndpoints(urls...)
}
