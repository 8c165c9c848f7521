package laptop

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// owner changes a fleet from a laptop. Its commands have $P for "--profile lab.yaml".
type owner struct {
	terminal.Laptop
	fleet.Roles
	on      []*boards.Board
	profile fleet.Profile
}

func newOwner(t *testing.T, n int) owner { return ownerOf(fleet.New(t, n+1)) }

// ownerOf makes the last board the laptop.
func ownerOf(f *fleet.Fleet) owner { return ownerOfFirst(f, len(f.Boards())-1) }

// ownerOfFirst makes a fleet of the first n boards, and the next one the laptop.
func ownerOfFirst(f *fleet.Fleet, n int) owner {
	o := owner{on: f.Boards()[:n]}
	o.profile, o.Roles = f.Found(fleet.Profile{Cluster: "lab", Boards: n, Voters: 3, HealthyFor: time.Second,
		RolloutTimeout: time.Minute}, o.on...)
	o.Laptop = terminal.NewLaptop(f, f.Board(n+1), o.profile)
	return o
}

const ownerEnv = terminal.Env + `P="--profile lab.yaml"; `

// types runs a script once, and wants an exit code and words. No output may say "this board" before it has named one.
func (o owner) types(script string, code int, want ...string) string {
	o.Fleet.T.Helper()
	ctx, cancel := context.WithTimeout(o.Fleet.T.Context(), 4*fleet.Patience)
	defer cancel()
	out, errs, got := o.Exec(ctx, "sh", "-c", ownerEnv+script)
	out += errs
	o.Fleet.T.Logf("$ %s\n%s", script, out)
	before, _, selfReferring := strings.Cut(strings.ToLower(out), "this board")
	named := slices.ContainsFunc(o.Fleet.Boards(), func(b *boards.Board) bool { return strings.Contains(before, b.Hostname) })
	if got != code || slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(out, w) }) ||
		selfReferring && !named || strings.Contains(out, "(this)") {
		o.Fleet.T.Fatalf("exit code %d, want %d and %q", got, code, want)
	}
	return out
}

// begins starts a command, whose output and exit code go to the file out.
func (o owner) begins(command string) *boards.Process {
	return o.StartCommand("sh", "-c", ownerEnv+command+` >out 2>&1 & echo $! >pid; wait $!; echo "exit $?" >>out`)
}

// hinted returns the first command in a text that begins with these words.
func (o owner) hinted(text, start string) string {
	o.Fleet.T.Helper()
	command := regexp.MustCompile(start + "[^`\"\n]*").FindString(text)
	if command == "" {
		o.Fleet.T.Fatalf("no hint names %q", start)
	}
	return command
}

func (o owner) patiently() terminal.Laptop {
	return terminal.At(o.Fleet.Within(3*fleet.Patience), o.Board)
}

func asking(b *boards.Board) string { return " --board " + b.Hostname }

func TestLaptop_Requests(t *testing.T) {
	testtier.Long(t)
	o := newOwner(t, 5)
	o.makesRequests(o.Address(), "sh -c")
}

