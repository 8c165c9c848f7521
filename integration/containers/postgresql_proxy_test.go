package containers

import (
	"context"
	"regexp"
	"strings"
	"time"
)

var psqlCommand = regexp.MustCompile(`(?s)PGSERVICEFILE=.*psql '[^']*'`)

// followWithTheProxy types the command that the proxy prints, before and after the primary loses its network.
func (s *site) followWithTheProxy() {
	s.types("(agent postgresql proxy >proxy.log 2>&1 & echo $! >proxy.pid; wait $! && echo exit 0 >>proxy.log) >/dev/null 2>&1 &")
	said := s.repeat("grep -q 'the primary is' proxy.log; cat proxy.log")
	password := s.types(fetchService + " | sed -n 's/^password=//p' | head -n 1")
	if strings.Contains(said, password) {
		s.t.Error("the proxy prints the password")
	}
	psql := psqlCommand.FindString(said) + " -At"
	const where = ` -c 'SELECT host(inet_server_addr()), ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()'`
	former := s.primary()
	mustContain(s.t, s.types(psql+where), former.Address()+"|t")

	s.types("(" + psql + " -c 'SELECT pg_sleep(3000)' || echo ended) >session.log 2>&1 &")
	s.repeat(psql + ` -c "SELECT query FROM pg_stat_activity" | grep pg_sleep`)
	began := time.Now()
	former.wired.Unplug()
	s.repeat("grep ended session.log")
	s.note("the session ended after %v", time.Since(began))
	at, _, _ := strings.Cut(s.repeat(psql+where), "|")
	s.note("a new session worked after %v", time.Since(began))
	if at == former.Address() {
		s.t.Errorf("a new session went to the former primary")
	}
	former.wired.Plug()
	eventually(s.t, "the former primary streams", func(context.Context) error { return s.truth() })
	mustContain(s.t, s.types(psql+where), s.primary().Address()+"|t")
	s.types("kill $(cat proxy.pid)")
	mustContain(s.t, s.repeat("grep -q exit proxy.log; cat proxy.log"), "closed 1 session", "exit 0")
}
