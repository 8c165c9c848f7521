package proxy

import (
	"context"
	"crypto/x509"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestFirstPin(t *testing.T) {
	for _, c := range []struct {
		issued, kept cluster
		left         []string
		want         cluster
	}{{none, none, nil, none}, {a1, none, nil, a1}, {none, a1, nil, a1}, {a1, c2, nil, c2}, {c2, a1, nil, c2},
		{b1, a1, nil, b1}, {c2, d2, []string{"c"}, d2}} {
		m := remembered{Cluster: c.kept.id, Generation: c.kept.generation, Left: c.left}
		if got := firstPin(c.issued, nil, m).cluster; got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

// TestPinOutlivesARestart: what the proxy has learned comes back, unless it is about another cluster.
func TestPinOutlivesARestart(t *testing.T) {
	dir, cert := t.TempDir(), &Certificate{leaf: &x509.Certificate{}}
	want := pin{d2, 7, []string{"V"}, []string{"a", "c"}}
	readMemory(dir, cert, zerolog.Nop()).keep(want)
	m := readMemory(dir, cert, zerolog.Nop()).remembered
	if got := firstPin(a1, []string{"W"}, m); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := firstPin(e3, []string{"W"}, m); got.revision != 0 || !slices.Equal(got.voters, []string{"W"}) {
		t.Errorf("after a new certificate: %+v", got)
	}
}

func TestPin(t *testing.T) {
	// The pinned cluster had the voters U, V and W, and the standby S.
	at := func(c cluster, revision int64, left ...string) pin {
		return pin{c, revision, []string{"U", "V", "W"}, left}
	}
	restored := func(c cluster, revision int64) answer {
		return answer{cluster: c, revision: revision, voters: []string{"V"}}
	}
	for name, c := range map[string]struct {
		pinned pin
		all    answers
		silent time.Duration
		want   cluster
	}{
		"silence":                         {at(a1, 1), nil, time.Hour, a1},
		"an old card":                     {at(a1, 1), answered(restored(b1, 9)), time.Hour, a1},
		"a recovery":                      {at(a1, 1), answered(of(b1), of(c2, "V")), 0, c2},
		"one beside a cluster that works": {at(a1, 1), answered(of(a1), of(c2, "V")), time.Hour, a1},
		"one without a quorum": {at(a1, 1),
			answered(answer{cluster: c2, voters: []string{"V"}, err: context.DeadlineExceeded}), time.Hour, a1},
		"an earlier generation":           {at(c2, 1), answered(restored(a1, 9)), time.Hour, c2},
		"two successors":                  {at(a1, 1), answered(of(c2, "U"), of(d2, "V"), of(c2, "U")), 0, a1},
		"and their successor":             {at(a1, 1), answered(of(c2, "U"), of(d2, "V"), of(e3, "W")), 0, e3},
		"a trial on a spare board":        {at(a1, 1), answered(of(c2, "X")), time.Hour, a1},
		"and a recovery":                  {at(a1, 1), answered(of(c2, "X"), of(d2, "V")), time.Hour, d2},
		"the standby, at boot":            {at(a1, 1), answered(of(c2, "S")), 8 * time.Second, a1},
		"the standby, later":              {at(a1, 1), answered(of(c2, "S")), time.Minute, c2},
		"other boards, at boot":           {at(a1, 1), answered(of(c2, "X", "Y", "Z")), 8 * time.Second, a1},
		"other boards, later":             {at(a1, 1), answered(of(c2, "X", "Y", "Z")), time.Minute, c2},
		"restored again":                  {at(c2, 5), answered(restored(d2, 9)), 0, d2},
		"restored earlier":                {at(d2, 9), answered(restored(c2, 5)), time.Hour, d2},
		"and written to since":            {at(d2, 9, "c"), answered(restored(c2, 12)), time.Hour, d2},
		"restored, and the order unknown": {at(c2, 0), answered(restored(d2, 9)), time.Hour, c2},
		"no pin":                          {pin{}, answered(of(a1), of(a1)), 0, a1},
		"no pin, two clusters":            {pin{}, answered(of(a1), of(b1), of(a1)), 0, none},
		"no pin, two generations":         {pin{}, answered(of(a1), of(c2)), 0, none},
	} {
		for range 20 { // in any order of the map
			got := c.pinned.next(c.all, c.silent, []string{"S", "U", "V", "W"})
			if left := slices.Contains(got.left, c.pinned.id); got.cluster != c.want ||
				left != (c.pinned.id != "" && c.want != c.pinned.cluster) {
				t.Fatalf("%s: %+v, want %v", name, got, c.want)
			}
		}
	}
}
