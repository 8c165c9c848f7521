package containers

import (
	"context"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestInstallPostgreSQLOverSSH follows the recipe on running boards, which have neither cloud-init nor Python.
func TestInstallPostgreSQLOverSSH(t *testing.T) {
	testtier.Extended(t)
	recipe := strings.NewReplacer("--boards 4", "--boards 2 --no-passphrase", " pi3 pi4", "").
		Replace(readRecipe(t, postgresRecipe))
	o := newSSHOwner(t, 2)
	servePostgreSQL(t, o.lab, sshSystem)
	for _, b := range append(o.boards[:2:2], o.laptop) {
		b.WriteFile("/etc/apt/sources.list", []byte("deb [trusted=yes] http://"+packageSourceAddress+" ./\n"), 0o644)
	}
	t.Cleanup(func() { showPrograms(t, o.boards) })
	must(t, o.laptop, "sh", "-ec", "apt-get update; apt-get install --yes --no-install-recommends 'postgresql-client-[0-9]*'")

	typed := steps(recipe, cardsSetup)
	create, selected, firstWrite := typed[2].command, typed[3].command+"; ", typed[len(typed)-1].command
	o.types(create)
	install := "env MUSTER_PROFILE=pg/muster.yaml " + steps(recipe, "On running boards")[0].command
	o.start(install).answerSudo().confirm().ends(0, "/cards/progress/")
	for _, b := range o.boards {
		awaitOnCard(t, b, setupDone)
	}
	o.types(selected + firstWrite)
	outside.Eventually(t, "the replica is synchronous, and uses TLS", takeOver, func(ctx context.Context) error {
		psql, _, _ := strings.Cut(firstWrite, " -c ")
		_, err := try(ctx, o.laptop, "runuser", o.asOwner("bash", "-ec", selected+psql+
			" -Atc 'SELECT sync_state, ssl FROM pg_stat_replication JOIN pg_stat_ssl USING (pid)' | grep -x -e 'sync|t' -e 'quorum|t'")...)
		return err
	})
	o.start(install).answerSudo().ends(0, nothingToDo)
}