// makesRequests tries the everyday commands on five boards, which have to record that they came from this address.
// shell runs a script where an application would run, and gives it the certificate in the folder web.
func (o owner) makesRequests(from, shell string) {
	t, f, at := o.Fleet.T, o.Fleet, " --board "+o.Standbys[0].Address()
	name := o.Standbys[0].Hostname
	o.Says("agent status --profile lab.yaml"+at, 0, "All is well") // once gossip has the end of the founding
	o.types("agent wait $P --for writes && agent status -v $P"+at, 0, "(reported by "+name+")")
	o.types("agent explain $P"+at+" && agent explain --dump $P | grep -c Self", 0, "State of "+name)
	o.types("agent page $P", 1, "agent page --profile lab.yaml --serve")
	o.types("agent report r.tgz $P", 0, "complete for 5 of 5")

	next := o.profile
	next.Etcd, next.Page = []string{"max_txn_ops: 500"}, "0.0.0.0:7980"
	o.WriteFile("/tmp/lab.yaml", append([]byte("# mine\n"), next.YAML()...), 0o600)
	o.types("agent profile apply lab.yaml $P --yes", 0, "max_txn_ops", "Settings applied to", "(revision 1)")
	shown := strings.TrimSuffix(o.types("agent profile show $P"+at, 0), "agent: connecting through "+fleet.SSHHost+"\n")
	if shown != f.Must(o.Standbys[0], "agent", "profile", "show") {
		t.Error("the board shows another profile")
	}
	o.types("agent page $P"+at, 0, "https://"+o.Standbys[0].Address()+":7980/?token=")
	o.types("agent profile back $P --check | grep max_txn_ops", 0, "500", "128")
	o.types("agent rollout $P && agent rollout cancel $P && agent rollout resume $P", 0, "revision 1", "nothing to cancel")

	o.types("agent cert issue web --role app/:rw --out web $P && agent access on $P", 0, "/tmp/web", "Access control is on")
	asWeb := "(" + shell + " 'set -a; . web/env; agent etcdctl put app/key value --command-timeout 2s')"
	o.types(asWeb+" && agent access list $P && agent cert list $P", 0, "OK", "app/*", "valid")
	o.types("agent cert revoke web $P && ! "+asWeb+" && agent access off $P", 0, "1 certificate revoked")

	saved, _, _ := strings.Cut(o.types("agent snapshot save $P"+at, 0, "verified"), ":")
	o.types("agent snapshot list $P && agent snapshot verify $P && agent snapshot rehearse $P", 0, saved, "intact", "same keys")
	o.types("agent snapshot export $P --warn-after 0 -- dd of=lab.db", 0, "Exported revision")
	undo := o.hinted(o.types("agent delete app/ --yes $P", 0, "Deleted 1 key"), "agent restore")
	o.types(undo+" --yes && agent etcdctl $P put app/key later", 0, "1 deleted key restored")
	undo = o.hinted(o.types("gzip <lab.db | agent restore - --yes $P", 0, "changed key reverted"), "agent restore --profile")
	o.types("agent events $P >events && ! grep 'snapshot rm' events && cat events", 0, "discard the uploaded file")
	// The undo names its board, whichever answered last.
	o.types("agent status $P"+asking(o.Leader)+" >/dev/null; "+undo+" --yes && agent etcdctl $P get app/key", 0, "later")
	o.types("agent snapshot rm "+saved+" $P"+at, 0, "Deleted snapshot "+saved)
	o.types("head -c 50M /dev/zero | agent restore - --yes $P", 1, "does not have the header of an etcd snapshot")

	o.types("agent rotate $P --out new.yaml --yes && stat -c %a new.yaml && grep -x '# mine' new.yaml", 0, "600",
		"agent rotate --profile new.yaml --finish")
	o.types("agent rotate $P --out new.yaml --yes", 0, "All boards use the new secret")
	o.types("agent rotate $P --out other.yaml --yes || { ! ls other.yaml; }", 0, "rotation is already in progress",
		"--finish --out FILE")
	o.types("agent rotate --finish $P --yes", 5, "would lock out this computer")
	o.types("agent profile show --full --out shown.yaml $P && agent wait --profile shown.yaml", 0)
	o.types("agent rotate --finish $P --out fetched.yaml --yes && cmp new.yaml fetched.yaml", 0, "is retired")
	o.types("agent cert list $P", 1, "a different secret", "--out")
	o.types("mv new.yaml lab.yaml && agent rotate $P --out lab.yaml --yes", 1, "already exists")

	c := f.AwaitRoles("whole", o.on, outside.Settled(3, 2))
	boards.Vanish(c.Followers...)
	gone := " --gone " + c.Followers[0].Hostname + " --gone " + c.Followers[1].Hostname
	o.types("agent snapshot list $P"+asking(c.Followers[0]), 3, "no other board can run this command")
	o.patiently().Says("agent recover --check --profile lab.yaml"+gone+asking(c.Standbys[0]), 0, "can be recovered")
	o.types("agent recover --yes $P"+gone+" && agent etcdctl $P get app/key", 0, "The new cluster is running", "later")
	left := append(c.Standbys, c.Leader)
	f.Await("three voters", left, outside.Settled(3, 0))
	o.types("agent forget $P "+c.Followers[0].Hostname, 0, "Removed from the fleet's list of boards")
	saved = strings.Split(o.types("agent snapshot save $P", 0, "verified"), ":")[0]
	o.types("agent recover --from lab.db --replace --yes $P && agent etcdctl $P get app/key", 0, "value")
	o.types("agent snapshot rm $P "+saved, 5, "of an earlier cluster")

	type event struct{ Kind, Name, Text string }
	var events []event
	for _, b := range left {
		var own []event
		if err := json.Unmarshal([]byte(f.Must(b, "agent", "events", "-o", "json")), &own); err != nil {
			t.Fatal(err)
		}
		events = append(events, own...)
	}
	for _, verb := range []string{"recover", "forget", "snapshot upload"} {
		if !slices.ContainsFunc(events, func(e event) bool {
			return e.Kind == "order" && e.Name == "remote" &&
				strings.Contains(e.Text, from) && strings.Contains(e.Text, verb)
		}) {
			t.Errorf("no event names the request %s", verb)
		}
	}
}

