package applications

import (
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"muster/agent/control"
)

func TestReaderOf(t *testing.T) {
	readers := map[string]Reader{"root": {}, "0": {}, "65532": {ID: 65532}, "2147483647": {ID: 2147483647},
		"65532:4321": {ID: 4321, Group: true}, "0:4321": {ID: 4321, Group: true}, "65532:0": {Group: true}}
	// On Debian, the group of this account has another ID than the account.
	if games, err := user.Lookup("games"); err == nil {
		id, _ := strconv.Atoi(games.Uid)
		readers["games"] = Reader{ID: id}
		readers["0"+games.Uid] = Reader{ID: id}
	}
	for account, want := range readers {
		if got, err := ReaderOf(account); got != want || err != nil {
			t.Errorf("%s: %+v, %v; want %+v", account, got, err, want)
		}
	}
	// To chown, -1 and 4294967295 mean "leave it as it is", and 4294967296 would wrap around to root.
	for _, account := range []string{"no-such-user", "", "-1", "+5", "2147483648", "4294967295", "4294967296", "0x10",
		" 5", "5:", ":5", "5:-1", "5:4294967296", "5:5:5", "root:5", "5:root"} {
		if got, err := ReaderOf(account); err == nil {
			t.Errorf("%q is accepted as %+v", account, got)
		}
	}
}

// `adduser --system` puts every account into the group nogroup.
func TestOnlyTheLatestReaderCanReadTheKey(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const first, second, nogroup = 4001, 4002, 65534
	b := newBoard(t, "lab")
	dir := Room(b.state, "web")
	wantReaders := func(when string, want map[uint32]bool) {
		t.Helper()
		for uid, may := range want {
			for _, name := range []string{keyFile, envFile} {
				// The child inherits the directory, because the test's own directories above it are private.
				room, err := os.Open(dir)
				if err != nil {
					t.Fatal(err)
				}
				cat := exec.Command("cat", filepath.Join("/proc/self/fd/3", name))
				cat.ExtraFiles = []*os.File{room}
				cat.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: nogroup}}
				if err := cat.Run(); (err == nil) != may {
					t.Errorf("%s: user %d reads %s: %v; want that it may: %t", when, uid, name, err, may)
				}
				room.Close()
			}
		}
	}
	for i, step := range []struct {
		reader Reader
		may    map[uint32]bool
	}{
		{Reader{ID: first}, map[uint32]bool{first: true, second: false}},
		{Reader{ID: nogroup, Group: true}, map[uint32]bool{first: true, second: true}},
		{Reader{ID: second}, map[uint32]bool{first: false, second: true}},
		{Reader{ID: 4003, Group: true}, map[uint32]bool{first: false, second: false}},
	} {
		if _, err := MakeRoom(b.state, "web", step.reader); err != nil {
			t.Fatal(err)
		}
		if _, err := b.Issue(control.Application{Name: "web"}, "", nil); err != nil {
			t.Fatal(err)
		}
		wantReaders("issued", step.may)
		before := client(t, dir)
		b.start()
		b.Renew(b.groundOf(t, "secret"+strconv.Itoa(i)))
		if client(t, dir).Equal(before) {
			t.Fatal("the certificate was not renewed")
		}
		wantReaders("renewed", step.may)
	}
}

func TestMakeRoomFollowsNoLink(t *testing.T) {
	state, other := t.TempDir(), filepath.Join(t.TempDir(), "shadow")
	me := Reader{ID: os.Getuid()}
	if _, err := MakeRoom(state, "web", me); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(other, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(other, filepath.Join(Room(state, "web"), keyFile)); err != nil {
		t.Fatal(err)
	}
	_, refused := MakeRoom(state, "web", me)
	if info, err := os.Stat(other); refused == nil || err != nil || info.Mode() != 0o600 {
		t.Errorf("the link's target: %v, %v; the error: %v", info, err, refused)
	}
}
