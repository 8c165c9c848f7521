package monitor

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"time"

	"muster/bootstrap/etcd"
)

// Target says which members to poll and which facts to read.
type Target struct {
	Cluster   string   // the cluster ID that an answer must carry
	Local     string   // client URL of this board's member if it is ready, else ""
	Endpoints []string // client URLs of members, Local first
	Keys      bool     // also read whether any key was ever written
	Fence     bool     // with Keys, also read the write fence; that read costs a raft log entry
	Files     etcd.TLSFiles
	Trusts    string // identifies the authorities in Files; a client reads them only when it dials
	// Sparing is for one of very many boards without a member. It gives the members much more time to answer, because
	// the retries of all boards together would keep them too busy to do so.
	Sparing bool
	// Follows is how often a board without a member reads a revision that keeps changing; 0: only at each poll.
	Follows time.Duration
}

// FollowInterval returns Target.Follows for a fleet with so many standbys. All of them together make about four reads a
// second, until that is no more than their polls.
func FollowInterval(standbys int) time.Duration {
	return time.Duration(max(standbys, 2)) * time.Second / 4
}

// maxConnections is how many members a board stays connected to. In a large fleet, each further connection costs the
// voters a handshake per board whenever a voter's health changes.
const maxConnections = 2

// Client returns the configuration of a client for the target's members.
func (t Target) Client() etcd.ClientConfig {
	c := etcd.ClientConfig{Endpoints: t.Endpoints, CA: t.Files.CA, Cert: t.Files.Cert, Key: t.Files.Key}
	if t.Sparing {
		c.DialTimeout = sparingPatience
	}
	return c
}

// sparingPatience is how long a sparing board waits for a connection, and tries it before it dials other members.
const sparingPatience = 30 * time.Second

// retries returns the pause after a failed poll, and how old a failing connection must be to be given up.
func (t Target) retries() (pause, patience time.Duration) {
	if t.Sparing {
		return pollStandby, sparingPatience + rand.N(sparingPatience)
	}
	return pollRetry, pollMember
}

// Equal reports whether two targets are the same.
func (t Target) Equal(o Target) bool {
	return t.Cluster == o.Cluster && t.Local == o.Local && t.Keys == o.Keys && t.Fence == o.Fence &&
		t.Sparing == o.Sparing && t.Files == o.Files && t.Trusts == o.Trusts && slices.Equal(t.Endpoints, o.Endpoints)
}

// ClientURLs returns the client URLs of all members, sorted.
func ClientURLs(members []etcd.Member) []string {
	var urls []string
	for _, m := range members {
		urls = append(urls, m.ClientURLs...)
	}
	slices.Sort(urls)
	return urls
}

// subset limits t to maxConnections members: the local one first, then others ranked by a hash of board, attempt and
// URL. This spreads the fleet's boards over the members, and successive attempts reach every member.
func (t Target) subset(board string, attempt int) Target {
	rank := func(url string) uint32 {
		h := fnv.New32a()
		fmt.Fprint(h, board, attempt, url)
		return h.Sum32()
	}
	others := slices.DeleteFunc(slices.Clone(t.Endpoints), func(url string) bool { return url == t.Local })
	slices.SortFunc(others, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	if len(others) < len(t.Endpoints) {
		others = append([]string{t.Local}, others...)
	}
	t.Endpoints = others[:min(len(others), maxConnections)]
	return t
}

// within reports whether t's endpoints are a subset of o's and all other fields are equal.
func (t Target) within(o Target) bool {
	gone := slices.ContainsFunc(t.Endpoints, func(url string) bool { return !slices.Contains(o.Endpoints, url) })
	t.Endpoints = o.Endpoints
	return !gone && t.Equal(o)
}
