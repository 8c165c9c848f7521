package boards

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
)

// freezer holds the file system of its working directory frozen until its standard input ends. That is also when the
// test process dies: a file system that stayed frozen would keep its writers, and the lab, for ever.
const freezer = `fsfreeze --freeze . || exit
echo frozen
cat >/dev/null
exec fsfreeze --unfreeze .`

// HangDisk makes every write to the board's own disk wait, as on a card that has stopped answering; not even SIGKILL
// ends the wait. Reads go on. ResumeDisk or a power cut ends it.
func (b *Board) HangDisk() {
	b.lab.t.Helper()
	if err := b.hangDisk(); err != nil {
		b.lab.t.Fatalf("board %d: freeze the disk: %v", b.Index, err)
	}
}

func (b *Board) hangDisk() (err error) {
	if _, err := b.loopDevice(); err != nil {
		return err
	}
	cmd := Confined(context.Background(), "sh", "-c", freezer)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if cmd.Dir, err = b.HostPath(stateDir); err != nil {
		return err
	}
	cord, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	console, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if line, _ := bufio.NewReader(console).ReadString('\n'); line != "frozen\n" {
		return errors.Join(cmd.Wait(), errors.New(stderr.String()))
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.thaw = func() error { return errors.Join(cord.Close(), cmd.Wait()) }
	return nil
}

// ResumeDisk ends what HangDisk began.
func (b *Board) ResumeDisk() {
	b.lab.t.Helper()
	if err := b.resumeDisk(); err != nil {
		b.lab.t.Fatalf("board %d: thaw the disk: %v", b.Index, err)
	}
}

func (b *Board) resumeDisk() error {
	b.mu.Lock()
	thaw := b.thaw
	b.thaw = nil
	b.mu.Unlock()
	if thaw == nil {
		return nil
	}
	return thaw()
}

// loopDevice names the board's own disk. It fails if the state directory lies on the host's.
func (b *Board) loopDevice() (string, error) { return loopDeviceOf(b.init()) }

func loopDeviceOf(pid int) (string, error) {
	mounts, err := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", pid))
	if err != nil {
		return "", err
	}
	return loopAt(string(mounts), stateDir)
}
