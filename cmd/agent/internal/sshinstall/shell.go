package sshinstall

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"syscall"
	"time"

	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/via"
)

const (
	// loginLimit leaves time to answer the questions of ssh.
	loginLimit = 5 * time.Minute
	// stepLimit ends a step that hangs. The keepalives of ssh detect a lost connection much sooner.
	stepLimit = 30 * time.Minute
	// mostOutput is how many bytes of a host's answer are kept.
	mostOutput = 4 << 20
	// shownLines is how many of its last lines explain the failure of a program.
	shownLines = 6
)

//go:embed host.sh
var hostFunctions string

// shell is one ssh session, in which sh reads commands from its input.
//
// sh reads ahead, so the two sides alternate: nothing is sent until the host has printed the marker that ends its
// previous answer. Data therefore reaches only the program that waits for it, and is never taken for a command.
type shell struct {
	marker string
	ssh    *via.Session
	out    *bufio.Scanner
	stop   func() // ends ssh, and with it any read or write
	ended  error  // why the session is over
}

// scriptError is the failure of a command on a host that is still connected.
type scriptError struct {
	code int
	said string
}

func (e *scriptError) Error() string {
	return cmp.Or(lastLines(e.said), "exit status "+strconv.Itoa(e.code))
}

// connect logs in. If ssh ends by itself meanwhile, the error is that of [via.Session.LoginFailure].
func connect(ctx context.Context, c via.Config, tunnel *via.Tunnel) (*shell, error) {
	session, end := context.WithCancel(context.WithoutCancel(ctx))
	ssh, err := via.StartSession(session, c, tunnel)
	if err != nil {
		end()
		return nil, err
	}
	s := &shell{marker: "muster-" + rand.Text(), ssh: ssh, out: bufio.NewScanner(ssh.Out)}
	s.out.Buffer(nil, mostOutput)
	s.stop = func() {
		end()
		ssh.In.Close()
		ssh.Out.Close()
	}
	ctx, cancel := context.WithTimeout(ctx, loginLimit)
	defer cancel()
	// What comes before the first marker is the login's greeting.
	if _, err = s.send(ctx, "export LC_ALL=C; "+s.printMarker()); err != nil && ctx.Err() == nil {
		err = ssh.LoginFailure(ctx)
	}
	return s, err
}

// printMarker is the command that ends an answer with the last exit status.
func (s *shell) printMarker() string { return `printf "\n%s %s\n" ` + s.marker + ` $?` }

// printReady is the command that asks for the input of what follows it.
func (s *shell) printReady() string { return ":; " + s.printMarker() }

// defineFunctions loads host.sh. The braces make sh read all of it before it runs any.
func (s *shell) defineFunctions(ctx context.Context) error {
	_, err := s.send(ctx, "{\n"+hostFunctions+"\n}; "+s.printMarker())
	return err
}

// run runs a script, and returns its output and its errors together.
func (s *shell) run(ctx context.Context, script string) (string, error) {
	return s.send(ctx, "("+script+") </dev/null 2>&1; "+s.printMarker())
}

// feed runs a script with size bytes as its input. Whatever the script leaves unread is discarded.
func (s *shell) feed(ctx context.Context, script string, size int64, write func(io.Writer) error) (string, error) {
	_, err := s.send(ctx, fmt.Sprintf(`%s; head -c %d | ( (%s) 2>&1; code=$?; cat >/dev/null; exit $code ); %s`,
		s.printReady(), size, script, s.printMarker()))
	if err != nil {
		return "", err
	}
	return s.exchange(ctx, write)
}

// feedText is feed for a secret.
func (s *shell) feedText(ctx context.Context, script, input string) (string, error) {
	return s.feed(ctx, script, int64(len(input)), text(input))
}

func (s *shell) send(ctx context.Context, line string) (string, error) {
	return s.exchange(ctx, text(line+"\n"))
}

func text(s string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, s)
		return err
	}
}

// exchange writes to the host, and reads its answer up to the next marker. The error is a *scriptError if the marker
// has a status other than 0. After any other error the session is over.
func (s *shell) exchange(ctx context.Context, write func(io.Writer) error) (string, error) {
	if s.ended != nil {
		return "", s.ended
	}
	if ctx.Err() != nil {
		return "", s.fail(ctx, nil)
	}
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	defer context.AfterFunc(ctx, s.stop)()
	if err := write(s.ssh.In); err != nil && !errors.Is(err, syscall.EPIPE) {
		return "", s.fail(ctx, err)
	}
	var said strings.Builder
	for s.out.Scan() {
		status, marked := strings.CutPrefix(s.out.Text(), s.marker+" ")
		code, err := strconv.Atoi(status)
		switch {
		case marked && err == nil && code == 0:
			return strings.TrimSpace(said.String()), nil
		case marked && err == nil:
			return "", &scriptError{code, said.String()}
		case said.Len() < mostOutput:
			said.WriteString(s.out.Text() + "\n")
		}
	}
	return "", s.fail(ctx, s.out.Err())
}

// fail ends the session, and returns the best explanation. cause is nil if ssh has closed its output.
func (s *shell) fail(ctx context.Context, cause error) error {
	s.close()
	switch said := lastLines(s.ssh.Printed()); {
	case ctx.Err() != nil:
		s.ended = errors.New(strings.TrimSuffix("the host did not respond in time: "+said, ": "))
	case cause != nil:
		s.ended = cause
	default:
		s.ended = errors.New(cmp.Or(said, "the connection was closed"))
	}
	return s.ended
}

// close lets the host's shell exit, and ends ssh if that takes too long.
func (s *shell) close() {
	if s.ended != nil {
		return
	}
	s.ended = errors.New("the connection was closed")
	s.ssh.In.Close()
	impatient := time.AfterFunc(2*time.Second, s.stop)
	s.ssh.Wait()
	impatient.Stop()
	s.stop()
}

// lastLines turns the end of a program's output into one line that is safe to show.
func lastLines(said string) string {
	lines := strings.Split(strings.TrimSpace(said), "\n")
	return output.OneLine(strings.Join(lines[max(0, len(lines)-shownLines):], "\n"))
}
