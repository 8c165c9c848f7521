package monitor

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"

	"muster/bootstrap/etcd"
)

// Target is what the watch reads: set by the loop.
type Target struct {
	Cluster   string   // ID that an answer must have
	Local     string   // client URL of this board's ready member; "" none
	Endpoints []string // client URLs of members, local first
	Keys      bool     // whether it has keys is of interest too
	Fence     bool     // and whether it is fenced: asking that goes through the log
	Files     etcd.TLSFiles
	Trusts    string // what the files hold: a client reads the authorities once
}

func (t Target) Client() etcd.ClientConfig {
	return etcd.ClientConfig{Endpoints: t.Endpoints, CA: t.Files.CA, Cert: t.Files.Cert, Key: t.Files.Key}
}

func (t Target) Equal(o Target) bool {
	return t.Cluster == o.Cluster && t.Local == o.Local && t.Keys == o.Keys && t.Fence == o.Fence &&
		t.Files == o.Files && t.Trusts == o.Trusts && slices.Equal(t.Endpoints, o.Endpoints)
}

// maxConnections is how many members a board keeps connections to. In a large fleet each that it asks besides costs the voters
// a handshake whenever one of them is well or not well again.
const maxConnections = 2

// subset returns a target with at most watched of its members: this board's own, and others by their hash with the board
// and a turn, so that the boards of a fleet spread over the members, and a board comes to all of them in time.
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

// within reports whether whoever asks t asks nobody whom o leaves out, and for the same.
func (t Target) within(o Target) bool {
	gone := slices.ContainsFunc(t.Endpoints, func(url string) bool { return !slices.Contains(o.Endpoints, url) })
	t.Endpoints = o.Endpoints
	return !gone && t.Equal(o)
}

func ClientURLs(members []etcd.Member) []string {
	var urls []string
	for _, m := range members {
		urls = append(urls, m.ClientURLs...)
	}
	slices.Sort(urls)
	return urls
}
