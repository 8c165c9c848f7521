package page

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"muster/agent/control"
	"muster/integration/boards"
	"muster/integration/browser"
	"muster/internal/problem"
)

// What a browser shows is tried in a real one. `go test -run Browser -artifacts ./agent/page` keeps the screenshots.

// probe reports what is on the screen, now and whenever that changes. Once the test has seen enough, it opens a tile
// and has axe-core (https://github.com/dequelabs/axe-core) try whether all of it can be read by everybody.
const probe = `{ const fleet = document.getElementById("fleet");
const post = async (to, what) => (await fetch(to, {method: "POST", body: JSON.stringify(what)})).text();
const report = async () => {
	const wide = document.documentElement.scrollWidth > document.documentElement.clientWidth;
	if (await post("seen", [document.body.innerText, wide ? "too wide" : ""]) !== "enough") return;
	watch.disconnect();
	fleet.querySelector("details")?.setAttribute("open", "");
	const { violations } = await axe.run();
	await post("tried", violations.flatMap((v) => v.nodes.map((n) => v.id + ": " + n.html + "\n" + n.failureSummary)));
};
const watch = new MutationObserver(report);
watch.observe(document.body, {childList: true, subtree: true, characterData: true, attributeFilter: ["hidden"]});
report(); }`

// planting is the picture that the browser waits for. It lacks a text, which axe must find.
const planting = `<img src="held.svg" width="1">`

// window is how a browser shows the page.
type window struct {
	width int
	dark  bool
}

// browse opens the page of a board in a window and calls seen with the text on the screen until that returns true. The
// picture, which ends the browser, is held back until then.
func browse(t *testing.T, b *board, name string, win window, seen func(text string) bool) {
	t.Helper()
	name = fmt.Sprintf("%s-%d", name, win.width)
	inner, tried := open(b).handler(), make(chan struct{})
	var once sync.Mutex
	over := false
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/":
			page := httptest.NewRecorder()
			inner.ServeHTTP(page, r)
			w.Header().Set("Content-Security-Policy", page.Header().Get("Content-Security-Policy"))
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			fmt.Fprint(w, strings.Replace(page.Body.String(), "</body>", `<script src="axe.min.js"></script>`+
				`<script src="probe.js"></script>`+planting+`</body>`, 1))
		case "/axe.min.js":
			http.ServeFile(w, r, "testdata/axe/axe.min.js")
		case "/probe.js":
			w.Header().Set("Content-Type", "text/javascript")
			fmt.Fprint(w, probe)
		case "/seen":
			var text bytes.Buffer
			_, _ = text.ReadFrom(r.Body)
			if strings.Contains(text.String(), "too wide") {
				t.Errorf("%s: the page is wider than the screen", name)
			}
			once.Lock()
			defer once.Unlock()
			if !over && seen(text.String()) {
				over = true
				fmt.Fprint(w, "enough")
			}
		case "/tried":
			var violations []string
			if err := json.NewDecoder(r.Body).Decode(&violations); err != nil {
				t.Error(err)
			}
			planted := false
			for _, v := range violations {
				if strings.Contains(v, planting) {
					planted = true
				} else {
					t.Errorf("%s: %s", name, v)
				}
			}
			if !planted {
				t.Errorf("%s: axe does not find an image without a text", name)
			}
			close(tried)
		case "/live":
			if b.silent {
				w.Header().Set("Content-Type", "text/event-stream")
				return
			}
			inner.ServeHTTP(w, r)
		case "/held.svg":
			select {
			case <-tried:
			case <-r.Context().Done():
			}
			r.URL.Path = "/icon.svg"
			inner.ServeHTTP(w, r)
		default:
			inner.ServeHTTP(w, r)
		}
	}))
	defer server.Close()
	photograph(t, server.URL, name, win)
}

// photograph opens an address in a browser and keeps a picture of it. The browser must not complain of anything.
func photograph(t *testing.T, url, name string, win window) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	picture, scheme := filepath.Join(t.ArtifactDir(), name+".png"), 1
	if win.dark {
		scheme = 0
	}
	cmd := exec.CommandContext(ctx, browser.Program, "--no-sandbox", "--disable-gpu", "--enable-logging=stderr",
		"--hide-scrollbars", "--user-data-dir="+t.TempDir(), fmt.Sprintf("--window-size=%d,2000", win.width),
		fmt.Sprintf("--blink-settings=preferredColorScheme=%d", scheme), "--screenshot="+picture, url)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // with all its processes
	said, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, said)
	}
	for line := range strings.Lines(string(said)) {
		if strings.Contains(line, "CONSOLE") {
			t.Errorf("%s: the browser complains: %s", name, line)
		}
	}
	if _, err := os.Stat(picture); err != nil {
		t.Error(err)
	}
}

