package diagnosis

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/browser"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

// TestPage_FromHealthyToNoQuorum reads a real fleet's page after a board has left and after two voters have died.
// `go test -artifacts` keeps the screenshots.
func TestPage_FromHealthyToNoQuorum(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{browser.Program: browser.Program, "busybox": "busybox"})
	f := fleet.New(t, 6)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 6, Voters: 3})
	b, leaver := c.Leader, c.Standbys[0]
	var page string

	f.Must(leaver, "agent", "leave", "--yes")
	leaver.PowerCut()
	f.Eventually("the metrics count the board as left", fleet.PageShows(b, "metrics", &page,
		`muster_boards{standing="left"} 1`, `muster_boards{standing="gone"} 0`))
	f.Eventually("all is well", fleet.PageShows(b, "", &page, "<span>working", "5 healthy", "the cluster accepts writes",
		`id="board-`+leaver.Hostname+`" class="left"`))
	if strings.Contains(page, `id="repair"`) {
		t.Errorf("a healthy fleet has something to repair:\n%s", page)
	}
	photograph(t, b, "healthy", 900)

	for _, follower := range c.Followers {
		boards.Vanish(follower)
	}
	dead := []string{c.Followers[0].Hostname, c.Followers[1].Hostname}
	slices.Sort(dead)
	headline := "<h2>No quorum: writes have stopped on this board until " + strings.Join(dead, " or ") + " is back"
	for _, on := range []*boards.Board{c.Standbys[1], b} {
		f.Eventually("the outage is the headline", fleet.PageShows(on, "", &page, headline, strings.Join(dead, " and ")+" are offline"))
	}
	f.Within(2*fleet.Patience).Eventually("the timeline has the outage",
		fleet.PageShows(b, "", &page, "Stopped on this board since",
			strings.Join(dead, ", ")+":</b> Offline since"))
	photograph(t, b, "noquorum", 1300)
}

// photograph takes screenshots of a board's page as a phone and a computer show it.
func photograph(t *testing.T, b *boards.Board, name string, computerHeight int) {
	t.Helper()
	chromium := browser.Start(t, b.InNetwork)
	for width, height := range map[int]int{360: 2100, 1280: computerHeight} {
		chromium.Open(fleet.OwnPage, width, height).Photograph(fmt.Sprintf("%s-%d", name, width))
	}
}

// working holds while the page shows a working fleet. On a busy machine the verdict may still mention a slow disk.
const working = `/Writes\nworking[^]*4 boards: 4 healthy/.test(document.body.innerText)`

// TestPage_NeverShowsAnOldVerdict keeps a board's page open on a laptop, both through a tunnel and over TLS, while that
// board and a second voter lose their links and their power.
func TestPage_NeverShowsAnOldVerdict(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{browser.Program: browser.Program})
	f := fleet.New(t, 5)
	laptop, on := f.Board(5), f.Boards()[:4]
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Page: "0.0.0.0:7980"}, on...)
	b, second := c.Followers[0], c.Followers[1]
	f.Tunnel(laptop, b, "7980")
	chromium := browser.Start(t, laptop.InNetwork)
	secure := chromium.Open(strings.TrimSpace(f.Must(b, "agent", "page")), 360, 700)
	secure.Must(`location.protocol === "https:"`)
	tabs := []browser.Tab{secure, chromium.Open("http://localhost:7980/", 1280, 900)}
	current := func(tabs ...browser.Tab) {
		t.Helper()
		for _, tab := range tabs {
			f.Within(2*fleet.Patience).Eventually("the verdict is shown", tab.Holds(`document.title === "lab" &&`+working))
			tab.Must(`!/(Offline|Stopped on this board|a quorum|attention) since/.test(document.body.innerText)`)
		}
	}
	stale := func(tabs ...browser.Tab) {
		t.Helper()
		for _, tab := range tabs {
			tab.Await(fmt.Sprintf(`document.title.startsWith("No contact with %s since") && !/All is well|Writes\nworking/.test(document.body.innerText)`,
				b.Hostname))
			tab.Must(`document.elementFromPoint(180, 40).closest("[role=alert]")?.innerText.includes(document.title)`)
		}
	}
	current(tabs...)
	secure.Eval(`scrollTo(0, 1e4)`)

	b.Unplug()
	second.Unplug()
	stale(tabs...)
	secure.Photograph("stale-360")
	tabs[1].Photograph("stale-1280")
	b.Plug()
	second.Plug()
	current(tabs...)

	// A gap that began at the board's last event would now exceed two minutes, and be worded as "from … to …".
	time.Sleep(90 * time.Second)
	cut := time.Now()
	boards.Vanish(b, second)
	stale(tabs...)
	time.Sleep(time.Until(cut.Add(37 * time.Second))) // the length of the fault
	b.PowerOn()
	second.PowerOn()
	f.Return(b, second)
	current(secure)
	secure.Await(`/Writes:.*(No data|most recently) for ([3-5]\d seconds|[12] minute)/.test(document.body.innerText)`)
	chromium.Open(strings.TrimSpace(f.Must(b, "agent", "page")), 1280, 1100).Photograph("gap-1280")

	// A board that closes its sockets.
	f.StopAgent(b)
	stale(secure)
	f.Start(b)
	current(secure)
}

