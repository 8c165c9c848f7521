// Package browser drives a real Chromium through its DevTools protocol
// (https://chromedevtools.github.io/devtools-protocol/). The protocol runs over two pipes, so it keeps working when a
// test cuts the browser's network.
package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// Program is the browser's command, and its Debian package.
const Program = "chromium-headless-shell"

// patience is long enough for the browser to start on a busy machine.
const patience = 2 * time.Minute

// Browser is one running Chromium. Only the test's own goroutine may use it.
type Browser struct {
	t        *testing.T
	to, from *os.File
	replies  *bufio.Reader
	calls    int
}

// Tab is one open page.
type Tab struct {
	browser *Browser
	session string
}

// Start runs a browser until the test ends. It accepts any certificate. within starts the process, for example in a
// board's network, and may be nil.
func Start(t *testing.T, within func(start func() error) error) *Browser {
	t.Helper()
	requests, to, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer requests.Close()
	from, replies, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer replies.Close()
	cmd := exec.Command(Program, "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--no-proxy-server",
		"--ignore-certificate-errors", "--remote-debugging-pipe", "--user-data-dir="+t.TempDir())
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{requests, replies}, &syscall.SysProcAttr{Setpgid: true}
	if within == nil {
		within = func(start func() error) error { return start() }
	}
	if err := within(cmd.Start); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // with all its processes
		_, _, _ = cmd.Wait(), to.Close(), from.Close()
	})
	return &Browser{t: t, to: to, from: from, replies: bufio.NewReader(from)}
}

// reply has the fields of all results that this package reads.
type reply struct {
	TargetID, SessionID, ErrorText string
	Data                           []byte
	Result                         struct{ Value json.RawMessage }
	ExceptionDetails               json.RawMessage
}

// call sends a command whose parameters are JSON, and returns its result.
func (b *Browser) call(session, method, parameters string) reply {
	b.t.Helper()
	b.calls++
	request, err := json.Marshal(struct {
		ID      int             `json:"id"`
		Session string          `json:"sessionId,omitempty"`
		Method  string          `json:"method"`
		Params  json.RawMessage `json:"params"`
	}{b.calls, session, method, json.RawMessage(parameters)})
	if err == nil {
		_, err = b.to.Write(append(request, 0))
	}
	if err == nil {
		err = b.from.SetReadDeadline(time.Now().Add(patience))
	}
	for err == nil {
		var text []byte
		var answer struct {
			ID     int
			Result reply
			Error  json.RawMessage
		}
		if text, err = b.replies.ReadBytes(0); err == nil {
			err = json.Unmarshal(text[:len(text)-1], &answer)
		}
		switch {
		case answer.ID != b.calls: // an event
		case answer.Error != nil, answer.Result.ErrorText != "", answer.Result.ExceptionDetails != nil:
			err = fmt.Errorf("%s", text)
		default:
			return answer.Result
		}
	}
	b.t.Fatalf("%s %s: %v", method, parameters, err)
	return reply{}
}

// Open loads an address in a new tab of that size, and waits until its scripts have run.
func (b *Browser) Open(url string, width, height int) Tab {
	b.t.Helper()
	target := b.call("", "Target.createTarget", `{"url": "about:blank"}`).TargetID
	tab := Tab{b, b.call("", "Target.attachToTarget", fmt.Sprintf(`{"targetId": %q, "flatten": true}`, target)).SessionID}
	b.call(tab.session, "Emulation.setDeviceMetricsOverride",
		fmt.Sprintf(`{"width": %d, "height": %d, "deviceScaleFactor": 1, "mobile": false}`, width, height))
	b.call(tab.session, "Page.navigate", fmt.Sprintf(`{"url": %q}`, url))
	tab.Await(`location.href !== "about:blank" && document.readyState === "complete"`)
	return tab
}

// Eval runs JavaScript in the page, and returns the value of its last statement as JSON.
func (tab Tab) Eval(script string) string {
	tab.browser.t.Helper()
	quoted, _ := json.Marshal(script) // a string always has a JSON form
	return string(tab.browser.call(tab.session, "Runtime.evaluate",
		fmt.Sprintf(`{"expression": %s, "returnByValue": true}`, quoted)).Result.Value)
}

// Holds returns a probe that fails, with what the page shows, unless a JavaScript expression is true.
func (tab Tab) Holds(condition string) func(context.Context) error {
	return func(context.Context) error {
		if tab.Eval("Boolean("+condition+")") == "true" {
			return nil
		}
		return fmt.Errorf("want %s, but the page shows %s", condition,
			tab.Eval(`document.title + ": " + document.body?.innerText`))
	}
}

// Must fails the test unless a JavaScript expression is true now.
func (tab Tab) Must(condition string) {
	tab.browser.t.Helper()
	if err := tab.Holds(condition)(tab.browser.t.Context()); err != nil {
		tab.browser.t.Error(err)
	}
}

// Await waits until a JavaScript expression is true. Half a minute is far less than TCP takes to notice a dead peer.
func (tab Tab) Await(condition string) {
	t := tab.browser.t
	t.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(100 * time.Millisecond) {
		if err := tab.Holds(condition)(t.Context()); err == nil {
			return
		} else if time.Now().After(end) {
			t.Fatal(err)
		}
	}
}

// Shows returns the condition that a text is rendered somewhere on the page.
func Shows(text string) string { return fmt.Sprintf("document.body.innerText.includes(%q)", text) }

// Photograph keeps a picture of the window among the test's artifacts.
func (tab Tab) Photograph(name string) {
	t := tab.browser.t
	t.Helper()
	picture := tab.browser.call(tab.session, "Page.captureScreenshot", "{}").Data
	if err := os.WriteFile(filepath.Join(t.ArtifactDir(), name+".png"), picture, 0o644); err != nil {
		t.Error(err)
	}
}
