package secrets

import (
	"context"
	"strings"
	"time"

	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
	"muster/internal/wording"
)

// foundApplications are those that keep credentials of their own on every board. A new secret does not end these.
type foundApplications struct {
	postgres       bool // Muster's setup, which replaces its passwords after an expulsion
	manualPostgres bool
	k3s            bool
	unknown        error // why there may be more
}

// applicationsPatience is short, because the lost board has full access while the command waits.
const applicationsPatience = 5 * time.Second

// findApplications recognizes applications by their keys. It has to run before the expulsion, which may end this
// computer's access to etcd.
func (g *Group) findApplications(ctx context.Context) (found foundApplications) {
	patience := g.EtcdRoute().Timeout(applicationsPatience)
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	access, err := g.EtcdAccess(ctx)
	if err == nil {
		err = cli.CheckEtcdAccess(access)
	}
	if err != nil {
		return foundApplications{unknown: err}
	}
	config := g.EtcdClient(access)
	config.Patience = patience
	c, err := etcd.Dial(config)
	if err != nil {
		return foundApplications{unknown: err}
	}
	defer c.Close()
	has := func(prefix string) bool {
		for _, err := range c.Keys(ctx, prefix, 0) {
			if err != nil {
				found.unknown = err
			}
			return err == nil
		}
		return false
	}
	found.k3s = has("/cards/k3s/token") || has("/bootstrap/")
	found.postgres = has("/cards/postgresql/service")
	found.manualPostgres = has("/passwords/postgresql/")
	return found
}

// promise begins the prompt, and names the boards.
func (a foundApplications) promise(boards string) string {
	if a.k3s || a.manualPostgres || a.unknown != nil {
		return "This will remove " + boards + " from the fleet"
	}
	return "This will permanently lock " + boards + " out of the fleet"
}

// success is the line that ends the progress.
func (a foundApplications) success() string {
	if a.k3s {
		return "The old secret no longer works, but k3s still gives access to the fleet"
	}
	return "Expulsion complete. The old secret no longer works"
}

// before returns the prompt's lines about the applications.
func (a foundApplications) before(boards string) string {
	text := a.remainingAccess(boards)
	if a.postgres {
		text += "Within a minute after the expulsion, PostgreSQL's primary replaces " + newPasswords +
			" Your clients will need the new service file.\n"
	}
	return text
}

// after returns what is left to do once the boards have the new secret. self says that this board was expelled.
func (a foundApplications) after(boards string, self bool, r wording.Reader) string {
	text, where := a.remainingAccess(boards), ""
	if self {
		where = " on another board"
	}
	if a.postgres {
		text += "Within a minute, PostgreSQL's primary replaces " + newPasswords + " Your clients then need the new " +
			"service file. Wait for that minute, and save the file" + where + " with:\n  (umask 077; " +
			r.Remote("agent etcdctl get --print-value-only /cards/postgresql/service", "") + " > FILE)\n"
	}
	return text
}

const newPasswords = "the passwords of postgres, replicator and Patroni's API, and ends their sessions."

// remainingAccess returns a line for each way in that the expulsion leaves open.
func (a foundApplications) remainingAccess(boards string) string {
	var text strings.Builder
	if a.k3s {
		text.WriteString("Muster cannot lock " + boards + " out of k3s. Anyone who has k3s's token or the keys of its " +
			"CAs from an SD card can start a pod and read the fleet's new secret. Follow \"Security\" in " +
			"docs/recipes/k3s.md, which replaces them before it expels the board.\n")
	}
	if a.manualPostgres {
		text.WriteString("Muster does not change the PostgreSQL passwords in /passwords/postgresql/, so " + boards +
			" can still log in with them. Change them yourself, in PostgreSQL, in Patroni's configuration and in etcd.\n")
	}
	if a.unknown != nil {
		text.WriteString("Cannot check whether PostgreSQL or k3s uses this cluster (" + output.OneLine(a.unknown.Error()) +
			"). If one does, " + boards + " may keep access to it. See \"Expel a board\" in docs/operate/security.md.\n")
	}
	return text.String()
}