// TestLaptop_Expel holds an expulsion open with a board that cannot follow, while a thief's laptop tries its luck.
func TestLaptop_Expel(t *testing.T) {
	testtier.Long(t)
	o := newOwner(t, 5)
	f, stolen, slow := o.Fleet, o.Leader, o.Standbys[0]
	expel := "agent expel " + stolen.Hostname + " $P --out new.yaml"
	f.Eventually("all keys are known", func(ctx context.Context) error {
		out, _, _ := o.Exec(ctx, "sh", "-c", ownerEnv+"echo n | script -qec \""+expel+asking(stolen)+"\" /dev/null")
		if !strings.Contains(out, "not confirmed") {
			return fmt.Errorf("%s", out)
		}
		if !strings.Contains(out, "will send the new secret to") || strings.Contains(out, "secret to "+stolen.Hostname) {
			t.Errorf("the secret must go to a board that stays: %s", out)
		}
		return nil
	})
	o.types("! ls new.yaml", 0)
	const secrets = "/var/lib/muster/epoch.json"
	f.Must(slow, "mkdir", secrets) // so it cannot store the new secret
	command := o.begins(expel + " --yes" + asking(o.Followers[0]))
	o.Says("cat out", 0, "new.yaml (mode 0600)")
	o.types("kill -KILL $(cat pid)", 0)
	<-command.Done()
	stay := o.Followers
	f.Await("the expulsion has spread", stay, outside.Each(func(s outside.Status) error {
		if s.Fleet.Secret.Phase != "coming" {
			return fmt.Errorf("%+v", s.Fleet.Secret)
		}
		return nil
	}))
	for _, b := range stay {
		for _, step := range []string{"rotate --stop --yes", "cert issue thief --out thief",
			"rotate --finish --out loot.yaml --yes", "expel " + slow.Hostname + " --out loot.yaml --yes"} {
			o.types("agent "+step+" $P"+asking(b), 5, "commands that use the old secret are no longer accepted")
		}
	}
	if out := f.Must(stay[0], "sh", "-c", "! agent rotate --finish --out /tmp/loot.yaml --yes 2>&1"); !strings.Contains(out,
		"the new secret is only given to the boards that stay") {
		t.Errorf("a route reveals the secret of an expulsion: %s", out)
	}
	o.types("agent etcdctl --profile new.yaml get a"+asking(stay[0]), 1, "use the old profile")
	o.types(expel+" --yes --timeout 1s"+asking(stay[0]), 4, "the boards continue in the background", "keep both profiles")
	o.types("! ls loot.yaml thief/key.pem && agent cert list --profile new.yaml"+asking(stay[0]), 0)
	f.Must(slow, "rmdir", secrets)
	for range 2 { // while it runs, and after its end
		o.types(expel+" --yes --timeout 10m", 0, "The old secret no longer works", "Use new.yaml as the profile")
		// Until gossip misses the board, the command takes it for one that has joined again.
		f.Await("the board has left", append(stay, o.Standbys...),
			fleet.ListsAsOff(map[string]string{stolen.Hostname: "left"}))
	}
	o.types("agent cert list $P --board "+stay[0].Address()+" 2>&1 | grep 'has a different secret'", 0)
	o.types("agent expel "+slow.Hostname+" $P --out new.yaml --yes", 1, "already exists")
	o.types("agent wait --for writes --profile new.yaml && agent etcdctl --profile new.yaml put a b", 0, "OK")
	f.Await("the others are whole", append(stay, o.Standbys...), outside.Settled(3, 1), outside.SecretIs("settled"))
	if _, _, code := stolen.Exec(t.Context(), "grep", "-rqF", strings.TrimSpace(f.Must(o.Board, "grep", "-o", "mst1-[A-Za-z0-9_-]*",
		"/tmp/new.yaml")), "/var/lib/muster"); code != 1 {
		t.Errorf("the expelled board has the new secret: grep exits with %d", code)
	}
}

