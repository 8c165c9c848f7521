package secrets

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestExpel_Thief expels a voter whose card is in the hands of a thief. He stays on the network with the former secret
// and with a connection from before, and then finds all doors shut. The board says what is the matter.
func TestExpel_Thief(t *testing.T) {
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	before := f.Members(c.Leader)
	thief, on := c.Followers[0], fleet.Without(f.Boards(), c.Followers[0])
	writes := f.Write(c.Leader) // by a connection of before, with a certificate of before
	stolen := f.TLSOf(thief)
	begin := time.Now()
	f.ChangeSecret(c.Leader, "expel", thief.Hostname, "--yes")
	now := f.AwaitRoles("the others go on without it", on, outside.Whole(3, 1), outside.SecretIs("settled"),
		outside.OneCluster(before.Cluster()))
	t.Logf("out after %v", time.Since(begin).Round(100*time.Millisecond))
	f.AwaitMembers("listed", now.Leader, fleet.VotersAre(3), fleet.ListsNot(thief))
	writes.MustNeverSucceed(func() {
		for _, b := range now.Voters {
			for _, port := range []int{2379, 2380} {
				if err := opens(f, fmt.Sprintf("%s:%d", b.Address(), port), stolen); err == nil {
					t.Errorf("port %d of board %d takes a certificate of the former secret", port, b.Index)
				}
			}
		}
		f.Await("it is out of gossip", on, outside.SeesAlive(4))
		f.Await("the expelled board holds and says why", f.Pick(thief.Index), outside.HoldsIn("late"),
			outside.Reports("secret/lost"))
	})
	writes.Halt()

	// It was a mistake: its owner has the card back, and brings the present secret to it.
	const file = "/run/present.yaml"
	f.Must(c.Leader, "agent", "profile", "show", "--join-only", "--out", file)
	profile, err := c.Leader.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	thief.WriteFile(file, profile, 0o600)
	f.StopAgent(thief)
	thief.Start("join", "--foreground", "--instead", "--profile", file)
	f.AwaitRoles("it is one of the fleet again", f.Boards(), outside.Whole(3, 2), outside.OneCluster(before.Cluster()))
}

