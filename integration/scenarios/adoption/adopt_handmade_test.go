package adoption

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testbuild"
)

// home is where the owner of a hand-made cluster keeps the server, its script and its data.
const home = "/var/lib/pi"

// handMade is a cluster of stock servers on three boards. Each is started by a script with nohup and a relative data
// directory.
type handMade struct {
	*fleet.Fleet
	all     []*boards.Board
	profile fleet.Profile
	id      string // of the cluster
}

// stockProgram reads a program of a stock etcd release.
func stockProgram(t *testing.T, name string) []byte {
	t.Helper()
	dir := testbuild.Stock(t)
	program, err := os.ReadFile(filepath.Join(dir, name))
	if os.IsNotExist(err) && strings.HasSuffix(name, "-3.4") {
		boards.Refuse(t, dir+" has no "+name+"; add Debian 12 (bookworm) to apt's sources, and run: apt-get update")
	} else if err != nil {
		t.Fatal(err)
	}
	return program
}

// newHandMade puts a version of etcd and the profile on the boards, and starts nothing.
func newHandMade(t *testing.T, version string) *handMade {
	t.Helper()
	stockProgram(t, "etcd-"+version) // before a lab is made for nothing
	f := fleet.New(t, 3)
	h := &handMade{Fleet: f, all: f.Boards()}
	h.profile = fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3, NoTLS: true}
	program := stockProgram(t, "etcd-"+version)
	for _, b := range h.all {
		b.WriteFile(home+"/etcd", program, 0o755)
		b.WriteFile(fleet.ProfilePath, h.profile.YAML(), 0o600)
	}
	return h
}

func plainURL(b *boards.Board, port int) string {
	return fmt.Sprintf("http://%s:%d", b.Address(), port)
}

// identity are the flags that name a member and its first cluster.
func identity(b *boards.Board, first []*boards.Board) string {
	var list []string
	for _, m := range first {
		list = append(list, fmt.Sprintf("machine-%d=%s", m.Index, plainURL(m, 2380)))
	}
	return fmt.Sprintf("--data-dir data.etcd --name machine-%d --initial-advertise-peer-urls %s --initial-cluster %s",
		b.Index, plainURL(b, 2380), strings.Join(list, ","))
}

// install writes the board's script, and runs it.
func (h *handMade) install(b *boards.Board, first []*boards.Board, flags string) {
	h.T.Helper()
	b.WriteFile(home+"/start.sh", fmt.Appendf(nil, "cd %s\nnohup ./etcd %s --listen-peer-urls %s "+
		"--advertise-client-urls %[4]s --listen-client-urls %[4]s %s >>etcd.log 2>&1 &\n",
		home, identity(b, first), plainURL(b, 2380), plainURL(b, 2379), flags), 0o755)
	h.runScript(b)
}

func (h *handMade) runScript(on ...*boards.Board) {
	h.T.Helper()
	for _, b := range on {
		b.PowerOn()
		h.Must(b, "sh", home+"/start.sh")
	}
}

// found starts all three members with more flags.
func (h *handMade) found(flags string) *handMade {
	h.T.Helper()
	for _, b := range h.all {
		h.install(b, h.all, flags)
	}
	h.serves(h.all...)
	return h
}

// ctl repeats a command of stock etcdctl on a board until its member has carried it out.
func (h *handMade) ctl(b *boards.Board, args ...string) (out string) {
	h.T.Helper()
	h.Eventually("etcdctl "+strings.Join(args, " "), func(ctx context.Context) error {
		stdout, stderr, code := b.Exec(ctx, "etcdctl", append([]string{"--endpoints", plainURL(b, 2379)}, args...)...)
		if out = strings.TrimSpace(stdout); code != 0 {
			return fmt.Errorf("board %d: %s", b.Index, stderr)
		}
		return nil
	})
	return out
}

// field is a number in etcdctl's output with "-w fields", as an ID.
func (h *handMade) field(b *boards.Board, name string) string {
	h.T.Helper()
	var id uint64
	_, rest, _ := strings.Cut(h.ctl(b, "endpoint", "status", "-w", "fields"), `"`+name+`" : `)
	if _, err := fmt.Sscan(rest, &id); err != nil {
		h.T.Fatalf("%s of board %d: %v", name, b.Index, err)
	}
	return fmt.Sprintf("%x", id)
}

