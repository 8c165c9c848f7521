package memlimit

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"google.golang.org/grpc/codes"
)

// LimitJSON returns the entries for embed.Config.UserHandlers that limit the size of a request to the JSON gateway.
//
// The gateway buffers a request of any size before etcd checks it. That buffer doubles, so it can exhaust the memory
// between two runs of the [Shedder]. The streams /v3/watch and /v3/lease/keepalive are exempt, because their bodies
// carry any number of requests.
func LimitJSON(maxRequestBytes int64) map[string]http.Handler {
	// Base64 adds a third, and some encoders escape its slashes, which can double that.
	limit := 3 * maxRequestBytes
	tooLarge := fmt.Errorf("muster: the request is larger than the limit of %d KiB. Store smaller values, or raise "+
		"etcd.max_request_size in the profile", maxRequestBytes>>10)
	limited := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > limit {
			refuseJSON(w, r, tooLarge)
			return
		}
		r = r.WithContext(r.Context()) // a copy, because the server still needs the original body
		r.Body = &limitedBody{r.Body, limit, tooLarge}
		toGateway(w, r)
	})
	return map[string]http.Handler{
		"POST /v3/{service}/{method}":           limited,
		"POST /v3/{service}/{subject}/{method}": limited,
		"POST /v3/lease/keepalive":              http.HandlerFunc(toGateway),
	}
}

// refuseJSON answers with the codes that the gateway uses for a message that is too large.
func refuseJSON(w http.ResponseWriter, r *http.Request, why error) {
	discard(r.Body)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusTooManyRequests)
	fmt.Fprintf(w, `{"code":%d,"message":%q}`, codes.ResourceExhausted, why)
}

// discard reads the rest of a refused request, because many clients read no response until they have sent everything.
func discard(body io.Reader) { _, _ = io.Copy(io.Discard, body) }

// limitedBody limits a request that does not state its length. The gateway passes the error on to the client.
type limitedBody struct {
	io.ReadCloser
	left     int64
	tooLarge error
}

func (b *limitedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if b.left -= int64(n); b.left < 0 {
		discard(b.ReadCloser)
		return 0, b.tooLarge
	}
	return n, err
}

// toGateway passes a request on. etcd does not export the gateway's handler, so the request goes through the server
// again, with the slashes after /v3/ escaped. It then matches none of LimitJSON's patterns, while the gateway routes by
// the unescaped path. A client could do the same, so the limit guards against mistakes, not against attacks.
func toGateway(w http.ResponseWriter, r *http.Request) {
	again := r.Clone(r.Context())
	again.URL.RawPath = "/v3/" + url.PathEscape(strings.TrimPrefix(r.URL.Path, "/v3/"))
	clear(w.Header()) // etcd adds its CORS headers again
	r.Context().Value(http.ServerContextKey).(*http.Server).Handler.ServeHTTP(w, again)
}