func needBrowser(t *testing.T) {
	t.Helper()
	boards.RequirePrograms(t, map[string]string{browser.Program: browser.Program})
}

// TestBrowserFollowsTheFleet: an open page tells that a board dies, and that it is back, without being loaded again.
func TestBrowserFollowsTheFleet(t *testing.T) {
	needBrowser(t)
	b := &board{status: four()}
	set := func(standing string) {
		b.mu.Lock()
		defer b.mu.Unlock()
		s := four()
		s.Boards[1].Standing = standing
		b.status = s
	}
	const dead = "pi-2 is offline"
	step := 0
	browse(t, b, "follows", window{width: 1000}, func(text string) bool {
		switch {
		case step == 0 && !strings.Contains(text, dead):
			set("gone")
			step++
		case step == 1 && strings.Contains(text, dead):
			set("well")
			step++
		}
		return step == 2 && !strings.Contains(text, dead)
	})
}

// TestBrowserTellsThatTheAgentIsSilent, and keeps the boards but not the verdict.
func TestBrowserTellsThatTheAgentIsSilent(t *testing.T) {
	needBrowser(t)
	browse(t, &board{status: four(), silent: true}, "silent", window{width: 360}, func(text string) bool {
		return strings.Contains(text, "No contact with pi-1") && strings.Contains(text, "pi-2") && !strings.Contains(text, "All is well")
	})
}

// TestBrowserShowsAllFleets on the screen of a computer and of a phone, by day and by night.
func TestBrowserShowsAllFleets(t *testing.T) {
	needBrowser(t)
	events := eventfulDay()
	largeFleet := func(n int) control.Status {
		s := four()
		for i := len(s.Boards); i < n; i++ {
			b := s.Boards[3]
			b.ID, b.Name = fmt.Sprint(i), fmt.Sprintf("pi-%d", i+1)
			if i%20 == 7 {
				b.Standing = "gone"
			}
			s.Boards = append(s.Boards, b)
		}
		return s
	}
	lost, founding := withoutQuorum(), four()
	founding.Cluster, founding.Members, founding.Boards = control.Cluster{}, nil, founding.Boards[:1]
	founding.Board.Why, founding.Board.WaitsFor = "1 board here, 3 are needed", []string{"two more boards"}
	idle := control.Status{Board: control.Board{Name: "pi-1", Why: "no profile", Advice: problem.Note("agent join").Advice(), Holding: true}}
	for name, status := range map[string]control.Status{"idle": idle, "four": four(), "founding": founding,
		"no-quorum": lost, "60-boards": largeFleet(60), "200-boards": largeFleet(200)} {
		for _, win := range []window{{360, true}, {1000, false}} {
			browse(t, &board{status: status, events: events}, name, win, func(text string) bool {
				return strings.Contains(text, "pi-1")
			})
		}
	}
}

// eventfulDay is one in which the leader lost its power for an hour, and a switch with four boards has just failed.
func eventfulDay() []control.Event {
	events := []control.Event{{Kind: "agent", Name: "started"}, {Kind: "writes", Name: "yes"},
		{Kind: "leader", Name: "pi-2"}, {Kind: "writes", Name: "no"}, {Kind: "writes", Name: "yes"},
		{Kind: "leader", Name: "pi-1"}, {Kind: "gone", Name: "pi-2"}, {Kind: "well", Name: "pi-2"},
		{Kind: "warning", Name: "disk/slow", Text: "a synced write takes 84 ms"}, {Kind: "gone", Name: "pi-8"},
		{Kind: "gone", Name: "pi-28"}, {Kind: "gone", Name: "pi-48"}, {Kind: "wrong", Name: "pi-3"}}
	for i, minutes := range []int{1500, 1499, 1498, 700, 698, 698, 697, 640, 300, 20, 20, 20, 5} {
		e := &events[i]
		e.Number, e.Run, e.Text = uint64(i+1), "a", cmp.Or(e.Text, e.Kind+" "+e.Name)
		e.At = time.Now().Add(-time.Duration(minutes) * time.Minute)
	}
	return events
}