// TestLaptop_ExpelsByKeys expels one board after a re-flash of the board that the laptop asks, and one with an empty cache.
func TestLaptop_ExpelsByKeys(t *testing.T) {
	testtier.Long(t)
	o := newOwner(t, 5)
	f, fresh := o.Fleet, o.Standbys[0]
	declined := func(expel string, want ...string) {
		o.Says("P='--profile lab.yaml'; echo n | script -qec \""+expel+"\" /dev/null | tr -s '\\r\\n ' ' '", 0,
			append(want, "not confirmed")...)
	}
	expel := "agent expel " + o.Standbys[1].Hostname + " $P --out new.yaml" + asking(fresh)
	declined(expel, "new secret to "+fresh.Hostname, "has proved its identity")
	fresh.PowerCut()
	fresh.Wipe()
	f.Start(fresh)
	declined(expel, "does not have the identity key of "+fresh.Hostname, "key of "+fresh.Hostname+" changed on")
	out := o.types(expel+" --yes", 0, "has proved its identity", "Use new.yaml")
	if strings.Contains(out, "secret to "+fresh.Hostname) {
		t.Error("the secret went to a board with another key")
	}
	f.Await("the re-flashed board has followed", append(o.Voters, fresh), outside.Settled(3, 1), outside.SecretIs("settled"))
	f.Await("gossip has given the expelled board up", append(o.Voters, fresh), outside.SeesAlive(4))

	o.types("mv new.yaml lab.yaml; rm -r cache; agent expel "+o.Leader.Hostname+" $P --out new.yaml --yes", 0,
		"has not seen that board's identity key before", "Use new.yaml")
	f.Await("the rest is whole", append(o.Followers, fresh), outside.Settled(3, 0), outside.SecretIs("settled"))
	o.types("agent etcdctl --profile new.yaml put a b", 0, "OK")
}

