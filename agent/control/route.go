package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// Route describes a request of type In and its response of type Out. A [Client] and a [Server] both work from it, so
// they cannot disagree. In travels as a JSON body, unless it is [None] or the route has params.
type Route[In, Out any] struct {
	route
	params *params[In]
}

// None is the type of a request without arguments, or of a response without a result.
type None struct{}

// Command is a route that has neither arguments nor a result.
type Command = Route[None, None]

// route is the part of a [Route] that does not depend on its types.
type route struct {
	pattern string // the method and the path, as for an http.ServeMux
	flag    string // a query parameter that selects this route among those with the same pattern
	who     audience

	limit    int64 // of a JSON body, in bytes; 0 means maxRequest
	optional bool  // the body is left out if it has no keys
	silent   bool  // a successful response has no body
	waits    bool  // only the caller's context limits the request, and not the client's timeout
	cleanup  bool  // the request is sent even if the caller's context has ended, and gets releaseTime

	// The remaining fields apply to requests from laptops.
	verb       string // the command's name in the event log, or "" if the route changes nothing or only continues a command
	cancelVerb string // takes the place of verb if the body sets "cancel"
	checks     bool   // the request is a dry run if its body sets "check"
	upload     bool   // the body may be large, and is streamed
	goesOn     bool   // the operation continues if the connection breaks
}

// audience says who may use a route.
type audience int

const (
	// boardOnly routes are only on the control socket. This is the default, so a new route is closed to everybody else.
	boardOnly audience = iota
	// laptops routes are on the control socket, and open to other machines while the [Doorkeeper] admits their secret.
	laptops
	// everyone routes only read, and reveal no secrets. They are on both sockets, and open to every machine that has
	// completed the handshake.
	everyone
	// visitors routes are like everyone routes, but on neither socket.
	visitors
)

// The size limits of JSON bodies. maxRollout is twice the size of the largest profile, and maxHistory is several times
// the size of a history with the longest list of certificates.
const maxRequest, maxRollout, maxHistory = 16 << 10, 128 << 10, 1 << 20

// params converts between a request and the parameters of its URL. The parameter "name" stands for {name} in the path.
type params[In any] struct {
	write func(In) url.Values
	read  func(url.Values) (In, error)
}

// oneParam carries a request that is a single string.
func oneParam(key string) *params[string] {
	return &params[string]{
		func(value string) url.Values { return url.Values{key: {value}} },
		func(v url.Values) (string, error) { return v.Get(key), nil },
	}
}

// hasBody reports whether the request travels as JSON. A route with a limit sends a body even for None.
func (r Route[In, Out]) hasBody() bool {
	_, none := any(*new(In)).(None)
	return r.params == nil && (!none || r.limit > 0)
}

func (r Route[In, Out]) encode(in In) (url.Values, io.Reader, error) {
	if r.params != nil {
		return r.params.write(in), nil, nil
	}
	body, err := json.Marshal(in)
	if err != nil {
		return nil, nil, fmt.Errorf("internal error: cannot encode the request %s to the agent: %w", r.pattern, err)
	}
	if !r.hasBody() || r.optional && string(body) == "{}" {
		return nil, nil, nil
	}
	return nil, bytes.NewReader(body), nil
}

func (r Route[In, Out]) decode(w http.ResponseWriter, req *http.Request) (in In, err error) {
	if r.params != nil {
		values := req.URL.Query()
		values.Set("name", req.PathValue("name"))
		return r.params.read(values)
	}
	if r.hasBody() {
		err = json.NewDecoder(http.MaxBytesReader(w, req.Body, cmp.Or(r.limit, maxRequest))).Decode(&in)
	}
	if r.optional {
		return in, nil
	}
	return in, err
}

func (r route) newRequest(ctx context.Context, values url.Values, body io.Reader) (*http.Request, error) {
	method, path, _ := strings.Cut(r.pattern, " ")
	name := values.Get("name")
	// These names would lead to a path that the agent does not have, and the agent would seem to be too old.
	if strings.Contains(path, "{name}") && slices.Contains([]string{"", ".", ".."}, name) {
		return nil, fmt.Errorf("%q is not a name; check the command's arguments", name)
	}
	path = strings.Replace(path, "{name}", url.PathEscape(name), 1)
	query := url.Values{}
	maps.Copy(query, values)
	if query.Del("name"); r.flag != "" {
		query.Set(r.flag, "")
	}
	if r.who == everyone {
		ctx = context.WithValue(ctx, mayRead{}, true)
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, body)
	if err != nil {
		return nil, fmt.Errorf("cannot build the request %s to the agent: %w", path, err)
	}
	req.URL.RawQuery = query.Encode()
	return req, nil
}
