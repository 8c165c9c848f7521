package rollouts

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"muster/agent/internal/rollouts/decision"
)

const (
	checkEvery   = time.Second
	checkTimeout = 3 * time.Second
)

// checker asks the URLs of rollout.checks in the background, all at once.
type checker struct {
	busy  bool
	began time.Time
}

// ask begins a round if one is due. The caller holds s.mu.
func (c *checker) ask(ctx context.Context, s *Service) {
	urls := s.facts.ChecksDue()
	if len(urls) == 0 || c.busy || time.Since(c.began) < checkEvery {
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
		answers := map[string]decision.Answer{}
		for i, url := range urls {
			a := s.facts.Answers[url]
			if a.At, a.Fault = time.Now(), faults[i]; a.Fault == "" {
				a.Good = a.At
			}
			answers[url] = a
		}
		c.busy, s.facts.Answers = false, answers
	})
}

// check makes one GET, without proxy and redirects, and returns "" for a 2xx. The result reaches all boards, so it has
// no text of the answer, nor of an error, which may quote the answer.
func check(ctx context.Context, url string) (fault string) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "is no URL"
	}
	transport := &http.Transport{DialContext: (&net.Dialer{Control: onlyLoopback}).DialContext, DisableKeepAlives: true,
		MaxResponseHeaderBytes: 64 << 10,
		// Applications have their own authorities, and the request neither leaves the board nor carries a secret.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := transport.RoundTrip(request)
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refuses the connection"
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("does not answer within %v", checkTimeout)
	case err != nil:
		return "gives no HTTP answer"
	}
	if response.Body.Close(); response.StatusCode/100 != 2 {
		return fmt.Sprintf("answers with status %d", response.StatusCode)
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
