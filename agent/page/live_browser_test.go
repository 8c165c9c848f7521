package page

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"testing"

	"muster/agent/control"
	"muster/integration/browser"
)

func (b *board) set(s control.Status) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.status = s
}

// onAPhone opens a page in a small window.
func onAPhone(t *testing.T, page http.Handler) browser.Tab {
	t.Helper()
	needBrowser(t)
	t.Parallel()
	server := httptest.NewServer(page)
	t.Cleanup(server.Close)
	return browser.Start(t, nil).Open(server.URL, 360, 400)
}

const (
	withoutVerdict = `!/All is well|working/.test(document.body.innerText) && /^No contact with pi-1 since .*\d:\d\d/.test(document.title)`
	noticeInView   = `document.elementFromPoint(180, 30).closest("[role=alert]")?.innerText.includes(document.title)`
	withVerdict    = `/All is well/.test(document.body.innerText) && !/No contact/.test(document.body.innerText) && document.title === "lab"`
)

// A browser gives a stream up for good if a reconnection gets an HTTP error.
func TestBrowserReconnectsAfterARefusal(t *testing.T) {
	for _, code := range []int{http.StatusUnauthorized, http.StatusBadGateway} {
		t.Run(strconv.Itoa(code), func(t *testing.T) {
			inner := open(&board{status: four()}).handler()
			var refuses atomic.Bool
			refuses.Store(true)
			tab := onAPhone(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/live" && refuses.Load() {
					http.Error(w, "no", code)
					return
				}
				inner.ServeHTTP(w, r)
			}))
			tab.Await(withoutVerdict)
			refuses.Store(false)
			tab.Await(withVerdict)
		})
	}
}

// The stream stays open here, as it does after a power cut.
func TestBrowserDropsTheVerdictOfASilentBoard(t *testing.T) {
	b := &board{status: four()}
	tab := onAPhone(t, open(b).handler())
	tab.Await(withVerdict)
	tab.Eval(`scrollTo(0, 1e4)`)
	func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		tab.Await(withoutVerdict)
		tab.Must("scrollY > 0 && " + noticeInView)
		tab.Photograph("silent")
	}()
	tab.Await(withVerdict)
	// Nothing changes from here on, so only the heartbeat renews the time of the last contact.
	tab.Eval(`window.first = heard, window.stream = feed`)
	tab.Await(`heard - first > 9000 && feed === stream && ` + withVerdict)
}

func TestBrowserUpdatesAroundTheReader(t *testing.T) {
	b := &board{status: four()}
	tab := onAPhone(t, open(b).handler())
	tab.Eval(`const tile = (name) => document.getElementById("board-" + name);
		const regions = [...document.querySelectorAll("main [role=alert]")];
		tile("pi-4").open = tile("pi-3").open = true;
		tile("pi-3").firstElementChild.focus();`)
	b.set(withoutQuorum())
	tab.Await(`document.title.startsWith("Writes stopped") && !` + browser.Shows("All is well"))
	tab.Must(`tile("pi-2").className === "gone" && tile("pi-3").open && tile("pi-4").open && !tile("pi-2").open`)
	tab.Must(`document.activeElement.parentElement === tile("pi-3")`)
	// A screen reader announces only what appears in a region that was there before.
	tab.Must(`regions.some((r) => r.isConnected && r.innerText.includes("No quorum"))`)

	// Each update moves the focused tile.
	for i, standing := range []string{"well", "gone"} {
		tab.Eval(`scrollTo(0, 1e4)`)
		s := withoutQuorum()
		s.Boards[1].Standing, s.Boards[2].Version = standing, new(fmt.Sprint("v", i))
		b.set(s)
		tab.Await(browser.Shows(*s.Boards[2].Version))
		tab.Must(`document.activeElement.parentElement === tile("pi-3") && tile("pi-3").firstElementChild.getBoundingClientRect().bottom < 0`)
	}
}

func TestBrowserKeepsTheSelection(t *testing.T) {
	b := &board{status: four()}
	tab := onAPhone(t, open(b).handler())
	tab.Eval(`const tile = document.getElementById("board-pi-4");
		tile.open = true;
		tile.firstElementChild.focus();
		getSelection().selectAllChildren(tile.querySelector("dd"));`)
	b.set(withoutQuorum())
	tab.Await(browser.Shows("No quorum"))
	tab.Must(`getSelection().toString() === "10.0.0.4"`)
}
