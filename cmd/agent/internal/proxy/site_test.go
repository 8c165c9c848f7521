package proxy

import (
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"muster/agent/endpoint"
	"muster/cmd/agent/internal/via"
)

func TestSiteSearchHoldsNamesBack(t *testing.T) {
	const first, second, name = "10.0.0.1:2379", "10.0.0.2:2379", "seed.lan:2379"
	silent, noLogin := answer{err: context.DeadlineExceeded}, answer{err: &via.Error{Kind: via.ErrConnect}}
	for _, c := range []struct {
		all  answers
		want bool
	}{
		{answers{}, false},
		{answers{first: silent}, false},
		{answers{first: silent, second: noLogin}, false},
		{answers{first: silent, second: silent}, true},
	} {
		got := siteSearch([]string{first, name, second}, c.all)
		if slices.Contains(got, name) != c.want || !slices.Contains(got, first) || !slices.Contains(got, second) {
			t.Errorf("after %v: %v", c.all, got)
		}
	}
}

func TestClientsLeaveAMemberAtASite(t *testing.T) {
	type polls = []endpoint.Members // at intervals of two thirds of the patience
	other, outage := endpoint.Members{Others: []string{"B"}}, endpoint.Members{}
	for name, c := range map[string]struct {
		seen polls
		want bool
	}{
		"an election":          {polls{other}, false},
		"a dead board":         {polls{other, other}, true},
		"an outage":            {polls{outage, outage, outage}, false},
		"the end of an outage": {polls{outage, outage, other}, false},
		"another cluster":      {polls{{Foreign: []string{"A"}}}, true},
	} {
		s, now := lastServed{}, time.Now()
		s.note(endpoint.Members{Others: []string{"A", "B"}}, now)
		for _, to := range c.seen {
			now = now.Add(patience * 2 / 3)
			s.note(to, now)
		}
		if got := s.drops(c.seen[len(c.seen)-1], "A"); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestForwarderHoldsOnlyClientsThatWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dialed []string
		near, far := net.Pipe()
		f := NewForwarder(func(ctx context.Context, at string) (net.Conn, error) {
			if dialed = append(dialed, at); at == "dead" {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return near, nil
		})
		connect := func(words string) net.Conn {
			client, accepted := net.Pipe()
			go f.forward(t.Context(), accepted)
			io.WriteString(client, words)
			return client
		}
		connect("gone").Close()
		client := connect("hello")
		synctest.Wait()
		for _, at := range []string{"dead", "alive"} {
			f.Aim([]string{at}, nil)
			synctest.Wait()
		}
		go func() {
			io.WriteString(client, " again")
			client.Close()
		}()
		if got, _ := io.ReadAll(far); string(got) != "hello again" || strings.Join(dialed, " ") != "dead alive" {
			t.Errorf("%q arrived, after attempts at %q", got, dialed)
		}
	})
}
