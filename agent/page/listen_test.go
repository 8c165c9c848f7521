package page

import (
	"context"
	"net/http"
	"net/netip"
	"testing"
	"time"

	"muster/internal/testport"
)

// TestThePageStaysPlainOnTheLoopback when it opens to other computers. TestLaptop asks from another machine.
func TestThePageStaysPlainOnTheLoopback(t *testing.T) {
	c := Config{Listen: testport.Next(), Local: testport.Next(), Token: "secret",
		Files: func() (Files, error) { return Files{}, nil }}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { New(c, &board{status: four()}).Run(ctx); close(ended) }()
	defer func() { cancel(); <-ended }()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, at := range []netip.AddrPort{c.Listen, c.Local} {
		for host, want := range map[string]int{at.String(): 200, "evil.example": 421} {
			req, _ := http.NewRequest(http.MethodGet, "http://"+at.String()+"/metrics", nil)
			req.Host = host
			resp, err := client.Do(req)
			for end := time.Now().Add(20 * time.Second); err != nil && time.Now().Before(end); {
				time.Sleep(10 * time.Millisecond)
				resp, err = client.Do(req)
			}
			if err != nil {
				t.Fatal(err)
			}
			if resp.Body.Close(); resp.StatusCode != want {
				t.Errorf("%s as %s: %s, want %d", at, host, resp.Status, want)
			}
		}
	}
}
