package applications

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"muster/agent/control"
	"muster/agent/wholefile"
)

// wantGroup checks the group of a directory and of the named files in it.
func wantGroup(t *testing.T, group, dir string, files ...string) {
	t.Helper()
	for _, name := range append(files, ".") {
		var s syscall.Stat_t
		err := syscall.Lstat(filepath.Join(dir, name), &s)
		if err != nil || strconv.Itoa(int(s.Gid)) != group {
			t.Errorf("%s has the group %d, want %s: %v", filepath.Join(dir, name), s.Gid, group, err)
		}
	}
}

func TestMakeRoomTakesNamesAndNumericIDs(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	groups := map[string]string{"root": "0", "0": "0", "65532": "65532", "2147483647": "2147483647",
		"65532:4321": "4321", "0:4321": "4321", "65532:0": "0"}
	// On Debian, the group of this account has another ID than the account.
	if games, err := user.Lookup("games"); err == nil {
		groups[games.Uid] = games.Gid
		groups["0"+games.Uid] = games.Gid
	}
	for account, group := range groups {
		state := t.TempDir()
		if _, err := MakeRoom(state, "web", account); err != nil {
			t.Errorf("%s: %v", account, err)
			continue
		}
		wantGroup(t, group, Room(state, "web"))
	}
}

func TestMakeRoomRefusesWhatIsNoUser(t *testing.T) {
	// To chown, -1 and 4294967295 mean "leave the group as it is", and 4294967296 would wrap around to root.
	for _, account := range []string{"no-such-user", "-1", "+5", "2147483648", "4294967295", "4294967296", "0x10",
		" 5", "5:", ":5", "5:-1", "5:4294967296", "5:5:5", "root:5", "5:root"} {
		state := t.TempDir()
		if _, err := MakeRoom(state, "web", account); err == nil || wholefile.Exists(Dir(state)) {
			t.Errorf("%q is accepted, or has left a directory: %v", account, err)
		}
	}
}

func TestFilesHaveTheGroupOfTheLatestUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	b := newBoard(t, "lab")
	dir := Room(b.state, "web")
	files := []string{caFile, certFile, keyFile, envFile}
	for _, id := range []string{"0", "65532"} {
		if _, err := MakeRoom(b.state, "web", id); err != nil {
			t.Fatal(err)
		}
		if _, err := b.Issue(control.Application{Name: "web"}, "", nil); err != nil {
			t.Fatal(err)
		}
		wantGroup(t, id, dir, files...)
	}

	before := client(t, dir)
	b.start()
	b.Renew(b.groundOf(t, "another"))
	if client(t, dir).Equal(before) {
		t.Error("the certificate was not renewed")
	}
	wantGroup(t, "65532", dir, files...)
}
