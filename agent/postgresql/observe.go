package postgresql

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"muster/agent/postgresql/decision"
	"muster/internal/durable"
)

// observation is the facts, and what acting on them needs.
type observation struct {
	decision.Facts
	server    serverFacts
	processes []process
	etcdError error
}

// observe fails if it cannot see the board's own state. Nothing is decided then.
func (s *service) observe(ctx context.Context) (o observation, err error) {
	if err := s.config.load(); err != nil {
		return o, err
	}
	o.Config = s.config.facts()
	o.Fleet, o.Departing = s.shared.news()
	o.Left = s.hasLeft(o.Fleet)
	o.SetupDone = SetupDone()
	o.Fresh = decision.Passwords{Superuser: newPassword(), Replicator: newPassword()}
	lockedOut, err := os.ReadFile(lockedOutPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return o, err
	}
	o.LockedOut = string(lockedOut)

	// While Patroni waits at the gate, only this loop lets it go on. So what is read after this stays true.
	waiting := s.shared.isWaiting()
	if o.processes, err = unitProcesses(); err != nil {
		return o, err
	}
	o.Patroni = describe(o.processes)
	o.Patroni.Waiting = waiting

	o.Keys, o.etcdError = s.store.read(ctx, s.config.config, decision.PatroniPrefix, decision.CardsPrefix)
	if err := s.observeServer(ctx, &o); err != nil {
		return o, err
	}
	if err := s.observeDisk(ctx, &o.Facts); err != nil {
		return o, err
	}
	s.observeOthers(ctx, &o.Facts)
	o.LastError = s.lastError(ctx)
	o.Now = time.Now()
	return o, nil
}

// hasLeft remembers the agent's word, because the agent of a board that has left does not run.
func (s *service) hasLeft(fleet *decision.Fleet) bool {
	stored := exists(leftPath)
	if fleet == nil || fleet.Left == stored {
		return stored
	}
	err := durable.Remove(leftPath)
	if fleet.Left {
		err = durable.Replace(leftPath, 0o600, durable.Bytes(nil))
	}
	if err != nil {
		s.log.Warn().Err(err).Msg("cannot record whether this board has left the fleet")
	}
	return fleet.Left
}

// observeServer fails if PostgreSQL runs but turns the service away, because it would otherwise count as down.
func (s *service) observeServer(ctx context.Context, f *observation) error {
	s.server.password = f.Config.Passwords.Superuser
	facts, err := s.server.facts(ctx, s.config.PostgreSQL.Data)
	if err != nil || facts.Replica {
		s.probe = probe{}
	}
	if refusal, found := errors.AsType[*pgconn.PgError](err); found && isLoginError(refusal) {
		return errors.New("PostgreSQL refuses its login on the Unix socket: " + refusal.Message)
	}
	if err != nil {
		return nil
	}
	f.server = facts
	f.Server = &facts.Server
	f.Server.OtherPassword = !s.superuser.verifies(facts.Superuser, f.Config.Passwords.Superuser)
	f.Server.ReplicatorCurrent = s.replicator.verifies(facts.Replicator, f.Config.Passwords.Replicator)
	if facts.Refusing {
		s.probe = probe{}
	} else if !facts.Replica {
		f.WriteError = s.probe.result(ctx, s.server.password)
	}
	return nil
}

// isLoginError is true for a failed authorization, and for too many connections.
func isLoginError(e *pgconn.PgError) bool {
	return strings.HasPrefix(e.Code, "28") || e.Code == "53300"
}

func (s *service) observeDisk(ctx context.Context, f *decision.Facts) (err error) {
	data := s.config.PostgreSQL.Data
	if f.Data, err = inspect(data); err != nil {
		return err
	}
	if f.Old, err = inspect(data + oldSuffix); err != nil {
		return err
	}
	if f.Server != nil && s.last.Calm {
		f.Data.Identifier = f.Server.Identifier
	} else if err := readControl(ctx, s.config.config, &f.Data); err != nil {
		return err
	}
	if err := readControl(ctx, s.config.config, &f.Old); err != nil {
		return err
	}
	f.Kept = siblings(data, keptSuffix)
	if exists(data + divergedSuffix) {
		f.Diverged = data + divergedSuffix
	}
	f.Disk, err = diskOf(data)
	f.Disk.Reserved = exists(reservePath)
	return err
}

func (s *service) observeOthers(ctx context.Context, f *decision.Facts) {
	if f.Keys == nil {
		return
	}
	if s.last.AskPositions && f.Fleet != nil {
		f.Positions = askPositions(ctx, f.Fleet.Boards, f.Keys.Value(decision.IdentifierKey))
	}
	address, err := url.Parse(f.Keys.Member(f.Keys.Leader()).URL)
	if !s.last.AskSource || err != nil || !plainHost.MatchString(address.Host) {
		return
	}
	// PostgreSQL logs the same errors. A source counts only if a replica could log in to it too.
	p := primary{f.Config, address.Hostname(), address.Port()}
	if f.Lineage, err = p.lineage(ctx); err == nil {
		f.Source, _ = p.source(ctx)
	}
}

// lastError reads the journal only now and then, and only while PostgreSQL does not work.
func (s *service) lastError(ctx context.Context) string {
	if state := s.last.Report.State; state != decision.Idle && state != decision.Copying {
		return ""
	}
	if time.Since(s.logError.at) > 10*time.Second {
		s.logError.text = readLastError(ctx, s.config.config)
		s.logError.at = time.Now()
	}
	return s.logError.text
}