// TestExpel_AgainWithApplications expels one board three times: as a standby, once it has left, and once it is forgotten.
// That is how an owner has PostgreSQL's passwords replaced after an expulsion that did not do so.
func TestExpel_AgainWithApplications(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	via, lost := c.Leader, c.Standbys[0]
	name, on := f.BoardNameOf(lost), fleet.Without(f.Boards(), lost)
	var id string
	f.Await("it tells its ID", []*boards.Board{lost}, outside.Each(func(s outside.Status) error {
		id = s.Board.ID
		return nil
	}))
	ended := []string{}
	expel := func(board string, keys []string, want, never string) (said string) {
		t.Helper()
		f.Must(via, "agent", "etcdctl", "del", "--prefix", "/")
		for _, key := range keys {
			f.Must(via, "agent", "etcdctl", "put", key, "s3cret")
		}
		var former string
		f.Await("all list the same expulsions", on, outside.SecretIs("settled"), outside.Each(func(s outside.Status) error {
			former = s.Fleet.Secret.Name
			return listsExpulsions(s, ended)
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		said, stderr, code := via.Run(ctx, "expel", board, "--yes")
		t.Log(said)
		if code != 0 || strings.Count(said, want) != 2 || regexp.MustCompile(never+"|Cannot check|s3cret").MatchString(said) {
			t.Fatalf("exit %d, want 0, %q in the prompt and in the result, and never %q: %s", code, want, never, stderr)
		}
		ended = append([]string{former}, ended...)
		return said
	}

	said := expel(name, []string{"/cards/postgresql/service"}, "primary replaces the passwords", "k3s|yourself")
	lost.PowerCut()
	save := regexp.MustCompile(`\(umask .*\)`).FindString(said)
	if got := f.Must(via, "sh", "-c", "cd /run && "+save+" && cat FILE"); !strings.Contains(got, "s3cret") {
		t.Errorf("%s saves %q", save, got)
	}
	f.Await("it has left", on, fleet.ListsAsOff(map[string]string{name: "left"}))
	expel(name, []string{"/cards/k3s/token"}, "out of k3s", "PostgreSQL|Expulsion complete|permanently")
	f.Eventually("it is forgotten", fleet.Forgets(via, name))
	f.Await("nobody lists it", on, fleet.ListsAsOff(nil))
	f.StopAgent(via) // gossip remembers the board until then
	f.Start(via)
	f.AwaitRoles("the agent is back", on, outside.Settled(3, 0))
	said = expel(id, []string{"/bootstrap/0123", "/passwords/postgresql/postgres"}, "can still log in", "Expulsion complete")
	if !strings.Contains(said, "out of k3s") {
		t.Error("k3s from the manual recipe is not found")
	}
	f.Await("all list three", on, outside.Each(func(s outside.Status) error { return listsExpulsions(s, ended) }))
}

func listsExpulsions(s outside.Status, want []string) error {
	if got := s.Fleet.Secret.Expulsions; got == nil || !slices.Equal(got, want) {
		return fmt.Errorf("expulsions %#v, want %q", got, want)
	}
	return nil
}

// TestExpel_Leader expels the leader while it runs, by a command on a standby.
func TestExpel_Leader(t *testing.T) {
	expelLeader(t, func(c fleet.Roles) *boards.Board { return c.Standbys[0] })
}

// TestExpel_Itself runs the command on the board that it names.
func TestExpel_Itself(t *testing.T) {
	testtier.Long(t)
	expelLeader(t, func(c fleet.Roles) *boards.Board { return c.Leader })
}

func expelLeader(t *testing.T, requests func(fleet.Roles) *boards.Board) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	before, on := f.Members(c.Leader), fleet.Without(f.Boards(), c.Leader)
	f.Must(c.Followers[0], "agent", "cert", "issue", "laptop", "--out", "/run/laptop")
	f.Must(c.Followers[0], "agent", "cert", "issue", "web", "--for", "nobody")
	writes := f.WriteTo(c.Leader, fleet.ClientURLs(f.Boards())) // with the leader's certificate
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	said, stderr, code := requests(c).Run(ctx, "expel", c.Leader.Hostname, "--yes")
	t.Log(said)
	if code != 0 || !strings.Contains(said, "laptop, serial") || !strings.Contains(said, "web, serial") {
		t.Fatalf("exit %d, want 0 and both certificates listed: %s", code, stderr)
	}
	writes.MustNeverSucceed(func() {
		now := f.AwaitRoles("the others go on without it", on, outside.Whole(3, 0), outside.SecretIs("settled"),
			outside.OneCluster(before.Cluster()))
		f.AwaitMembers("listed", now.Leader, fleet.VotersAre(3), fleet.ListsNot(c.Leader))
	})
	writes.Halt()
	for _, b := range on {
		list := f.Must(b, "agent", "cert", "list")
		for _, serial := range regexp.MustCompile(`serial (\w+)`).FindAllStringSubmatch(said, -1) {
			if !regexp.MustCompile(`invalid since the secret changed +` + serial[1]).MatchString(list) {
				t.Errorf("board %d does not say that %s has ended:\n%s", b.Index, serial[1], list)
			}
		}
	}
	if list := f.Must(c.Followers[0], "agent", "cert", "list"); !strings.Contains(list, "valid, renewed automatically") {
		t.Errorf("the certificate that a board keeps was not renewed:\n%s", list)
	}
}

// opens makes a TLS connection, and reads from it: a certificate that is refused shows only then.
func opens(f *fleet.Fleet, address string, conf *tls.Config) error {
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.CallLimit)
	defer cancel()
	raw, err := f.Dial(net.Dialer{}, "tcp", address)
	if err != nil {
		f.T.Fatal(err)
	}
	defer raw.Close()
	conf = conf.Clone()
	conf.InsecureSkipVerify = true // he does not care who answers
	conn := tls.Client(raw, conf)
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Now().Add(fleet.CallLimit))
	if _, err := fmt.Fprint(conn, "GET /version HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
		return err
	}
	_, err = conn.Read(make([]byte, 1))
	return err
}
