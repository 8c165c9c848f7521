package containers

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

const changeASetting = "agent profile set backup.every=1h"

// laptopTasks are what an owner does in the life of a fleet, without a login and without --profile.
var laptopTasks = []string{
	changeASetting,
	"agent upgrade NEW.deb --all",
	"agent reboot --all",
	"agent cert issue web --role app/:rw --out ~/pg/web",
	"agent rotate",
	"agent cert issue web --out ~/pg/web",
	"agent rotate --finish",
	"agent expel BOARD",
	"agent recover --gone BOARD --gone BOARD",
	"agent forget BOARD BOARD",
}

// TestCardsFromALaptop takes blank cards without any user through every maintenance task, and writes SQL after each.
func TestCardsFromALaptop(t *testing.T) {
	testtier.Extended(t)
	o := newCardOwner(t, 4)
	// The first tutorial has left the default profile of another fleet.
	o.types("agent init --no-passphrase", "cp .config/muster/profile.yaml first.yaml")
	_, db := o.preparePostgreSQL("sed -i 's/#healthy_for: auto/healthy_for: 2s/' pg/muster.yaml")
	o.laptop.CopyFile("/root/NEW.deb", debPath(t, secondVersion), 0o644)
	for _, b := range o.boards { // Debian's cloud-init would add a locked user
		b.WriteFile("/etc/cloud/cloud.cfg.d/99_users.cfg", []byte("users: []\n"), 0o644)
	}
	o.switchOn(o.boards...)
	o.awaitProgress(4, setupFinished)
	o.runsCommand(db.firstWrite)
	db.add("after the setup", 3)
	db.awaitListed(o.boards)
	o.status()
	for _, command := range slices.Concat(o.commands("Health"), o.commands("Clients")) {
		o.runsCommand(command)
	}

	left := slices.Clone(o.boards)
	password := db.password()
	var gone []string
	// lose cuts the power of a board for good, and returns its name.
	lose := func(name string) string {
		i := slices.Index(cardNames(t, left), name)
		left[i].findInit()
		left[i].PowerCut()
		left = slices.Delete(left, i, i+1)
		return name
	}
	for _, command := range laptopTasks {
		s := o.status()
		switch {
		case strings.Contains(command, "agent expel"):
			command = strings.Replace(command, "BOARD", lose(s.Leader()), 1)
		case strings.Contains(command, "agent recover"):
			for _, m := range s.Members {
				if m.Name != s.Leader() {
					command = strings.Replace(command, "BOARD", lose(m.Name), 1)
					gone = append(gone, m.Name)
				}
			}
			// Boards that were on a moment ago do not count as gone.
			outside.Eventually(t, "a recovery is possible", setupLimit, func(ctx context.Context) error {
				_, err := o.try(ctx, command+" --check")
				return err
			})
		case strings.Contains(command, "agent forget"):
			o.awaitStatus("PostgreSQL has no primary")
			command = strings.Replace(command, "BOARD BOARD", strings.Join(gone, " "), 1)
		}
		if !strings.Contains(command, "cert issue") && !strings.Contains(command, "agent forget") {
			command += " --yes"
		}
		if strings.Contains(command, "agent reboot --all") {
			for _, b := range left {
				must(t, b, "touch", "/run/before")
			}
		}
		o.runsCommand(command)
		if strings.Contains(command, "agent expel") {
			db.awaitNewPassword(password)
		}
		if !strings.Contains(command, "agent recover") {
			db.add("after "+strings.Join(strings.Fields(command)[1:3], " "), len(left)-1)
		}
	}

	last := left[0]
	last.findInit()
	must(t, last, "test", "!", "-e", "/run/before")
	if users := must(t, last, "awk", "-F:", "$3 >= 1000 && $3 < 65534", "/etc/passwd"); users != "" {
		t.Errorf("the card has users: %s", users)
	}
	if s := o.status(); s.Board.Version != secondVersion || len(s.Members) != 1 {
		t.Errorf("at the end: %v", s)
	}
	o.types("agent profile show | grep 'every: 1h'", "grep '^  every: 1h' pg/muster.yaml",
		"test -s pg/web/key.pem", "ls pg/muster.yaml.old-*",
		"cmp first.yaml .config/muster/profile.yaml")
}

// runsCommand types a command that may take as long as a rollout.
func (o cardOwner) runsCommand(command string) {
	o.t.Helper()
	ctx, cancel := context.WithTimeout(o.t.Context(), setupLimit)
	defer cancel()
	out, errs, code := o.laptop.Exec(ctx, "env", "--chdir=/root", "USER=owner", "HOME=/root", "bash", "-ec",
		o.exports+command)
	if o.t.Logf("$ %s\n%s%s", command, out, errs); code != 0 {
		o.t.Fatalf("exit %d", code)
	}
}

// status returns the fleet's status once all its members are healthy voters.
func (o cardOwner) status() (s outside.Status) {
	o.t.Helper()
	outside.Eventually(o.t, "the members are well", setupLimit, func(ctx context.Context) error {
		out, err := o.try(ctx, "agent status -o json")
		if err == nil {
			s, err = outside.Parse(out)
		}
		if err == nil && (!s.Quorum() || len(s.Members)%2 == 0 || slices.ContainsFunc(s.Members, func(m outside.Member) bool {
			return m.Learner || m.Healthy == nil || !*m.Healthy
		})) {
			err = errors.New(s.String())
		}
		return err
	})
	return s
}