// TestLaptop_GrowsAndReplaces follows docs/operate/maintenance.md from three voters to five, and past a dead board.
func TestLaptop_GrowsAndReplaces(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 7)
	o := owner{on: f.Boards()[:3]}
	o.profile, o.Roles = f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, HealthyFor: time.Second,
		ReplaceAfter: 30 * time.Second}, o.on...)
	o.Laptop = terminal.NewLaptop(f, f.Board(7), o.profile)
	add := func(b *boards.Board) {
		o.types("rm -f muster.yaml; agent profile show --join-only --out muster.yaml $P", 0)
		b.WriteFile("/tmp/muster.yaml", []byte(f.Must(o.Board, "cat", "/tmp/muster.yaml")), 0o600)
		b.Start("join", "--foreground", "--profile", "/tmp/muster.yaml")
		o.on = append(slices.Clone(o.on), b)
	}
	add(f.Board(4))
	add(f.Board(5))
	f.Await("two standbys", o.on, outside.Settled(3, 2))
	o.types("sed -i 's/^voters:.*/voters: 5/; s/^boards:.*/boards: 5/' lab.yaml; agent profile apply lab.yaml $P --yes", 0)
	f.Await("five voters", o.on, outside.Settled(5, 0))

	dead := o.on[0]
	boards.Vanish(dead)
	o.on = o.on[1:]
	add(f.Board(6))
	f.Within(2*fleet.Patience).Await("replaced", o.on, outside.Settled(5, 0))
	o.types("! agent members $P | grep "+dead.Hostname+" && agent forget "+dead.Hostname+" $P", 0,
		"Removed from the fleet's list of boards")
	o.Says("agent status --profile lab.yaml", 0, "All is well")
}

// TestLaptop_UpdatesItsDefaultProfile changes the secret without --profile and --out, and interrupts the expulsion.
func TestLaptop_UpdatesItsDefaultProfile(t *testing.T) {
	testtier.Long(t)
	o := newOwner(t, 5)
	const mine, colleague = "export MUSTER_PROFILE=/tmp/link.yaml; ", "export MUSTER_PROFILE=/tmp/second.yaml; "
	o.types("ln -s lab.yaml link.yaml; cp lab.yaml first.yaml; cp lab.yaml second.yaml", 0)
	o.types(mine+"agent rotate --yes && cmp first.yaml lab.yaml.old-* && ! cmp -s first.yaml lab.yaml && test -L link.yaml", 0)
	o.types(mine+"agent rotate --yes || { ! ls lab.yaml.new-*; }", 0, "rotation is already in progress")
	o.types(colleague+"agent rotate --finish --yes && cmp second.yaml lab.yaml", 0, "is retired")
	o.types(mine+"agent rotate --finish --yes && cmp second.yaml lab.yaml", 0, "is already retired")

	boards.Vanish(o.Standbys[1]) // or it would still answer to the old secret
	expel := mine + "agent expel --yes " + o.Standbys[1].Hostname
	o.types(expel+" --timeout 1s", 4, "run the same command again")
	o.patiently().Says(colleague+"agent cert list", 1, "a different secret", "run it again")
	// Without the new secret, this computer could not even repair whatever the expulsion is waiting for.
	o.patiently().Says(mine+"agent recover --check"+asking(o.Leader), 5, "cluster has a quorum",
		`"agent expel `+o.Standbys[1].Hostname+`" has not finished`)
	o.types("cmp second.yaml lab.yaml && echo '# edited' >>lab.yaml", 0)
	o.types(expel+" && agent etcdctl put a b && grep -x '# edited' lab.yaml && ! ls lab.yaml.new-*", 0, "Expulsion complete")
	o.types(colleague+"agent cert list", 1, "a different secret")
}

// TestLaptop_FinishesAnExpulsionWhoseBoardIsListedAgain must neither report success nor leave the laptop locked out.
func TestLaptop_FinishesAnExpulsionWhoseBoardIsListedAgain(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t, 4)
	const mine = "export MUSTER_PROFILE=/tmp/lab.yaml; "
	lost := o.Standbys[0]
	lost.PowerCut()
	expel := mine + "agent expel --yes " + lost.Hostname
	o.types(expel+" --timeout 1s", 4)
	o.patiently().Says("agent cert list --profile lab.yaml", 1, "a different secret")
	lost.Wipe()
	lost.PowerOn()
	o.Fleet.Run([]byte(o.Fleet.Must(o.Board, "sh", "-c", "cat /tmp/lab.yaml.new-*")), lost)
	o.Fleet.Await("the board has joined again", o.on, outside.Settled(3, 1), outside.SecretIs("settled"))
	o.types(expel, 1, "still lists "+lost.Hostname)
	o.types("agent etcdctl --profile lab.yaml put a b", 0, "OK")
}
