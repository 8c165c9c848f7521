package alert

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// patience is the limit where a test does not wait for it.
const patience = time.Minute

// TestRequest uses the documented answers of Healthchecks and Uptime Kuma.
func TestRequest(t *testing.T) {
	const path = "/api/push/Ab%2Fc?status=up&msg=OK&ping="
	for _, c := range []struct {
		status int
		body   string
		want   Outcome
	}{
		{200, "OK", Outcome{}},
		{200, `{"ok":true}`, Outcome{}},
		{204, "", Outcome{}},
		{200, strings.Repeat("a large page ", 1<<16), Outcome{}},
		{200, "\ufeff\n<!DOCTYPE html><html><title>Uptime Kuma</title>", Outcome{Failure: webPage}},
		{200, "<html lang=en><body>Please log in", Outcome{Failure: webPage}},
		{200, "<!-- a long licence " + strings.Repeat("text ", 100) + "--><!doctype html>", Outcome{Failure: webPage}},
		{200, `<?xml version="1.0"?><ok/>`, Outcome{}},
		{404, "<!DOCTYPE html>", Outcome{badStatus, 404}},
		{200, "OK (not found)\n", Outcome{Failure: unknownCheck}},
		{200, "OK (rate limited)", Outcome{badStatus, 429}},
		{404, `{"ok":false,"msg":"Monitor not found or not active."}`, Outcome{badStatus, 404}},
		{302, "", Outcome{badStatus, 302}},
		{503, "", Outcome{badStatus, 503}},
	} {
		asked := make(chan string, 2)
		service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			asked <- r.Method + " " + r.RequestURI
			w.Header().Set("Location", "/login")
			w.Header().Set("Content-Type", "text/html") // the default of PHP and Express, even for "OK"
			w.WriteHeader(c.status)
			io.WriteString(w, c.body)
		}))
		got := requester{limit: patience}.request(t.Context(), service.URL+path)
		service.Close()
		if got != c.want || len(asked) != 1 || <-asked != "GET "+path {
			t.Errorf("%d %.20q: got %+v, want %+v after one unchanged request", c.status, c.body, got, c.want)
		}
	}
}

// listen calls serve for one connection, and returns the address.
func listen(t *testing.T, serve func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		if conn, err := l.Accept(); err == nil {
			defer conn.Close()
			serve(conn)
		}
	}()
	return l.Addr().String()
}

func TestRequest_ToSomethingElse(t *testing.T) {
	greets := func(conn net.Conn) {
		io.WriteString(conn, "SSH-2.0-OpenSSH_9.2\r\n\r\n")
		io.Copy(io.Discard, conn)
	}
	for _, scheme := range []string{"http://", "https://"} {
		if got := (requester{limit: patience}).request(t.Context(), scheme+listen(t, greets)); got.Failure != notHTTP {
			t.Errorf("%s to another kind of server: %+v", scheme, got)
		}
	}
	closed := httptest.NewServer(nil)
	closed.Close()
	if got := (requester{limit: patience}).request(t.Context(), closed.URL); got.Failure != noConnection {
		t.Errorf("a closed port: %+v", got)
	}
}

func TestRequest_ToAServiceThatHangs(t *testing.T) {
	hungUp := make(chan struct{})
	address := listen(t, func(conn net.Conn) {
		io.Copy(io.Discard, conn)
		close(hungUp)
	})
	if got := (requester{limit: 2 * time.Second}).request(t.Context(), "http://"+address); got.Failure != noAnswer {
		t.Fatalf("got %+v", got)
	}
	<-hungUp // no connection is left behind
}

func TestRequest_VerifiesTheCertificate(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		from    time.Time
		address string
		trusted bool
		want    failure
	}{
		"valid":                        {now.Add(-time.Hour), "127.0.0.1", true, ""},
		"no ca-certificates":           {now.Add(-time.Hour), "127.0.0.1", false, certificateTrust},
		"for another host":             {now.Add(-time.Hour), "127.0.0.2", true, certificateTrust},
		"the board's clock is in 1970": {now.Add(time.Hour), "127.0.0.1", true, certificateTime},
	} {
		public, private, _ := ed25519.GenerateKey(rand.Reader)
		template := &x509.Certificate{NotBefore: c.from, NotAfter: now.Add(24 * time.Hour),
			IPAddresses: []net.IP{net.ParseIP(c.address)}}
		der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
		if err != nil {
			t.Fatal(err)
		}
		service := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		service.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}}
		service.Config.ErrorLog = log.New(io.Discard, "", 0)
		service.StartTLS()
		r := requester{roots: x509.NewCertPool(), limit: patience}
		if c.trusted {
			r.roots.AddCert(service.Certificate())
		}
		if got := r.request(t.Context(), service.URL); got.Failure != c.want {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
		service.Close()
	}
}

func TestAFailedLookupIsNamed(t *testing.T) {
	if got := failureOf(&net.OpError{Op: "dial", Err: &net.DNSError{IsTimeout: true}}, false); got != noName {
		t.Errorf("got %q", got)
	}
}
