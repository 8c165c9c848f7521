package containers

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/integration/boards"
)

// readerSystem mounts FAT through FUSE, because the host's kernel may have no driver for it. fusefat damages a file
// that is truncated, as the boards do with muster.log, so they get a copy of the files instead.
var readerSystem = debian{suite: bookworm, with: "reader", more: []string{"fusefat", "dosfstools", "mtools"}}

// cardImage is the laptop's file for the boot partition that is in its reader.
const cardImage = "/root/card.img"

// readerLaptop is a laptop with a card reader, and with an unpacked release archive on the PATH of laptopUser.
type readerLaptop struct {
	*Board
	t       *testing.T
	archive string
}

// newReaderLaptop returns a laptop that is on, and n boards that are off.
func newReaderLaptop(t *testing.T, n int) (readerLaptop, []*Board) {
	boards.Require(t, Needed())
	f := New(t, n+1, Image{over: stockSystem})
	l := readerLaptop{Board: f.Board(n + 1), t: t}
	l.Flash(Image{over: readerSystem})
	l.PowerOn()
	l.archive = unpackArchive(t, l.Board, firstVersion)
	l.asRoot("[ -e /dev/fuse ] || mknod /dev/fuse c 10 229; mkdir -p " + cardReader)
	return l, f.Boards()[:n]
}

func (l readerLaptop) asRoot(script string) string {
	l.t.Helper()
	return must(l.t, l.Board, "sh", "-ec", script)
}

func (l readerLaptop) try(ctx context.Context, command string) (string, error) {
	return tryWithin(ctx, setupLimit, l.Board, "runuser", "-u", laptopUser, "--", "env", "--chdir="+laptopHome,
		"PATH="+l.archive+":/usr/bin", "sh", "-ec", "exec 2>&1; "+command)
}

// types runs a command as laptopUser, and wants each of the words in its output.
func (l readerLaptop) types(command string, words ...string) string {
	l.t.Helper()
	out, err := l.try(l.t.Context(), command)
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Logf("$ %s\n%s", command, out)
	for _, word := range words {
		if !strings.Contains(out, word) {
			l.t.Fatalf("%s does not say %q", command, word)
		}
	}
	return out
}

// insert puts the boot partition of a board that is off on a FAT file system, and mounts that as a desktop does.
func (l readerLaptop) insert(b *Board) {
	l.t.Helper()
	l.asRoot("rm -rf /root/files " + cardImage)
	for _, name := range filesIn(l.t, b.upper(bootFolder)) {
		l.CopyFile("/root/files/"+name, b.upper(bootFolder+name), 0o644)
	}
	l.asRoot("mkfs.vfat -F 32 -C " + cardImage + " 262144; mcopy -i " + cardImage + " /root/files/* ::")
	l.asRoot("fusefat -o rw+,allow_other,uid=$(id -u " + laptopUser + ") " + cardImage + " " + cardReader +
		" >/dev/null 2>&1")
}

// eject checks the file system, and gives its files back to the board. Another FAT driver reads them.
func (l readerLaptop) eject(b *Board) {
	l.t.Helper()
	l.asRoot("umount " + cardReader)
	eventually(l.t, "fusefat has ended", func(ctx context.Context) error {
		_, err := try(ctx, l.Board, "sh", "-c", "! pgrep --runstates D,R,S fusefat")
		return err
	})
	l.asRoot("fsck.vfat -n " + cardImage + "; rm /root/files/*; mcopy -i " + cardImage + " '::*' /root/files")
	b.must(os.RemoveAll(b.upper(bootFolder)))
	for _, name := range filesIn(l.t, l.upper("/root/files")) {
		b.CopyFile(bootFolder+name, filepath.Join(l.upper("/root/files"), name), 0o755)
	}
}

// withCard types a command while the board's card is in the reader.
func (l readerLaptop) withCard(b *Board, command string, words ...string) string {
	l.t.Helper()
	l.insert(b)
	out := l.types(command, words...)
	l.eject(b)
	return out
}

func filesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}
