package postgresql

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"muster/agent/postgresql/decision"
	"muster/internal/durable"
)

const (
	// stopLimit is how long Patroni may take to stop. After that, the service stops PostgreSQL itself.
	stopLimit = 90 * time.Second
	// checkpointLimit bounds the checkpoint before a planned stop. The stop finishes what is left.
	checkpointLimit = 30 * time.Second
)

var moves = map[decision.Move]string{
	decision.SetAside:        "set the database aside, to copy it again",
	decision.BringBack:       "brought the old database back",
	decision.DiscardCopy:     "discarded an unfinished copy",
	decision.KeepUnfinished:  "moved an unfinished database aside",
	decision.DiscardOld:      "discarded the old database, because its new copy runs",
	decision.KeepOld:         "kept the old database, because it is not the fleet's current one",
	decision.KeepDiverged:    "kept the old database, because it may have commits from before a failover",
	decision.DiscardDiverged: "discarded the database from before a failover, to make room",
}

// act carries out a plan. A step that fails does not keep the others from running, because a full disk or a missing
// quorum must not stop the repair of something else.
func (s *service) act(ctx context.Context, o observation, plan decision.Plan) error {
	reserved := changeReserve(plan.Reserve, o.Disk.ReserveSize())
	configured := s.config.apply(plan.Config)
	if configured != nil && plan.Patroni == decision.Allow && !o.Data.Exists {
		plan.Patroni = decision.Hold // it would create or copy a database with the wrong passwords
	}
	err := errors.Join(reserved, configured, s.changeServer(ctx, o, plan), s.changeKeys(ctx, o, plan),
		s.moveDirectories(o, plan.Move))
	s.control(ctx, o, plan.Patroni)
	return err
}

func (s *service) changeKeys(ctx context.Context, o observation, plan decision.Plan) (err error) {
	if plan.Chosen {
		if err := os.WriteFile(chosenPath, nil, 0o600); err != nil {
			return err
		}
	} else if plan.Report.State == decision.Primary && o.Keys.Sealed() {
		_ = os.Remove(chosenPath) // there is usually none
	}
	if plan.KeepFounding {
		err = s.store.client.RenewLease(ctx, o.Keys.Entries[decision.FounderKey].Lease)
	}
	for _, t := range plan.Transactions {
		done, failed := s.store.commit(ctx, o.Keys, t)
		if failed != nil {
			return errors.Join(err, failed)
		}
		if done && t.Why != "" {
			s.log.Info().Msg(t.Why)
		}
	}
	return err
}

func (s *service) changeServer(ctx context.Context, o observation, plan decision.Plan) error {
	if o.Server == nil {
		return nil
	}
	err := s.guardDisk(ctx, o.server, plan.Refusal)
	if plan.RenewSlots {
		err = errors.Join(err, s.server.renewSlots(ctx))
	}
	if plan.AwaitLoad {
		err = errors.Join(err, awaitLoad(ctx, localTarget(s.config.config)))
	}
	if plan.LockOut {
		err = errors.Join(err, s.lockOut(ctx, o.Config.Passwords, plan.SetRoles))
	}
	if plan.Checkpoint {
		_, failed := s.server.run(ctx, checkpointLimit, "CHECKPOINT")
		err = errors.Join(err, failed)
	}
	return err
}

func (s *service) lockOut(ctx context.Context, p decision.Passwords, setRoles bool) error {
	if setRoles {
		if err := s.server.setRoles(ctx, p); err != nil {
			return fmt.Errorf("cannot change the passwords of the roles: %w", err)
		}
	}
	if err := s.server.endSessions(ctx); err != nil {
		return fmt.Errorf("cannot end the sessions that have the old passwords: %w", err)
	}
	s.log.Info().Msg("ended the sessions that had the old passwords")
	return durable.Replace(lockedOutPath, 0o600, durable.Bytes([]byte(p.ExpulsionList())))
}

func (s *service) moveDirectories(o observation, m decision.Move) error {
	if m != decision.NoMove {
		if err := move(m, o.Data.Path); err != nil {
			return fmt.Errorf("cannot move a database's directory: %w", err)
		}
		s.log.Warn().Msg(moves[m])
		s.shared.wake.Send()
	}
	s.trash.empty(o.Data.Path, s.log)
	return nil
}

// control starts and stops Patroni without asking systemd, which would need root. Its unit starts again whenever it
// ends, and then waits at the gate.
func (s *service) control(ctx context.Context, o observation, c decision.Control) {
	if c != decision.Stop {
		s.stopping = time.Time{}
	}
	switch c {
	case decision.Stop:
		s.stop(o.processes)
		return
	case decision.Kill:
		if signal(o.processes, syscall.SIGKILL, anyProcess) {
			s.log.Warn().Msg("ended Patroni, because it could not have finished its database")
		}
		return
	case decision.Allow:
		if o.Patroni.Waiting {
			s.shared.openGate()
			// A reload while Patroni starts PostgreSQL can leave a replica without the primary's address.
			s.config.mustReload = false
		}
	}
	// The signal would end a Patroni that does not answer yet.
	if s.config.mustReload && o.Patroni.Patroni {
		if _, err := askPatroni(ctx, "127.0.0.1"); err == nil {
			s.config.mustReload = !signal(o.processes, syscall.SIGHUP, process.isPatroni)
		}
	}
}

func (s *service) stop(all []process) {
	if s.stopping.IsZero() {
		s.stopping = time.Now()
		s.log.Info().Msg("stopping Patroni")
	}
	end := syscall.SIGTERM
	if time.Since(s.stopping) > stopLimit {
		end = syscall.SIGKILL
	}
	if !signal(all, end, process.isPatroni) {
		signal(all, syscall.SIGINT, func(p process) bool { return p.isPostmaster() || p.isTool() })
	}
}
