package containers

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/integration/outside"
)

var siteOldest = flag.Bool("postgresql-oldest", false, "the boards of the PostgreSQL tests run the oldest release that may run")

// site is a fleet with PostgreSQL on cards that lose what was not synced, its owner, and a client that keeps writing.
type site struct {
	cardOwner
	db      *notes
	writer  *numberClient
	in      []*Board // the boards of the fleet, whether on or off
	away    map[*Board]bool
	version string

	// healLimit is how long the database may take to be whole again, and wellLimit for how long the status may say that
	// all is well before that.
	healLimit, wellLimit time.Duration
	wronglyWell          time.Time // since when it has been saying so; zero if it is not
	mayLose              bool      // a command has said that commits would be lost
	said                 string    // the last headline
	loading              sync.WaitGroup
}

func siteSystem(t *testing.T) debian {
	system := stockSystem
	if os.Getenv("MUSTER_SUITE") != "" {
		system.suite = suite(t)
	}
	// The image has most of the setup's packages, because these tests flash many cards.
	system.with = "patroni"
	system.more = []string{"cloud-init", "patroni", "python3-etcd", "python3-idna", "postgresql-common", "postgresql-client", "locales",
		map[Suite]string{bookworm: "libllvm14", newest: "libllvm19"}[system.suite]}
	return system
}

// newSite sets up n boards, by default with Debian 13. The laptop has early.db, a snapshot from before that setup.
func newSite(t *testing.T, n int, version string) *site {
	if *siteOldest {
		version = oldestVersion
	}
	s := &site{cardOwner: newCardOwnerOn(t, n, siteSystem(t)), away: map[*Board]bool{}, version: version,
		healLimit: 10 * time.Minute, wellLimit: 2 * time.Minute}
	s.in = slices.Clone(s.boards)
	s.providePackage(version)
	source, db := s.preparePostgreSQL("sed -i 's/#healthy_for: auto/healthy_for: 2s/' pg/muster.yaml",
		"cp "+version+".deb dist/card-*/muster.deb")
	s.db = db
	source.down.Store(true)
	for _, b := range s.in {
		b.GiveCard()
	}
	s.switchOn(s.in...)
	s.status()
	s.repeat("agent snapshot save early.db")
	source.down.Store(false)
	s.awaitProgress(n, setupFinished)

	s.writer = &numberClient{laptop: s.laptop}
	s.repeat(db.command("CREATE TABLE IF NOT EXISTS numbers (n int)"))
	var writing sync.WaitGroup
	t.Cleanup(writing.Wait)
	t.Cleanup(s.loading.Wait)
	writing.Go(func() { s.writer.run(t.Context()) })
	s.mustBeWhole("the setup")
	return s
}

func (s *site) providePackage(version string) {
	s.laptop.CopyFile("/root/"+version+".deb", debPath(s.t, version), 0o644)
}