// TestPage_TheTimelineAgreesWithTheHeadline while two voters go, return, and go again just before they have been back
// for a minute.
func TestPage_TheTimelineAgreesWithTheHeadline(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{browser.Program: browser.Program})
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	b := c.Standbys[0]
	tab, patiently := browser.Start(t, b.InNetwork).Open(fleet.OwnPage, 360, 1900), f.Within(3*fleet.Patience)
	cut := func() {
		t.Helper()
		tab.Eval(`getSelection().selectAllChildren(document.querySelector("footer"))`)
		boards.Vanish(c.Followers...)
		patiently.Eventually("the outage is the headline", tab.Holds(`document.querySelector(".outage")`))
		tab.Must(`/Writes: [^.]* since/.test(document.body.innerText) && !/[34] healthy/.test(document.body.innerText)`)
		tab.Must(`getSelection().toString().startsWith("Reported by")`)
	}
	events := func(kind string) (n int) {
		var all []struct{ Kind string }
		if err := json.Unmarshal([]byte(f.Must(b, "agent", "events", "-o", "json")), &all); err != nil {
			t.Fatal(err)
		}
		return len(slices.DeleteFunc(all, func(e struct{ Kind string }) bool { return e.Kind != kind }))
	}
	recorded := func(kind string, want int) func(context.Context) error {
		return func(context.Context) error {
			if n := events(kind); n < want {
				return fmt.Errorf("%d events of the kind %s", n, kind)
			}
			return nil
		}
	}
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	f.Must(c.Followers[0], "agent", "snapshot", "save")
	patiently.Eventually("all is well", tab.Holds(working+" && "+browser.Shows("revision 2, taken")))
	cut()
	patiently.Eventually("both are recorded as offline", recorded("gone", 2))
	tab.Must(`/taken .* ago/.test(document.querySelector(".backups").innerText)`)
	tab.Photograph("outage-360")
	for _, voter := range c.Followers {
		voter.PowerOn()
	}
	f.Return(c.Followers...)
	patiently.Eventually("all is well again", tab.Holds(working))
	tab.Must(`/Offline for/.test(document.body.innerText) && !/ since \d/.test(document.querySelector(".day").innerText)`)
	tab.Photograph("back-360")

	time.Sleep(47 * time.Second) // the time between the faults
	before := events("well")
	cut()
	patiently.Eventually("both are recorded as offline again", recorded("gone", 4))
	if after := events("well"); before < 2 || after != before {
		t.Errorf("%d recoveries were recorded before the second outage, and %d during it", before, after-before)
	}
}
