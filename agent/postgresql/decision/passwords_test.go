package decision

import (
	"strings"
	"testing"
	"time"
)

func expulsions(seen, stored, own string) change {
	return all(key(expulsionsKey, stored), func(f *Facts) {
		f.Fleet.Expulsions = strings.Fields(seen)
		f.Config.Passwords.Expulsions = strings.Fields(own)
	})
}

var otherPasswords = all(key(superuserKey, "stored"), key(replicatorKey, "stored"))

func TestAPrimaryReportsAnotherPasswordOfItsSuperuser(t *testing.T) {
	changed := all(asPrimary, func(f *Facts) { f.Server.OtherPassword = true })
	if !after(factsWith(changed), 0).Report.OtherPassword {
		t.Error("the owner's change is not reported")
	}
	if after(factsWith(changed, func(f *Facts) { f.Config.Passwords.Expulsions = []string{"x"} }), 0).Report.OtherPassword {
		t.Error("the service's own change after an expulsion is reported")
	}
}

func TestWhatThePrimaryStores(t *testing.T) {
	for name, c := range map[string]struct {
		facts            change
		password, listed string
	}{
		"no expulsion":                     {all(), "own", ""},
		"an expulsion":                     {expulsions("x", "", ""), "fresh", "x"},
		"a board still has the old secret": {all(expulsions("x", "", ""), func(f *Facts) { f.Fleet.Rotating = true }), "own", ""},
		"it has been stored":               {all(expulsions("x", "x", ""), otherPasswords), "stored", "x"},
		"a second one":                     {expulsions("x y", "x", "x"), "fresh", "x y"},
		"the primary has joined later":     {expulsions("", "x", "x"), "own", "x"},
		"an older snapshot":                {all(expulsions("x", "", "x"), otherPasswords, brokenSeal), "own", "x"},
		"and another expulsion":            {all(expulsions("x y", "", "x"), otherPasswords, brokenSeal), "fresh", "x y"},
		"a snapshot from before the setup": {all(noKeys, key(LeaderKey, "me")), "own", ""},
		"another fleet's, with expulsions": {all(expulsions("", "z", ""), otherPasswords, brokenSeal), "own", ""},
		"the owner has changed them":       {otherPasswords, "own", ""},
	} {
		f := factsWith(asPrimary, c.facts)
		plan := after(f, 3*time.Second)
		stored := f.Keys.passwords()
		if stored.Superuser != c.password || stored.ExpulsionList() != c.listed || !plan.Config.Passwords.equal(stored) {
			t.Errorf("%s: etcd has %+v, and the configuration %+v", name, stored, plan.Config.Passwords)
		}
		if api := f.Keys.Value(apiKey); api != stored.API() || len(api) != 32 || strings.Contains(api, stored.Superuser) {
			t.Errorf("%s: the API's password is %q", name, api)
		}
		if c.password == "own" && !strings.Contains(f.Keys.Value(ServiceKey), "\npassword=own\n") {
			t.Errorf("%s: the service file is %q", name, f.Keys.Value(ServiceKey))
		}
	}
}

func TestWhichPasswordsAReplicaUses(t *testing.T) {
	olderPrimary := board("b", func(b *Board) { b.Report = nil })
	for name, c := range map[string]struct {
		facts change
		want  string
	}{
		"the primary's":                        {all(), "stored"},
		"not a snapshot's":                     {brokenSeal, "own"},
		"none that are missing":                {key(superuserKey, ""), "own"},
		"not without a primary":                {noLeader, "own"},
		"but those of an expulsion":            {all(noLeader, expulsions("x", "x", "")), "stored"},
		"not those from before one":            {all(noLeader, expulsions("x", "", "x")), "own"},
		"a primary of 0.6.0 may not use them":  {olderPrimary, "own"},
		"unless there was an expulsion":        {all(olderPrimary, expulsions("x y", "x y", "x")), "stored"},
		"a board without a database takes any": {all(olderPrimary, atGate, noData), "stored"},
	} {
		if got := after(factsWith(otherPasswords, c.facts), 0).Config.Passwords.Replicator; got != c.want {
			t.Errorf("%s: it uses %q", name, got)
		}
	}
}

func TestLockOut(t *testing.T) {
	expelled := expulsions("x", "x", "x")
	changed := func(f *Facts) { f.Server.ReplicatorCurrent = true }
	for name, c := range map[string]struct {
		facts             change
		setRoles, lockOut bool
	}{
		"no expulsion":                     {facts: asPrimary},
		"the primary changes the roles":    {all(asPrimary, expelled), true, true},
		"a replica waits for that":         {facts: expelled},
		"and then ends its sessions":       {all(expelled, changed), false, true},
		"but only once":                    {facts: all(expelled, changed, func(f *Facts) { f.LockedOut = "x" })},
		"the primary was interrupted then": {all(asPrimary, expelled, changed), false, true},
	} {
		if plan := after(factsWith(c.facts), 0); plan.SetRoles != c.setRoles || plan.LockOut != c.lockOut {
			t.Errorf("%s: sets the roles: %t, ends the sessions: %t", name, plan.SetRoles, plan.LockOut)
		}
	}
}