func (s *site) note(format string, args ...any) {
	s.t.Helper()
	s.t.Logf("%s  %s", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

// repeat runs a command on the laptop until it works.
func (s *site) repeat(command string) (out string) {
	s.t.Helper()
	outside.Eventually(s.t, command, s.healLimit, func(ctx context.Context) (err error) {
		out, err = tryWithin(ctx, setupLimit, s.laptop, "env", "--chdir=/root", "USER=owner", "HOME=/root", "bash", "-ec",
			s.exports+"{ "+command+"\n} 2>&1")
		return err
	})
	s.note("$ %s\n%s", command, lastLines(out, 12))
	return out
}

func (s *site) name(b *Board) string {
	b.findInit()
	return must(s.t, b, "hostname")
}

func (s *site) primary() (primary *Board) {
	s.t.Helper()
	eventually(s.t, "there is a primary", func(ctx context.Context) error {
		rows, err := s.writer.rows(ctx, "SELECT host(inet_server_addr())")
		if err == nil {
			primary = s.in[slices.IndexFunc(s.in, func(b *Board) bool { return b.Address() == string(rows[0][0]) })]
		}
		return err
	})
	return primary
}

func (s *site) replicas() []*Board {
	primary := s.primary()
	return slices.DeleteFunc(slices.Clone(s.in), func(b *Board) bool { return b == primary })
}

// truth asks the database itself the three questions that the status has to answer.
func (s *site) truth() error {
	if err := s.writer.works(); err != nil {
		return err
	}
	rows, err := s.writer.rows(s.t.Context(), "SELECT host(client_addr), sync_state FROM pg_stat_replication WHERE state = 'streaming' "+
		"AND application_name <> 'pg_basebackup' UNION ALL SELECT host(inet_server_addr()), 'primary'")
	if err != nil {
		return err
	}
	roles := map[string]string{}
	for _, row := range rows {
		roles[string(row[0])] = string(row[1])
	}
	synchronous := len(s.in) == 1
	for _, b := range s.in {
		role := roles[b.Address()]
		if role == "" && !s.away[b] {
			return fmt.Errorf("board %d does not stream", b.Index)
		}
		synchronous = synchronous || !s.away[b] && (role == "sync" || role == "quorum")
	}
	if !synchronous {
		return errors.New("no replica is synchronous")
	}
	return nil
}

// look compares the status with the truth. It fails if the status has been hiding a fault for too long.
func (s *site) look() (status outside.Status, fault, hidden error) {
	if service, err := s.try(s.t.Context(), fetchService); err == nil {
		s.writer.use(service + "\n")
	}
	fault = s.truth()
	out, _ := s.try(s.t.Context(), "agent status -o json || true")
	status, _ = outside.Parse(out) // a fleet that does not answer does not say that all is well
	if text := regexp.MustCompile(` \(reported by .*`).ReplaceAllString(status.Health.Text, ""); text != s.said {
		s.said = text
		s.note("status: %s (truth: %v)", text, fault)
	}
	switch {
	case fault == nil || !strings.HasPrefix(status.Health.Text, "All is well"):
		s.wronglyWell = time.Time{}
	case s.wronglyWell.IsZero():
		s.wronglyWell = time.Now()
	case time.Since(s.wronglyWell) > s.wellLimit:
		hidden = fmt.Errorf("%w, although for %v: %w", errHidden, s.wellLimit, fault)
	}
	return status, fault, hidden
}

var (
	errHidden = errors.New("the status says that all is well")
	errStuck  = errors.New("the database has not healed, and the status names no step that helps")
	errLost   = errors.New("confirmed commits are lost")
)

// watch lets a fault last for a while.
func (s *site) watch(d time.Duration) {
	s.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(min(5*time.Second, time.Until(end))) {
		if _, _, hidden := s.look(); hidden != nil {
			s.t.Fatal(hidden)
		}
	}
}

// patience is how long the owner lets a problem stand before taking the step that it names.
const patience = 90 * time.Second

// check waits until the database is whole and the status agrees, takes the steps that the status names, and then looks
// for every confirmed commit.
func (s *site) check() error {
	var named time.Time // since when the status has been naming a step
	for began := time.Now(); ; time.Sleep(3 * time.Second) {
		status, fault, hidden := s.look()
		if hidden != nil {
			return hidden
		}
		if fault == nil {
			if fault = s.agrees(status); fault == nil {
				if err := s.checkCommits(); err == nil || errors.Is(err, errLost) {
					return err
				}
			}
		}
		if time.Since(began) > s.healLimit {
			text, _ := s.try(s.t.Context(), "agent status || true")
			return fmt.Errorf("%w: %w\n%s", errStuck, fault, text)
		}
		switch step := s.namedStep(status); {
		case step == "":
			named = time.Time{}
		case named.IsZero():
			named = time.Now()
		case time.Since(named) > patience || strings.Contains(step, "DROP TABLE"):
			s.take(step)
			named = time.Time{}
		}
	}
}

// agrees returns nil if the status shows a whole database, on a cluster that can lose a voter.
func (s *site) agrees(status outside.Status) error {
	if !status.Quorum() || status.Margin.MayFail == nil || len(status.Margin.Down) > 0 || len(status.Members) < min(len(s.in), 3) {
		return fmt.Errorf("etcd is not whole: %v", status)
	}
	if s.version == oldestVersion {
		return nil
	}
	// Only Patroni and the boards write to this fleet's etcd, and such a warning would hide every "All is well".
	if len(status.LostWrites) > 0 {
		return fmt.Errorf("the status reports lost writes: %+v", status.LostWrites)
	}
	for _, w := range status.Board.WarningDetails {
		if strings.HasPrefix(w.ID, "postgresql/") && w.ID != "postgresql/space" || strings.HasPrefix(w.ID, "setup/") {
			return errors.New("the status warns of " + w.ID)
		}
	}
	if p := status.PostgreSQL; p == nil || p.Primary == nil || len(p.Streaming) != len(s.in)-1 || len(p.Synchronous) < min(len(s.in)-1, 1) {
		return fmt.Errorf("the status shows %+v", p)
	}
	if shown, is := *status.PostgreSQL.Primary, s.name(s.primary()); shown != is {
		return fmt.Errorf("the status shows the primary %s, and not %s", shown, is)
	}
	return nil
}

func (s *site) checkCommits() error {
	lost, total, err := s.writer.takeLost(s.t.Context())
	if err != nil {
		return err
	}
	if len(lost) > 0 && !s.mayLose {
		return fmt.Errorf("%w: %d of %d, from %d to %d", errLost, len(lost), total, lost[0], lost[len(lost)-1])
	}
	s.mayLose = false
	s.note("whole, with %d confirmed commits and %d given up. The longest pause was %v", total, len(lost), s.writer.takeLongestPause())
	return nil
}

func (s *site) mustBeWhole(after string) {
	s.t.Helper()
	if err := s.check(); err != nil {
		s.t.Fatalf("after %s: %v", after, err)
	}
	for _, b := range s.in {
		b.findInit() // it may have rebooted
	}
}

const promoteCommand = "agent postgresql promote "

var dropHint = regexp.MustCompile(`psql .*DROP TABLE NAME'`)

// namedStep returns the first command for the laptop in a warning about PostgreSQL that changes something, or "".
func (s *site) namedStep(status outside.Status) string {
	for _, w := range status.Board.WarningDetails {
		for _, step := range w.Steps {
			switch {
			case !strings.HasPrefix(w.ID, "postgresql/") || step.Login:
			case dropHint.MatchString(step.Text):
				return strings.Replace(dropHint.FindString(step.Text), "NAME", "bulk", 1)
			case step.Command == "agent reboot":
				return "agent reboot --yes --board " + step.Board
			case strings.HasPrefix(step.Command, promoteCommand):
				return step.Command + " --yes"
			case strings.Contains(step.Command, " del "):
				return step.Command
			}
		}
	}
	return ""
}

func (s *site) take(step string) {
	s.note("the owner follows a hint")
	s.mayLose = s.mayLose || strings.HasPrefix(step, "agent etcdctl") || strings.HasPrefix(step, promoteCommand)
	// The status lags by seconds, so the step may no longer be needed or possible. If it still is, the status names it again.
	said, err := s.try(s.t.Context(), "export PGSERVICEFILE=service; "+fetchService+" >service; "+step)
	s.note("$ %s\n%s (error: %v)", step, said, err)
}
