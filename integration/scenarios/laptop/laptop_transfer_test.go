package laptop

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// noiseSize is the size of the values in a distant fleet. They cannot be compressed, so they all cross the link.
const noiseSize = 3_000_000

func putNoise(f *fleet.Fleet, b *boards.Board) {
	client, value := f.LocalClient(b), make([]byte, noiseSize/10)
	f.AwaitWrites(client)
	for n := range 10 {
		rand.Read(value)
		if _, err := client.Put(f.T.Context(), fmt.Sprint("noise/", n), string(value)); err != nil {
			f.T.Fatal(err)
		}
	}
}

// distantOwner has one board behind an ssh host with a slow link.
type distantOwner struct {
	remoteOwner
	board, sshHost *boards.Board
}

func newDistantOwner(t *testing.T, bitsPerSecond int) distantOwner {
	f := fleet.New(t, 3)
	o := distantOwner{board: f.Board(1), sshHost: f.Board(3)}
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, o.board)
	putNoise(f, o.board)
	o.Laptop = terminal.NewLaptop(f, f.Board(2), p)
	o.site = f.OpenSite(o.Board, o.sshHost)
	o.namesTheHost()
	o.sshHost.LimitLink(bitsPerSecond)
	return o
}

// The columns of /proc/net/dev that count a file's bytes on the ssh host, between it and the laptop.
const upload, download = 2, 10

func (o distantOwner) carried(direction int) int {
	o.Fleet.T.Helper()
	line := o.Fleet.Must(o.sshHost, "grep", "eth0:", "/proc/net/dev")
	n, err := strconv.Atoi(strings.Fields(line)[direction-1])
	if err != nil {
		o.Fleet.T.Fatal(err)
	}
	return n
}

// interrupts runs a command, and causes a fault whenever the link has carried a further 45 % of the values. It returns
// how many bytes the link has carried when the command has ended.
func (o distantOwner) interrupts(command string, direction int, faults ...func()) int {
	o.Fleet.T.Helper()
	before, running := o.carried(direction), o.begins(command)
	await := func(what string, reached func(carried int) bool) {
		o.Fleet.Within(3*fleet.Patience).Eventually(what, func(context.Context) error {
			select {
			case <-running.Done():
				return nil
			default:
			}
			if n := o.carried(direction) - before; !reached(n) {
				return fmt.Errorf("the link has carried %d bytes", n)
			}
			return nil
		})
	}
	for i, fault := range faults {
		await("the transfer continues", func(n int) bool { return n > (i+1)*noiseSize*45/100 })
		fault()
	}
	await("the command ends", func(int) bool { return false })
	return o.carried(direction) - before
}

// resumes wants a command to transfer shop.db in spite of two gaps. Starting again after each would send 90 % of the
// values twice.
func (o distantOwner) resumes(command string, direction int, gap func(), want string) {
	o.Fleet.T.Helper()
	carried := o.interrupts(command, direction, gap, gap)
	o.types("cat out", 0, "exit 0", want)
	size, err := strconv.Atoi(strings.TrimSpace(o.types("wc -c <shop.db", 0)))
	if err != nil || carried > size+noiseSize*2/3 {
		o.Fleet.T.Errorf("%s: the link carried %d bytes for a file of %d: %v", command, carried, size, err)
	}
	o.types("cat out", 0, "Trying to resume")
	o.boardHoldsNothing()
}

// boardHoldsNothing waits until the agent has closed the files of all transfers.
func (o distantOwner) boardHoldsNothing() {
	o.Fleet.T.Helper()
	o.Fleet.Eventually("the board frees its disk", func(context.Context) error {
		for pid := range o.board.Processes() {
			for _, file := range openFiles(pid) {
				if strings.Contains(file, ".upload-") || strings.Contains(file, ".part") {
					return fmt.Errorf("%s is still open", file)
				}
			}
		}
		return nil
	})
}

func openFiles(pid int) (files []string) {
	links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, link := range links {
		file, _ := os.Readlink(link) // it may have been closed meanwhile
		files = append(files, file)
	}
	return files
}

func (o distantOwner) savesAndRestores(gap func()) {
	o.Fleet.T.Helper()
	o.resumes("agent snapshot save shop.db $P", download, gap, "verified")
	o.types("agent etcdutl snapshot status shop.db && agent etcdctl $P del noise/3", 0)
	o.resumes("agent restore shop.db --yes $P", upload, gap, "1 deleted key")
	o.leavesNothing()
}

func TestLaptop_TransfersResumeWhenSSHEnds(t *testing.T) {
	o := newDistantOwner(t, 8e6)
	o.savesAndRestores(o.site.KillSSH)
}

func TestLaptop_TransferThatIsCutOffLeavesNothing(t *testing.T) {
	testtier.Extended(t)
	o := newDistantOwner(t, 4e6)
	o.interrupts("agent snapshot save shop.db $P", download, func() { o.types("kill -TERM $(cat pid)", 0) })
	o.types("cat out; ls shop.db*", 2, "exit 1")
	o.boardHoldsNothing()

	o.interrupts("agent snapshot save shop.db $P", download, func() {
		o.board.PowerCut()
		o.Fleet.Start(o.board)
		o.site.KillSSH() // its buffers may have the rest of the file
	})
	o.types("cat out; ls shop.db*", 2, "exit 1", "no longer has the file", "hint: run the command again")
	o.types("agent wait --for writes $P", 0)
	o.types("agent snapshot save shop.db $P", 0, "verified")
}

func TestLaptop_SavesASnapshotFromAFullBoard(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 2)
	b := f.Board(1)
	b.PowerCut()
	b.GiveDisk(400)
	b.PowerOn()
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	o := owner{Laptop: terminal.NewLaptop(f, f.Board(2), p)}
	o.types("agent wait --for writes $P", 0)
	b.FillDisk()
	o.types("agent snapshot save lab.db $P && agent snapshot verify ./lab.db", 0, "directly from etcd", "intact")
}

func TestLaptop_TransfersToABoardFromTheVersionBefore(t *testing.T) {
	testtier.Long(t)
	f, upgrade, _ := fleet.NewBetween(t, testbuild.Before(t), 2)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	putNoise(f, b)
	upgrade() // the board's agent keeps running, so only the laptop has the new version
	o := owner{Laptop: terminal.NewLaptop(f, f.Board(2), p)}
	o.types("agent snapshot save lab.db $P && agent etcdctl $P del noise/3", 0, "verified")
	o.types("agent restore lab.db --yes $P", 0, "1 deleted key restored")
}
