package rollouts

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/bootstrap"
	"muster/internal/rollout"
)

const (
	checkEvery   = time.Second      // for the gate
	watchEvery   = 10 * time.Second // at all times
	checkTimeout = 3 * time.Second
)

// checker asks the URLs of rollout.checks in the background, all at once.
type checker struct {
	busy    bool
	began   time.Time // the last round
	watched time.Time // the last round of all URLs

	applications decision.Applications
	stored       []rollout.Answered
	storing      bool
	storeFailed  time.Time
}

func (c *checker) readRecord(config Config) {
	var err error
	if c.stored, err = config.Dir.Answered(); err != nil {
		config.Log.Warn().Err(err).Msg("cannot read which URLs in rollout.checks have passed on this board before, " +
			"so they are treated as if they had never passed. No action is needed")
	}
	c.applications = decision.ApplicationsOf(c.stored)
}

// Checks returns how the URLs answer on this board.
func (s *Service) Checks(urls []string) []bootstrap.Check {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checker.applications.Checks(urls)
}

// ask begins a round if one is due. The gate gets only the answers that it has asked for. The caller holds s.mu.
func (c *checker) ask(ctx context.Context, s *Service) {
	c.applications.Fold(s.facts)
	c.store(s)
	if c.busy || time.Since(c.began) < checkEvery {
		return
	}
	gate := s.facts.ChecksDue()
	urls := slices.Clone(gate)
	if time.Since(c.watched) >= watchEvery {
		c.watched, urls = time.Now(), slices.Compact(slices.Sorted(slices.Values(append(urls, s.facts.CheckURLs...))))
	}
	if len(urls) == 0 {
		return
	}
	c.busy, c.began = true, time.Now()
	s.background.Go(func() {
		faults := make([]string, len(urls))
		var all sync.WaitGroup
		for i, url := range urls {
			all.Go(func() { faults[i] = check(ctx, url) })
		}
		all.Wait()
		s.mu.Lock()
		defer s.mu.Unlock()
		if c.busy = false; ctx.Err() != nil {
			return // the agent ends, and has cut the requests short
		}
		answers := map[string]decision.Answer{}
		for i, url := range urls {
			if c.applications.Note(url, faults[i] == "", time.Now()) {
				s.config.Log.Warn().Msg("the check " + rollout.ShownURL(url) + " " + faults[i] +
					". See the log of the application that serves this URL on this board")
				s.Changed.Send()
			}
			if slices.Contains(gate, url) {
				a := s.facts.Answers[url]
				if a.At, a.Fault = time.Now(), faults[i]; a.Fault == "" {
					a.Good = a.At
				}
				answers[url] = a
			}
		}
		if len(gate) > 0 {
			s.facts.Answers = answers
		}
	})
}

// store writes checks.json if its content has changed. No rollout waits for the disk. The caller holds s.mu.
func (c *checker) store(s *Service) {
	next := c.applications.Stored()
	if c.storing || slices.Equal(next, c.stored) || time.Since(c.storeFailed) < time.Minute {
		return
	}
	c.storing = true
	s.background.Go(func() {
		err := s.config.Dir.KeepAnswered(next)
		s.mu.Lock()
		defer s.mu.Unlock()
		if c.storing = false; err == nil {
			c.stored, c.storeFailed = next, time.Time{}
			return
		}
		if c.storeFailed.IsZero() {
			s.config.Log.Warn().Err(err).Msg("cannot write checks.json (which URLs in rollout.checks have passed), " +
				"retrying every minute. The checks keep running. Check whether this board's disk is full or read-only")
		}
		c.storeFailed = time.Now()
	})
}

// check makes one GET, without proxy and redirects, and returns "" for a 2xx. The result reaches all boards, so it has
// no text of the answer, nor of an error, which may quote the answer.
func check(ctx context.Context, url string) (fault string) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "is not a valid URL"
	}
	transport := &http.Transport{DialContext: (&net.Dialer{Control: onlyLoopback}).DialContext, DisableKeepAlives: true,
		MaxResponseHeaderBytes: 64 << 10,
		// Applications have their own authorities, and the request neither leaves the board nor carries a secret.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := transport.RoundTrip(request)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "fails: connection refused"
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("does not respond within %v", checkTimeout)
	case err != nil:
		return "does not return a valid HTTP response"
	}
	if response.Body.Close(); response.StatusCode/100 != 2 {
		return fmt.Sprintf("returns HTTP status %d", response.StatusCode)
	}
	return ""
}

// onlyLoopback holds whatever a resolver makes of "localhost".
func onlyLoopback(_, address string, _ syscall.RawConn) error {
	if a, err := netip.ParseAddrPort(address); err != nil || !a.Addr().IsLoopback() {
		return errors.New("not a loopback address")
	}
	return nil
}
