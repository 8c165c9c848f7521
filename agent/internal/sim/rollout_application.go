package sim

import (
	"time"

	"muster/agent/internal/rollouts/decision"
)

const checkURL = "http://localhost/ready"

// askChecks asks the URLs that are due, and no others. As in the agent, an answer does not wake the loop.
func (r *roller) askChecks() {
	urls := r.facts.ChecksDue()
	if len(urls) == 0 || r.asking {
		return
	}
	r.asking = true
	r.later(50*time.Millisecond, func() {
		answers := map[string]decision.Answer{}
		for _, url := range urls {
			a := r.facts.Answers[url]
			if a.At, a.Fault = r.w.time(), r.b.applicationFault(); a.Fault == "" {
				a.Good = a.At
			}
			answers[url] = a
		}
		r.asking, r.facts.Answers = false, answers
	})
}

// applicationFault returns why the board's application gives no 2xx now, or "".
func (b *board) applicationFault() string {
	if checks := b.w.rolling.checks; b.n%checks.N != 0 || b.w.now-b.poweredAt < checks.For {
		return "refuses the connection"
	}
	return ""
}
