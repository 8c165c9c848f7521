package agent

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"

	"muster/bootstrap/etcd"
)

// target is what the watch reads: set by the loop.
type target struct {
	cluster   string   // ID that an answer must have
	local     string   // client URL of this board's ready member; "" none
	endpoints []string // client URLs of members, local first
	keys      bool     // whether it has keys is of interest too
	fence     bool     // and whether it is fenced: asking that goes through the log
	files     etcd.TLSFiles
	trusts    string // what the files hold: a client reads the authorities once
}

func (t target) client() etcd.ClientConfig {
	return etcd.ClientConfig{Endpoints: t.endpoints, CA: t.files.CA, Cert: t.files.Cert, Key: t.files.Key}
}

func (t target) equal(o target) bool {
	return t.cluster == o.cluster && t.local == o.local && t.keys == o.keys && t.fence == o.fence &&
		t.files == o.files && t.trusts == o.trusts && slices.Equal(t.endpoints, o.endpoints)
}

// watched is how many members a board keeps connections to. In a large fleet each that it asks besides costs the voters
// a handshake whenever one of them is well or not well again.
const watched = 2

// few returns a target with at most watched of its members: this board's own, and others by their hash with the board
// and a turn, so that the boards of a fleet spread over the members, and a board comes to all of them in time.
func (t target) few(board string, turn int) target {
	rank := func(url string) uint32 {
		h := fnv.New32a()
		fmt.Fprint(h, board, turn, url)
		return h.Sum32()
	}
	others := slices.DeleteFunc(slices.Clone(t.endpoints), func(url string) bool { return url == t.local })
	slices.SortFunc(others, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	if len(others) < len(t.endpoints) {
		others = append([]string{t.local}, others...)
	}
	t.endpoints = others[:min(len(others), watched)]
	return t
}

// within reports whether whoever asks t asks nobody whom o leaves out, and for the same.
func (t target) within(o target) bool {
	gone := slices.ContainsFunc(t.endpoints, func(url string) bool { return !slices.Contains(o.endpoints, url) })
	t.endpoints = o.endpoints
	return !gone && t.equal(o)
}

func clientURLs(of []etcd.Member) []string {
	var urls []string
	for _, m := range of {
		urls = append(urls, m.ClientURLs...)
	}
	slices.Sort(urls)
	return urls
}
