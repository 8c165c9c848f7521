package postgresql

import (
	"context"
	"errors"
	"fmt"

	"muster/agent/postgresql/decision"
)

// repairRole exists only while writes are refused, and is the one role that may still write. It has the superuser's
// password, and acts as postgres, so it never owns anything that would keep it from being dropped.
const (
	repairRole     = "muster_repair"
	dropRepairRole = "DROP ROLE IF EXISTS " + repairRole
)

// guardDisk makes the server refuse or accept writes as planned. Each part follows its own state, because any of them may
// have been interrupted, or copied from another board.
func (s *service) guardDisk(ctx context.Context, server serverFacts, want decision.Refusal) error {
	refuse := want != decision.Accept
	rules := ""
	if want == decision.RefuseConnections {
		rules = closingRules
	}
	if server.Loading {
		rules += loadingRules(s.config.facts().TLS)
	}
	err := s.server.setRules(ctx, server.Directory, rules)
	switch {
	case refuse && !server.Refusing:
		s.log.Warn().Msg("refusing ordinary writes, because a disk is nearly full")
		err = errors.Join(err, s.server.refuseWrites(ctx))
	case !refuse && server.Refusing:
		s.log.Info().Msg("no longer refusing writes")
		err = errors.Join(err, s.server.acceptWrites(ctx))
	}
	if refuse {
		err = errors.Join(err, s.server.endWriters(ctx, want == decision.RefuseConnections))
	}
	if server.Replica || refuse == server.RepairRole {
		return err
	}
	return errors.Join(err, s.server.setRepairRole(ctx, refuse))
}

// refuseWrites makes transactions read-only by default. muster.refusing records that this setting is the service's, and
// not the owner's. PostgreSQL 15 stores only a parameter that the session knows.
func (s *server) refuseWrites(ctx context.Context) error {
	_, err := s.run(ctx, queryTimeout, "SET muster.refusing = 'off'; RESET muster.refusing", "ALTER SYSTEM SET muster.refusing = 'on'",
		"ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
	return err
}

func (s *server) acceptWrites(ctx context.Context) error {
	_, err := s.run(ctx, queryTimeout, "ALTER SYSTEM RESET default_transaction_read_only",
		"ALTER SYSTEM SET muster.refusing = 'off'", "SELECT pg_reload_conf()")
	return err
}

// endWriters ends the transactions that were already writing, such as a bulk load, and those that override the default.
// With all, it ends the other network sessions too. It spares the session in which a load drops what an earlier one has left.
func (s *server) endWriters(ctx context.Context, all bool) error {
	_, err := s.run(ctx, queryTimeout, fmt.Sprintf(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE backend_type = 'client backend' AND usename <> '%s' AND pid <> pg_backend_pid() AND pid NOT IN `+lockHolder+`
		AND (backend_xid IS NOT NULL OR %t AND client_addr IS NOT NULL)`, repairRole, all))
	return err
}

func (s *server) setRepairRole(ctx context.Context, exists bool) error {
	statements := dropRepairRole
	if exists {
		statements = fmt.Sprintf(`CREATE ROLE %[1]s SUPERUSER LOGIN PASSWORD '%[2]s';
			ALTER ROLE %[1]s SET default_transaction_read_only = off; ALTER ROLE %[1]s SET role = postgres`,
			repairRole, newVerifier(s.password))
	}
	_, err := s.run(ctx, queryTimeout, statements)
	return err
}

// stopRefusing is for a service that ends. It may be replaced by a version that would never accept writes again.
func (s *service) stopRefusing(ctx context.Context) {
	if s.last.Refusal == decision.Accept {
		return
	}
	facts, err := s.server.facts(ctx, s.config.PostgreSQL.Data)
	if err == nil {
		err = s.guardDisk(ctx, facts, decision.Accept)
	}
	s.logFailure(ctx, err)
}
