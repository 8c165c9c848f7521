package systemd

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// nextProcess makes this test binary the next process of a service.
const nextProcess = "as-next-process"

// sayLeft says what the process before has left.
func sayLeft() {
	s := OpenSlot("mine")
	text := "nothing"
	if f := s.File(); f != nil {
		content, err := io.ReadAll(f)
		text = fmt.Sprintf("%s, %v", content, err)
	}
	_, inherited := os.LookupEnv("LISTEN_FDS")
	fmt.Printf("%s; for its children %v; emptied %v", text, inherited, s.Empty())
}

// store stands in for systemd's: next reads one message and the file that came with it.
func store(t *testing.T) (next func() (string, *os.File)) {
	path := filepath.Join(t.TempDir(), "notify")
	c, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	t.Setenv("NOTIFY_SOCKET", path)
	return func() (string, *os.File) {
		text, rights := make([]byte, 512), make([]byte, 512)
		n, r, _, _, err := c.ReadMsgUnix(text, rights)
		if err != nil {
			t.Fatal(err)
		}
		messages, err := syscall.ParseSocketControlMessage(rights[:r])
		if err != nil || len(messages) == 0 {
			return string(text[:n]), nil
		}
		files, err := syscall.ParseUnixRights(&messages[0])
		if err != nil || len(files) != 1 {
			t.Fatalf("files %v, %v", files, err)
		}
		return string(text[:n]), os.NewFile(uintptr(files[0]), "stored")
	}
}

func TestSlotOutlivesTheProcess(t *testing.T) {
	next := store(t)
	s := OpenSlot("mine")
	if s.File() != nil {
		t.Error("something is in a slot that was never used")
	}
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("kept"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	raw, err := f.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Keep(raw); err != nil {
		t.Fatal(err)
	}
	said, stored := next()
	if said != "FDSTORE=1\nFDNAME=mine" || stored == nil {
		t.Fatalf("systemd was told %q with %v", said, stored)
	}
	defer stored.Close()

	// As systemd.exec(5) has it for the next process. The shell knows its ID before it becomes that process.
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `LISTEN_PID=$$ exec "$0" "$1"`, self, nextProcess)
	cmd.Env = append(os.Environ(), "LISTEN_FDS=2", "LISTEN_FDNAMES=other:mine")
	cmd.ExtraFiles = []*os.File{null, stored}
	out, err := cmd.Output()
	if want := "kept, <nil>; for its children false; emptied <nil>"; err != nil ||
		string(out) != want {
		t.Errorf("the next process says %q, %v; want %q", out, err, want)
	}
	if said, _ := next(); said != "FDSTOREREMOVE=1\nFDNAME=mine" {
		t.Errorf("systemd was told %q", said)
	}
}

func TestSlotWithoutSystemd(t *testing.T) {
	t.Setenv("NOTIFY_SOCKET", "")
	s := OpenSlot("mine")
	raw, err := os.Stdin.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Keep(raw); err != nil || s.File() == nil {
		t.Errorf("%v, %v", s.File(), err)
	}
	if err := s.Empty(); err != nil || s.File() != nil {
		t.Errorf("%v; something is left", err)
	}
}