// serves waits until the members answer a linearizable read, and notes their cluster.
func (h *handMade) serves(on ...*boards.Board) {
	h.T.Helper()
	for _, b := range on {
		h.ctl(b, "get", "any")
	}
	h.id = h.field(on[0], "ClusterID")
}

// leaderFirst orders the boards so that the leader comes first.
func (h *handMade) leaderFirst() []*boards.Board {
	h.T.Helper()
	for _, b := range h.all {
		if h.field(b, "Leader") == h.field(b, "MemberID") {
			return append([]*boards.Board{b}, fleet.Without(h.all, b)...)
		}
	}
	h.T.Fatal("no member leads")
	return nil
}

// powerCycle cuts the power of boards and boots them, as cron and systemd would: the owner's script runs, and the agent.
func (h *handMade) powerCycle(on ...*boards.Board) {
	h.T.Helper()
	for _, b := range on {
		b.PowerCut()
	}
	h.runScript(on...)
	for _, b := range on {
		b.Start("run")
	}
}

// adoptCommand is what the owner types. Boards without systemd have no service to start.
const adoptCommand = "agent adopt --profile " + fleet.ProfilePath + " --yes --no-start"

// typed is a command that runs on a board.
type typed struct {
	h    *handMade
	b    *boards.Board
	line string
	file string // has its output
	p    *boards.Process
}

// begin types a command and does not wait for its end.
func (h *handMade) begin(b *boards.Board, line string) typed {
	h.T.Helper()
	file := fmt.Sprintf("%s/out-%d", home, time.Now().UnixNano())
	return typed{h, b, line, file, b.StartCommand("sh", "-c", "exec "+line+" >"+file+" 2>&1")}
}

func (c typed) output() string {
	text, _ := c.b.ReadFile(c.file) // not there yet
	return string(text)
}

// prints waits until the command has printed a text.
func (c typed) prints(text string) typed {
	c.h.T.Helper()
	c.h.Eventually(fmt.Sprintf("board %d prints %q", c.b.Index, text), func(context.Context) error {
		if out := c.output(); !strings.Contains(out, text) {
			return fmt.Errorf("so far:\n%s", out)
		}
		return nil
	})
	return c
}

// ends waits for an exit code, and returns the output, which must have these texts.
func (c typed) ends(code int, texts ...string) string {
	c.h.T.Helper()
	ctx, cancel := context.WithTimeout(c.h.T.Context(), 2*fleet.Patience)
	defer cancel()
	got, err := c.p.Wait(ctx)
	out := c.output()
	c.h.T.Logf("board %d # %s\n%s(exit %d)", c.b.Index, c.line, out, got)
	if err != nil || got != code {
		c.h.T.Fatalf("board %d: exit %d, want %d (%v)", c.b.Index, got, code, err)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			c.h.T.Errorf("board %d does not say %q", c.b.Index, text)
		}
	}
	return out
}

// printed finds the first command in backquotes that begins with these words.
func (h *handMade) printed(text, words string) string {
	h.T.Helper()
	match := regexp.MustCompile("`(" + regexp.QuoteMeta(words) + "[^`]*)`").FindStringSubmatch(text)
	if match == nil {
		h.T.Fatalf("no command %q is printed in:\n%s", words, text)
	}
	return match[1]
}

// adoptAll types the command on all boards, and starts each agent.
func (h *handMade) adoptAll() {
	h.T.Helper()
	var commands []typed
	for _, b := range h.all {
		commands = append(commands, h.begin(b, adoptCommand))
	}
	for _, c := range commands {
		c.ends(0)
		h.Start(c.b)
	}
}

// adopted waits until agents run the same cluster with three voters.
func (h *handMade) adopted() {
	h.T.Helper()
	c := h.AwaitRoles("the cluster is adopted", h.all, outside.Whole(3, 0), outside.OneCluster(h.id))
	h.Eventually("it takes writes", h.Accepts(c.Leader, "adopted", "yes"))
	h.SameData(c.Leader)
	for _, b := range h.all {
		if archived := fleet.Archived(b); len(archived) > 0 {
			h.T.Errorf("board %d has archived its data: %v", b.Index, archived)
		}
	}
}

// oldServers counts the stock servers that run on a board.
func oldServers(b *boards.Board) (n int) {
	for _, line := range b.Processes() {
		if strings.HasPrefix(line, "./etcd ") {
			n++
		}
	}
	return n
}
