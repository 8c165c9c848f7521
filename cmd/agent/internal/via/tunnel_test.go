package via

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/cmd/agent/internal/via/viatest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func open(t *testing.T, host string) *Tunnel {
	tunnel := New(Config{Host: host, Environ: os.Environ(), Notify: func(string) {}})
	t.Cleanup(tunnel.Close)
	return tunnel
}

// serve answers each connection with handle, and then closes it.
func serve(t *testing.T, handle func(net.Conn)) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { listener.Close() })
	go func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			go func() {
				defer c.Close()
				handle(c)
			}()
		}
	}()
	return listener.Addr().String()
}

func greet(c net.Conn) { io.WriteString(c, "hello") }

func greeted(ctx context.Context, tunnel *Tunnel, at string) error {
	c, err := tunnel.Dial(ctx, at)
	if err != nil {
		return err
	}
	defer c.Close()
	if got, err := io.ReadAll(c); string(got) != "hello" || err != nil {
		return fmt.Errorf("read %q: %v", got, err)
	}
	return nil
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for deadline, tick := time.Now().Add(time.Minute), time.Tick(10*time.Millisecond); !holds(); <-tick {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting until " + what)
		}
	}
}

func TestOneLoginCarriesAllConnections(t *testing.T) {
	site := viatest.Start(t, "MaxSessions 0") // a host without a shell
	tunnel, at := open(t, "site"), serve(t, greet)
	if site.Logins() != 0 {
		t.Error("logged in before a connection was needed")
	}
	results := make(chan error)
	for range 20 {
		go func() { results <- greeted(t.Context(), tunnel, strings.Replace(at, "127.0.0.1", "localhost", 1)) }()
	}
	for range 20 {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
	dir := filepath.Dir(tunnel.master.socket)
	if mode := must(os.Stat(dir)).Mode().Perm(); site.Logins() != 1 || mode != 0o700 {
		t.Errorf("%d logins, and the socket's directory has mode %v", site.Logins(), mode)
	}
	if _, err := os.Stat(filepath.Join(site.Dir, "forwarded")); err == nil {
		t.Error("the user's own forwarding was opened")
	}
	tunnel.Close()
	if _, err := os.Stat(dir); err == nil || len(processesWith(dir)) > 0 {
		t.Errorf("%s or its processes %v are left", dir, processesWith(dir))
	}
}

func TestAnyTempDirWillDo(t *testing.T) {
	viatest.Start(t)
	long := filepath.Join(t.TempDir(), strings.Repeat("x", 100))
	if err := os.Mkdir(long, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{long, "/nonexistent", "relative", "/tmp/100%"} {
		tunnel := New(Config{Host: "site", Environ: os.Environ(), TempDir: dir, Notify: func(string) {}})
		if err := greeted(t.Context(), tunnel, serve(t, greet)); err != nil {
			t.Errorf("%s: %v", dir, err)
		}
		tunnel.Close()
	}
}

func TestCloseDeliversWhatWasWritten(t *testing.T) {
	viatest.Start(t)
	sent, got := bytes.Repeat([]byte(rand.Text()), 200_000), make(chan []byte)
	c := must(open(t, "site").Dial(t.Context(), serve(t, func(c net.Conn) { got <- must(io.ReadAll(c)) })))
	c.SetReadDeadline(time.Now())
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a read after its deadline: %v", err)
	}
	must(c.Write(sent))
	c.Close()
	if received := <-got; !bytes.Equal(received, sent) {
		t.Errorf("%d of %d bytes arrived", len(received), len(sent))
	}
}

func TestFailuresAreToldApart(t *testing.T) {
	for _, c := range []struct {
		name, host, config string
		want               error
		text               string
	}{
		{"offline", "offline", "", ErrConnect, "ssh cannot connect to offline: Connection refused"},
		{"no key", "stranger", "", ErrLogin, "Permission denied"},
		{"no forwarding", "site", "AllowTcpForwarding no", ErrForbidden, "not allowed by the ssh host site"},
		{"closed port", "site", "", nil, "connection refused"},
	} {
		t.Run(c.name, func(t *testing.T) {
			site := viatest.Start(t, c.config)
			closed := must(net.Listen("tcp", "127.0.0.1:0"))
			closed.Close()
			tunnel := open(t, c.host)
			for range 2 {
				_, err := tunnel.Dial(t.Context(), closed.Addr().String())
				var kind error
				if broken, ok := errors.AsType[*Error](err); ok {
					kind = broken.Kind
				}
				if kind != c.want || !strings.Contains(fmt.Sprint(err), c.text) || site.Logins() > 1 {
					t.Errorf("after %d logins: %v", site.Logins(), err)
				}
			}
		})
	}
}

func TestLogsInAgainAfterALostConnection(t *testing.T) {
	site := viatest.Start(t)
	tunnel, at := open(t, fmt.Sprintf("ssh://site:%d", site.Port)), serve(t, greet)
	if err := greeted(t.Context(), tunnel, at); err != nil {
		t.Fatal(err)
	}
	site.Drop()
	eventually(t, "the tunnel works again", func() bool { return greeted(t.Context(), tunnel, at) == nil })
	if site.Logins() != 2 {
		t.Errorf("%d logins", site.Logins())
	}
}

func TestSaysSoIfALaterLoginWouldHaveToAsk(t *testing.T) {
	site := viatest.Start(t)
	notes := make(chan string, 100)
	// The passphrase is available, but only the first login may ask for it.
	askpass := filepath.Join(site.Dir, "askpass")
	if err := errors.Join(os.WriteFile(askpass, []byte("#!/bin/sh\necho sesame\n"), 0o700),
		exec.Command("ssh-keygen", "-p", "-a", "1", "-N", "sesame", "-f", filepath.Join(site.Dir, "id")).Run()); err != nil {
		t.Fatal(err)
	}
	tunnel := New(Config{Host: "site", Notify: func(text string) { notes <- text },
		Environ: append(os.Environ(), "SSH_ASKPASS="+askpass, "SSH_ASKPASS_REQUIRE=force")})
	defer tunnel.Close()
	if err := tunnel.LogIn(t.Context()); err != nil {
		t.Fatal(err)
	}
	site.Drop()
	eventually(t, "the login is refused", func() bool { return errors.Is(tunnel.LogIn(t.Context()), ErrLogin) })
	eventually(t, "the user is told", func() bool { return len(notes) > 0 && strings.Contains(<-notes, "repeat it") })
}

// greetAt runs a command on a host, and returns why the login has failed, if it has.
func greetAt(t *testing.T, host string, tunnel *Tunnel) error {
	s := must(StartSession(t.Context(), Config{Host: host, Environ: os.Environ()}, tunnel))
	io.WriteString(s.In, "echo hello\n")
	s.In.Close()
	said := must(io.ReadAll(s.Out))
	if s.Wait(); bytes.Contains(said, []byte("hello")) {
		return nil
	}
	return s.LoginFailure(t.Context())
}

func TestSessionsShareTheLogin(t *testing.T) {
	for host, logins := range map[string]int{"site": 1, "inner": 2} {
		t.Run(host, func(t *testing.T) {
			site := viatest.Start(t)
			if err := greetAt(t, host, open(t, "site")); err != nil || site.Logins() != logins {
				t.Errorf("%d logins, want %d: %v", site.Logins(), logins, err)
			}
		})
	}
}

func TestSessionNamesTheHostThatRefuses(t *testing.T) {
	for host, c := range map[string]struct {
		config, refusing string
		kind             error
	}{
		"inner":        {"AllowTcpForwarding no", "site", ErrForbidden},
		"nobody@inner": {"DenyUsers nobody", "nobody@inner", ErrLogin},
	} {
		t.Run(host, func(t *testing.T) {
			viatest.Start(t, c.config)
			err := greetAt(t, host, open(t, "site"))
			if got, ok := errors.AsType[*Error](err); !ok || got.Kind != c.kind || got.Host != c.refusing {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestRemovalOfAChangedKeyKeepsTheOthers(t *testing.T) {
	site := viatest.Start(t)
	in := func(name string) string { return filepath.Join(site.Dir, name) }
	want := OldKey{Name: fmt.Sprintf("[127.0.0.1]:%d", site.Port), File: in("known hosts")}
	other := "elsewhere " + string(must(os.ReadFile(in("id.pub"))))
	config := fmt.Sprintf("StrictHostKeyChecking accept-new\nUserKnownHostsFile %q\n", want.File)
	if err := errors.Join(os.WriteFile(want.File, []byte(other+strings.Replace(other, "elsewhere", want.Name, 1)), 0o600),
		os.WriteFile(in("ssh_config"), append([]byte(config), must(os.ReadFile(in("ssh_config")))...), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{greetAt(t, "site", nil), open(t, "site").LogIn(t.Context())} {
		if got, ok := errors.AsType[*Error](err); !ok || got.Kind != ErrLogin || got.OldKey != want {
			t.Fatalf("got %#v", err)
		}
	}
	if said, err := exec.Command("sh", "-c", want.Removal()).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	if err, kept := greetAt(t, "site", nil), must(os.ReadFile(want.File)); err != nil || !bytes.Contains(kept, []byte(other)) {
		t.Errorf("afterwards: %v, with the keys\n%s", err, kept)
	}
}

// processesWith returns the command lines that contain a text.
func processesWith(text string) (found []string) {
	for _, file := range must(filepath.Glob("/proc/[0-9]*/cmdline")) {
		if line, _ := os.ReadFile(file); bytes.Contains(line, []byte(text)) {
			found = append(found, string(line))
		}
	}
	return found
}

func TestSurvivesCtrlCButNotTheCommand(t *testing.T) {
	const variable = "VIA_TEST_SERVER"
	if at := os.Getenv(variable); at != "" {
		actAsCommand(t, at)
		return
	}
	site := viatest.Start(t)
	command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	command.Env = append(os.Environ(), variable+"="+serve(t, greet))
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	lines := bufio.NewScanner(must(command.StdoutPipe()))
	must(command.StdinPipe())
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	lines.Scan()
	dir := lines.Text()
	syscall.Kill(-command.Process.Pid, syscall.SIGINT)
	if lines.Scan(); lines.Text() != "<nil>" || site.Logins() != 1 {
		t.Errorf("after Ctrl-C and %d logins: %s", site.Logins(), lines.Text())
	}
	command.Process.Kill()
	command.Wait()
	eventually(t, "nothing is left of "+dir, func() bool {
		_, err := os.Stat(dir)
		return err != nil && len(processesWith(dir)) == 0
	})
}

// actAsCommand uses its connection after Ctrl-C, and then waits to be killed.
func actAsCommand(t *testing.T, at string) {
	interrupted, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	defer stop()
	tunnel := open(t, "site")
	fmt.Println(filepath.Dir(must(tunnel.ready(t.Context())).socket))
	<-interrupted.Done()
	fmt.Println(greeted(t.Context(), tunnel, at))
	io.Copy(io.Discard, os.Stdin)
}

func TestANameRestsAfterATimeout(t *testing.T) {
	viatest.Start(t)
	tunnel, at := open(t, "site"), serve(t, greet)
	name := strings.Replace(at, "127.0.0.1", "localhost", 1)
	over, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if _, err := tunnel.dialName(over, must(tunnel.ready(t.Context())), name); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
	if byName, byAddress := greeted(t.Context(), tunnel, name), greeted(t.Context(), tunnel, at); byName != errNameRests ||
		byAddress != nil {
		t.Errorf("by name: %v, by address: %v", byName, byAddress)
	}
	tunnel.resting.Store(name, time.Now())
	if err := greeted(t.Context(), tunnel, name); err != nil {
		t.Errorf("after the rest: %v", err)
	}
}

func TestTheNoteAboutALaterLoginHasTwoSentences(t *testing.T) {
	for name, printed := range map[string]string{
		"a changed host key": "Offending ED25519 key in /known_hosts:1\nHost key for site has changed and you have " +
			"requested strict checking.\nHost key verification failed.",
		"too many keys": "Received disconnect from 127.0.0.1 port 22:2: Too many authentication failures",
		"no valid key":  "me@site: Permission denied (publickey).",
	} {
		dir, note := t.TempDir(), ""
		if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\necho '"+printed+"' >&2\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
		<-startMaster(Config{Host: "site", Notify: func(text string) { note = text }}, target{}, false).ended
		if !strings.Contains(note, ". To log in again") || strings.Contains(note, "..") {
			t.Errorf("%s: %q", name, note)
		}
	}
}
