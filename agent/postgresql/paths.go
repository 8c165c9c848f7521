package postgresql

import (
	"os"
	"strings"
)

// The unit muster-postgresql.service and the setup's script name these paths too.
const (
	configPath   = "/etc/patroni/config.yml"
	certPath     = "/etc/patroni/server.pem"
	copierPath   = "/etc/patroni/pg_basebackup"
	programsDir  = "/usr/lib/postgresql"
	databasesDir = "/var/lib/postgresql"
	dumpsDir     = "/var/backups/postgresql"
	stateDir     = "/var/lib/muster-postgresql"
	runDir       = "/run/muster-postgresql"

	socketPath    = runDir + "/service.sock"
	chosenPath    = runDir + "/chosen"
	leftPath      = stateDir + "/left"
	lockedOutPath = stateDir + "/locked-out"
	reservePath   = databasesDir + "/muster-reserve"

	selectionPath = "/etc/muster-application"
	setupDonePath = "/var/lib/muster-setup.done"
	setupStarted  = "/var/lib/muster-setup/started"
	noDumpsPath   = "/var/lib/muster-setup/no-dumps"
)

// Selected reports whether Muster sets PostgreSQL up on this board. That is not so on a board whose setup has refused a
// database of the owner's, or whose owner has removed Patroni's configuration since.
func Selected() bool {
	return isChosen() && exists(setupStarted) && (exists(configPath) || !SetupDone())
}

// Pending reports whether the setup of PostgreSQL has yet to begin on this board, which it does once there is a cluster.
func Pending() bool { return isChosen() && !exists(setupStarted) }

func isChosen() bool {
	text, _ := os.ReadFile(selectionPath) // without the file, no application is set up
	return strings.TrimSpace(string(text)) == "postgresql"
}

// SetupDone reports whether this board's first setup has finished.
func SetupDone() bool { return exists(setupDonePath) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
