package releases

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// firstRelease is the agent of the first release, which answers no questions of other boards.
func firstRelease(t *testing.T) []byte {
	t.Helper()
	path := testbuild.Before(t)
	if help, _ := exec.Command(path, "--help").Output(); len(help) == 0 || strings.Contains(string(help), "doctor") {
		t.Skip("the earlier agent is not the first release; run: make upgrade BEFORE=c8966a9")
	}
	program, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// A voter goes back to the first release, after the other boards have known it with this version.
func TestOlderPeer_FromTheVersionBefore(t *testing.T) {
	testtier.Long(t)
	program := firstRelease(t)
	f := fleet.New(t, 3)
	profile := f.NewProfile("--cluster", "lab", "--boards", "3")
	f.Join(profile, f.Boards()...)
	c := f.AwaitRoles("founded", f.Boards(), outside.Settled(3, 0))
	here, old := c.Leader, c.Followers[0]
	others := fleet.Without(f.Boards(), old)
	f.Must(here, "agent", "cert", "issue", "web", "--out", "/tmp/web")

	f.StopAgent(old)
	f.Await("the others see it go", others, outside.SeesAlive(2))
	old.WriteFile("/tmp/old/agent", program, 0o755)
	old.WriteFile(fleet.InstalledProfile, []byte(strings.Replace(string(profile), "accept_data_loss: true", "", 1)), 0o600)
	old.StartCommand("/tmp/old/agent", "run")
	f.Await("it is back, and not taken for gone", others, outside.SeesAlive(3), outside.MayFail(1))

	f.AwaitFinding([]*boards.Board{here}, "older-version", old)
	said := f.AwaitAnswer(here, "doctor", 0, old.Hostname)
	said += f.AwaitAnswer(here, "events --fleet", 0, "older version", "does not record events: "+old.Hostname)
	if strings.Contains(said, "did not respond") {
		t.Errorf("it is called silent: %s", said)
	}
	f.AwaitAnswer(here, "cert revoke web", 1, old.Hostname, "not confirmed")
	f.AwaitAnswer(here, "rotate --yes", 5, old.Hostname+" (needs an upgrade", "cannot rotate the secret")
	f.AwaitAnswer(here, "snapshot list", 0, "older version", old.Hostname)
	f.AwaitAnswer(here, "recover --check --from "+old.Hostname, 5, old.Hostname+" runs an older version")
	f.AwaitAnswer(old, "doctor", 1, "the running agent is an older version")

	f.StopAgent(old)
	f.Await("it is off", others, outside.SeesAlive(2))
	f.AwaitAnswer(here, "cert revoke web", 1, old.Hostname, "not confirmed")

	f.Start(old)
	f.Await("it is upgraded", f.Boards(), outside.Settled(3, 0))
	f.AwaitAnswer(here, "cert revoke web", 0, "revoked")
}

// A board with the first image is added to a fleet that this version has founded, with the profile that this version
// writes for it. That image drops the fields of the founding plan that it does not know.
func TestOlderImageJoins_FromTheVersionBefore(t *testing.T) {
	testtier.Long(t)
	program := firstRelease(t)
	f := fleet.New(t, 4)
	founders, old := f.Pick(1, 2, 3), f.Board(4)
	plain, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, ReplaceAfter: fleet.ReplaceAfter},
		founders...)
	plain.NoDataLoss = true // the first release has no such key
	old.PowerOn()
	old.WriteFile("/tmp/old/agent", program, 0o755)
	old.WriteFile("/tmp/lab.yaml", plain.YAML(), 0o600)
	f.Must(old, "agent", "profile", "show", "/tmp/lab.yaml", "--join-only", "--out", "/tmp/join.yaml")
	f.Must(old, "sh", "-c", "agent profile new > /tmp/new.yaml && /tmp/old/agent profile check /tmp/new.yaml")
	old.StartCommand("/tmp/old/agent", "join", "--profile", "/tmp/join.yaml", "--foreground")
	f.Await("it stands by", f.Pick(4), outside.InState("join/standby"))

	f.Board(3).PowerCut()
	f.Within(fleet.UntilReplaced).Await("it gets the seat of a dead voter", f.Pick(1, 2, 4), outside.Whole(3, 0))
	for _, b := range founders {
		if regexp.MustCompile("two founding plans|each bootstrapped a cluster|bootstrapped twice").MatchString(b.Log()) {
			t.Errorf("%s takes the older board's plan for a second one", b.Hostname)
		}
	}
}

// The voter's etcd serves clients, and its agent cannot be told.
func TestRevoke_FailsWhileAMemberRunsBeyondGossip(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Must(c.Leader, "agent", "cert", "issue", "web", "--out", "/tmp/web")
	cut := c.Followers[0]
	cut.BlockPorts("tcp", 7946)
	cut.BlockPorts("udp", 7946)
	// Gossip gives the board up while the command is still waiting for its answer.
	_, why, code := c.Leader.Run(t.Context(), "cert", "revoke", "web")
	if code != 1 || !strings.Contains(why, cut.Hostname) {
		t.Errorf("right after the cut: exit %d: %s", code, why)
	}
	f.Await("gossip takes it for gone", f.Pick(c.Leader.Index), outside.SeesAlive(2))
	f.AwaitAnswer(c.Leader, "cert revoke web", 1, "have not confirmed", cut.Hostname)
	cut.UnblockPorts()
	f.Await("it is back", f.Boards(), outside.Settled(3, 0))
	f.AwaitAnswer(c.Leader, "cert revoke web", 0, "revoked")
}

// A former voter with an older version is switched on after a recovery. It takes the keys that came after its data for
// lost deletions.
func TestOlderCardAfterARecovery_FromTheVersionBefore(t *testing.T) {
	testtier.Long(t)
	before := testbuild.Before(t)
	verbs, _ := exec.Command(before, "--help").Output()
	flags, _ := exec.Command(before, "restore", "--help").Output()
	if !strings.Contains(string(verbs), "hostname") || strings.Contains(string(flags), "--resume") {
		t.Skip("the earlier agent is not 0.2.0; run: make upgrade")
	}
	program, err := os.ReadFile(before)
	if err != nil {
		t.Fatal(err)
	}
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	old, stays := c.Followers[0], []*boards.Board{c.Leader}
	f.Etcdctl(old, "put", "earlier", "value")
	old.PowerCut()
	f.Etcdctl(c.Leader, "put", "later", "value")
	c.Followers[1].PowerCut()
	gone := []string{"--gone", old.Hostname, "--gone", c.Followers[1].Hostname}
	f.Within(2*fleet.Patience).MayRecover(c.Leader, gone...)
	f.Must(c.Leader, "agent", append([]string{"recover", "--yes"}, gone...)...)

	old.PowerOn()
	old.WriteFile("/tmp/old/agent", program, 0o755)
	old.StartCommand("/tmp/old/agent", "join", "--profile", fleet.ProfilePath, "--foreground")
	f.Await("the false report arrives", stays, outside.Reports("lost-writes"), outside.Says("1 key"))
	f.Await("it is not taken at its word", stays, outside.Reports("writes/miscounted"),
		outside.SaysNothingOf("agent restore"))

	f.StopAgent(old)
	f.Start(old)
	f.Await("the upgrade ends it", f.Running(), outside.HasQuorum, outside.SeesAlive(2),
		outside.LacksWarnings("lost-writes"))
	f.MustHold(old, "later", "value")
}
