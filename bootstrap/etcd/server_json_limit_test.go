package etcd

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestOversizedJSONIsNotBuffered(t *testing.T) {
	start := func(gateway bool, maxRequestBytes int64) string {
		config := members(t, 1, TLSFiles{})[0]
		config.Gateway, config.MaxRequestBytes = gateway, maxRequestBytes
		spawnAll(t, []Config{config})
		return config.ClientURL
	}
	usual, raised, off := start(true, 0), start(true, 8<<20), start(false, 0)
	put := func(value string) *strings.Reader { return strings.NewReader(`{"key":"aw==","value":"` + value + `"}`) }
	huge := strings.Repeat("x", 8<<20)
	// Blanks make a request long without making it large for etcd, which would accept it.
	padded := strings.Repeat(" ", 6<<20) + "{}"
	for name, tt := range map[string]struct {
		url    string
		body   io.Reader
		status int
		want   string
	}{
		"the largest value, with escapes": {usual + "/v3/kv/put", put(strings.Repeat(`\/`, 2_090_000)), 200, `"revision"`},
		"a little too large":              {usual + "/v3/kv/put", put(huge[:2_200_000]), 400, "etcdserver: request is too large"},
		"far too large":                   {usual + "/v3/kv/put", put(huge), 429, `"code":8,"message":"muster: `},
		"after following the advice":      {raised + "/v3/kv/put", put(huge), 200, `"revision"`},
		"under the old prefix":            {usual + "/v3beta/kv/put", put(huge), 429, "Store smaller values"},
		"with a longer path":              {usual + "/v3/auth/user/add", put(huge), 429, "Store smaller values"},
		"of unknown length":               {usual + "/v3/kv/put", io.MultiReader(put(huge)), 400, "Store smaller values"},
		"a stream, which has no end":      {usual + "/v3/lease/keepalive", strings.NewReader(padded), 200, `"result"`},
		"without the gateway":             {off + "/v3/kv/put", put(huge), 404, "not found"},
		"an unknown path":                 {usual + "/v3/kv/a%20b%2F%25", put(""), 404, "Not Found"},
	} {
		t.Run(name, func(t *testing.T) {
			request, _ := http.NewRequestWithContext(soon(t), http.MethodPost, tt.url, tt.body)
			request.Header.Set("Expect", "100-continue") // as curl does
			transport := &http.Transport{ExpectContinueTimeout: time.Minute}
			defer transport.CloseIdleConnections()
			response, err := transport.RoundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			body, _ := io.ReadAll(response.Body)
			if response.StatusCode != tt.status || !strings.Contains(string(body), tt.want) {
				t.Errorf("got %d %s, want %d with %s", response.StatusCode, body, tt.status, tt.want)
			}
			if origins := response.Header.Values("Access-Control-Allow-Origin"); len(origins) != 1 {
				t.Errorf("allowed origins: %q, but a browser accepts only one", origins)
			}
		})
	}
}
