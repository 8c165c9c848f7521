package start

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/program"
	"muster/internal/rollout"
	"muster/profiles"
)

// TestMain lets the test binary stand in for the agent that a demo starts.
func TestMain(m *testing.M) {
	if os.Getenv(clitest.FakeVariable) != "" {
		os.Exit(fakeMain(os.Args[1:]))
	}
	os.Exit(m.Run())
}

// fakeMain is the stand-in: a demo is real, its boards are not.
func fakeMain(args []string) int {
	switch {
	case args[0] == "demo":
		g := &Group{App: cli.New(os.Environ(), os.Stdin, os.Stdout, os.Stderr)}
		p := program.Program{App: g.App, Groups: []program.Group{{ID: "start", Commands: g.Commands}}}
		return p.Run(context.Background(), args)
	case args[0] == "etcd": // lives as long as its agent, even after a request to stop
		signal.Ignore(syscall.SIGTERM)
		_, _ = io.Copy(io.Discard, os.Stdin)
		return 0
	case args[0] == "join":
		return fakeBoard(args)
	case slices.Contains(args, "apply"):
		return fakeApply(args)
	case slices.Contains(args, "resume"):
		if os.Remove(failureFile(args)) != nil {
			return 1
		}
		return 0
	default:
		return fakeEtcdctl(args)
	}
}

func flagValue(args []string, name string) string {
	return args[slices.Index(args, name)+1]
}

// fakeBoard answers as a board of a fleet of four that was founded at once. It
// has a child, as an agent with etcd has.
func fakeBoard(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if os.Getenv("FAKE_BOARDS") == "crash" && flagValue(args, "--name") == "board-2" {
		fmt.Println("the card is damaged")
		return 7
	}
	child := exec.Command(os.Args[0], "etcd")
	child.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	pipe, err := child.StdinPipe()
	if err != nil || child.Start() != nil {
		return 1
	}
	l, err := listenAgain(control.SocketPath(flagValue(args, "--run-dir")))
	if err != nil {
		fmt.Println(err)
		return 1
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		agenttest.Handler(&agenttest.Agent{Statuses: []control.Status{fakeStatus(args)}}).ServeHTTP(w, r)
	})}
	go func() { _ = server.Serve(l) }()
	ended, end := context.WithCancel(ctx)
	go func() { cli.Drain(ended, os.Stdin); end() }()
	<-ended.Done()
	_ = server.Close()
	if os.Getenv("FAKE_BOARDS") == "orphans" {
		return 0 // and the child is left behind, as by a crash
	}
	_ = pipe.Close()
	_ = child.Wait()
	return 0
}

// listenAgain takes over the socket that a killed process left.
func listenAgain(path string) (net.Listener, error) {
	_ = os.Remove(path)
	return net.Listen("unix", path)
}

func fakeStatus(args []string) control.Status {
	s := agenttest.Healthy()
	s.Board.Name, s.Board.Address = flagValue(args, "--name"), new(flagValue(args, "--address"))
	if s.Board.Name == "board-4" {
		s.Board.Role, s.Board.State = "standby", "join/standby"
	}
	// Board 1 leads while it is on, then board 2.
	s.Cluster.Leader = new("board-2")
	if c, err := net.Dial("unix", control.SocketPath(filepath.Join(flagValue(args, "--run-dir"),
		"../../board-1/run"))); err == nil {
		_ = c.Close()
		s.Cluster.Leader = new("board-1")
	}
	if why, err := os.ReadFile(failureFile(args)); err == nil {
		s.Rollout = &control.Rollout{State: rollout.Stopped, Text: string(why)}
	}
	if os.Getenv("FAKE_BOARDS") == "waiting" {
		s = agenttest.Founding()
	}
	return s
}

func failureFile(args []string) string {
	return filepath.Join(flagValue(args, "--run-dir"), "../../failure")
}

// fakeApply fails, as the health gate does, if the last board cannot listen on the profile's page port.
func fakeApply(args []string) int {
	text, _ := io.ReadAll(os.Stdin)
	p, err := profiles.Parse("-", text)
	if err != nil {
		return exit.BadUsage
	}
	fmt.Printf("KEY NOW NEW\n   0.1s  board-4 takes %d operations\n", p.Etcd.MaxTxnOps)
	if p.Page.Port() == 7980 {
		return exit.Done
	}
	last := netip.MustParseAddr(p.Discovery.Seeds[0].Host).Next().Next().Next()
	if _, err := net.Listen("tcp", netip.AddrPortFrom(last, p.Page.Port()).String()); err == nil {
		return exit.Done
	}
	_ = os.WriteFile(failureFile(args), []byte("failed on board-4"), 0o600)
	return exit.Failed
}

// fakeEtcdctl keeps one value in a file of the demo's folder.
func fakeEtcdctl(args []string) int {
	file := filepath.Join(flagValue(args, "--run-dir"), "../../value")
	if i := slices.Index(args, "put"); i >= 0 {
		if os.WriteFile(file, []byte(args[i+2]), 0o600) != nil {
			return 1
		}
		return 0
	}
	data, err := os.ReadFile(file)
	if err != nil {
		return 1
	}
	fmt.Println(string(data))
	return 0
}

// processesOf returns the living processes that have a test's ID in their environment.
func processesOf(testID string) []string {
	var found []string
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err == nil && slices.Contains(strings.Split(string(data), "\x00"), clitest.FakeVariable+"="+testID) {
			line, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "cmdline"))
			found = append(found, strings.ReplaceAll(string(line), "\x00", " "))
		}
	}
	return found
}

// untilLine reads until a line holds the text; it returns what was read.
func untilLine(r *bufio.Reader, text string) (string, error) {
	var all strings.Builder
	for {
		line, err := r.ReadString('\n')
		all.WriteString(line)
		if err != nil || strings.Contains(line, text) {
			return all.String(), err
		}
	}
}
