package postgresql

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"muster/internal/durable"
)

// These rules go before all others in pg_hba.conf, to turn clients away for a while. They do not match the connections of
// replicas.
const (
	whileFull    = " # while a disk is full\n"
	closingRules = "hostssl all " + repairRole + " samenet scram-sha-256" + whileFull + "host all all all reject" + whileFull

	whileLoading = " # while a dump is being loaded\n"
	// keepsClientsOut is SQL that tells whether the rules for a load are there.
	keepsClientsOut = `pg_read_file(current_setting('hba_file')) LIKE '%` + whileLoading + `%'`
)

// loadingRules admit only the superuser. An application would read half a table, and some drivers override the read-only
// default with every transaction.
func loadingRules(tls bool) string {
	network := "host"
	if tls {
		network = "hostssl"
	}
	return "local all postgres peer" + whileLoading + "local all all reject" + whileLoading +
		network + " all postgres," + repairRole + " samenet scram-sha-256" + whileLoading + "host all all all reject" + whileLoading
}

// withRules replaces the service's rules in the text of pg_hba.conf.
func withRules(text, rules string) string {
	for line := range strings.Lines(text) {
		if !strings.HasSuffix(line, whileFull) && !strings.HasSuffix(line, whileLoading) {
			rules += line
		}
	}
	return rules
}

// setRules edits pg_hba.conf itself, because Patroni would apply a change only in its next loop.
func (s *server) setRules(ctx context.Context, data, rules string) error {
	path := filepath.Join(data, "pg_hba.conf")
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	changed := withRules(string(text), rules)
	if changed == string(text) {
		return nil
	}
	if err := durable.Replace(path, 0o600, durable.Bytes([]byte(changed))); err != nil {
		return err
	}
	_, err = s.run(ctx, queryTimeout, "SELECT pg_reload_conf()")
	return err
}
