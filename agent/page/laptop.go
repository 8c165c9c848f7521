package page

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"net"
	"net/http"
	"strings"
)

// ServePrivate serves the dashboard to one user of this computer, on a free port of 127.0.0.1, until ctx ends. It passes
// the URL, which is a secret, to announce. An error of read is shown in place of the fleet.
func ServePrivate(ctx context.Context, read func(context.Context) (Report, error), announce func(url string) error) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer l.Close()
	token := rand.Text()
	if err := announce(fmt.Sprintf("http://%s/%s/", l.Addr(), token)); err != nil {
		return err
	}
	reports := latest[Report]{ask: read}
	d := dashboard{admits: func(*http.Request) bool { return true }, look: func(ctx context.Context) fleet {
		report, err := reports.status(ctx)
		if err != nil {
			return fleet{Private: true, Problem: err.Error()}
		}
		f := report.look()
		f.Private = true
		return f
	}}
	return serveHTTP(ctx, l, below(token, d.routes()))
}

// below serves next under /token/, and nothing elsewhere. A cookie would not do: a browser sends it to every port of
// 127.0.0.1, and so to the servers of other users.
func below(token string, next http.Handler) http.Handler {
	next = http.StripPrefix("/"+token, next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		protect(w.Header())
		switch given, _, slash := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/"); {
		case !byAddress(r.Host):
			http.Error(w, wrongHost, http.StatusMisdirectedRequest)
		case subtle.ConstantTimeCompare([]byte(given), []byte(token)) != 1:
			http.Error(w, `the access token is missing or wrong: open the full URL that "agent page --serve" printed`, http.StatusForbidden)
		case !slash: // the links are relative
			http.Redirect(w, r, "/"+token+"/", http.StatusSeeOther)
		default:
			next.ServeHTTP(w, r)
		}
	})
}
