package page

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"testing"
	"time"
)

func freePort(t *testing.T, host string) netip.AddrPort {
	l, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return netip.MustParseAddrPort(l.Addr().String())
}

// TestThePageStaysPlainOnTheLoopback when it opens to other computers. TestLaptop asks from another machine.
func TestThePageStaysPlainOnTheLoopback(t *testing.T) {
	c := Config{Listen: freePort(t, "127.0.0.2"), Local: freePort(t, "127.0.0.1"), Token: "secret",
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
