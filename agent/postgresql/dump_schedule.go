package postgresql

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/postgresql/decision"
	"muster/internal/durable"
)

const (
	day = 24 * time.Hour
	// dumpJitter keeps boards that boot together from keeping all their cards busy at the same time.
	dumpJitter   = 30 * time.Minute
	firstAttempt = 10 * time.Minute
	// nextAttempt is much less than a day, so that a dump that fails is soon tried again.
	nextAttempt = time.Hour
	dumpLimit   = 12 * time.Hour
)

// dumper dumps all databases once a day.
type dumper struct {
	dir     dumpFolder
	log     zerolog.Logger
	started time.Time
}

func (d *dumper) run(ctx context.Context, s *shared, now <-chan os.Signal) {
	for pause := firstAttempt; ; pause = nextAttempt {
		select {
		case <-ctx.Done():
			return
		case <-now:
		case <-time.After(pause + rand.N(dumpJitter)):
		}
		if d.isEnabled() && d.dir.isDue(time.Now()) && s.current().Report.State != decision.Stopped {
			d.attempt(ctx, s)
			s.wake.Send()
		}
	}
}

func (d *dumper) isEnabled() bool { return SetupDone() && !exists(noDumpsPath) }

// isDue ignores a mark from the future, which a wrong clock has left.
func (f dumpFolder) isDue(now time.Time) bool {
	tried := modified(f.path(triedMark))
	return now.Sub(tried) >= day-dumpJitter || tried.After(now)
}

func (d *dumper) attempt(ctx context.Context, s *shared) {
	c, err := readConfig()
	outcome := ""
	if err == nil {
		outcome, err = d.dump(ctx, c, s)
	}
	_ = durable.Remove(d.dir.path(unfinishedDump)) // the next attempt reports a failure
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		outcome = "not saved: " + err.Error()
		err = d.dir.mark(failedMark, outcome+"\n")
	} else {
		err = durable.Remove(d.dir.path(failedMark))
	}
	d.log.Info().AnErr("error", errors.Join(err, publishOutcome(ctx, c, outcome))).Msg("the daily dump was " + outcome)
}

func (d *dumper) dump(ctx context.Context, c *config, s *shared) (outcome string, err error) {
	if s.current().Report.Database == "" {
		return "", errors.New("PostgreSQL on this board is not running")
	}
	dump, err := prepareDump(ctx, localTarget(c), s.origin())
	if err != nil {
		return "", err
	}
	// After a power cut, this may be a second name of a finished dump.
	if err := durable.Remove(d.dir.path(unfinishedDump)); err != nil {
		return "", err
	}
	disk, err := diskOf(string(d.dir))
	if err != nil {
		return "", err
	}
	// Three dumps and an unfinished one take at most a quarter of the disk.
	limit := min(disk.Size/16, disk.Spare())
	hasRows, err := dump.save(ctx, d.dir.path(unfinishedDump), limit)
	switch {
	case errors.Is(err, errTooLarge):
		_ = durable.Remove(d.dir.path(unfinishedDump)) // the marks may need its room
		return "", errors.Join(fmt.Errorf("the dump needs more than the %d bytes that this card can spare, so it can only "+
			"go to backup.to or to another computer", limit), d.dir.mark(tooLargeMark, ""), d.dir.mark(triedMark, ""))
	case err != nil:
		return "", err
	}
	if err := durable.Remove(d.dir.path(tooLargeMark)); err != nil {
		return "", err
	}
	if !hasRows {
		return "not saved: the databases have no rows", d.dir.mark(noRowsMark, "")
	}
	if outcome, err = d.dir.keep(dump.Database); err != nil {
		return "", err
	}
	return outcome, d.dir.mark(triedMark, "")
}

func publishOutcome(ctx context.Context, c *config, outcome string) error {
	host, err := os.Hostname()
	if err != nil || c == nil {
		return err
	}
	var etcd store
	defer etcd.close()
	keys, err := etcd.read(ctx, c, decision.DumpsPrefix)
	if err != nil {
		return err
	}
	_, err = etcd.commit(ctx, keys, decision.Transaction{
		Put: map[string]string{decision.DumpsPrefix + host: time.Now().UTC().Format(time.RFC3339) + ": " + outcome}})
	return err
}

// overdue describes a dump that is overdue, or returns "". It does not rely on an attempt, which may hang.
func (d *dumper) overdue(now time.Time) string {
	if !d.isEnabled() {
		return ""
	}
	last := modified(d.dir.path(newestDump))
	if noRows := modified(d.dir.path(noRowsMark)); noRows.After(last) { // databases without rows need no dump
		last = noRows
	}
	if last.IsZero() {
		last = modified(setupDonePath)
	}
	failure, _ := os.ReadFile(d.dir.path(failedMark)) // there is usually none
	return describeOverdue(now.Sub(last), now.Sub(d.started), strings.TrimSpace(string(failure)))
}

// describeOverdue gives a board that was off the time for one attempt.
func describeOverdue(age, running time.Duration, failure string) string {
	if age <= 2*day || running < 2*time.Hour && failure == "" {
		return ""
	}
	text := fmt.Sprintf("the last one is %d days old", age/day)
	if failure != "" {
		text += ", and the last attempt was " + failure
	}
	return text
}

// modified returns the zero time for a file that does not exist.
func modified(path string) time.Time {
	info, err := os.Stat(path)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
