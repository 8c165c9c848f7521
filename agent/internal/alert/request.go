package alert

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"muster/discovery"
)

// requestLimit includes looking up the name.
const requestLimit = 10 * time.Second

// requester sends pings.
type requester struct {
	roots *x509.CertPool // nil: those of the system
	limit time.Duration
}

// request sends one ping. Go's errors quote the URL and what the other end has sent, so none of them is returned.
func (r requester) request(ctx context.Context, url string) Outcome {
	ctx, cancel := context.WithTimeout(ctx, r.limit)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return Outcome{Failure: noConnection} // the profile has checked the URL
	}
	req.Header.Set("User-Agent", "Muster")
	var connected atomic.Bool
	client := http.Client{
		// A login page would answer with 200.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
				conn, err := dial(ctx, address) // the transport's context would outlive the request
				connected.Store(err == nil)
				return conn, err
			},
			TLSClientConfig:        &tls.Config{RootCAs: r.roots},
			DisableKeepAlives:      true,
			DisableCompression:     true,
			MaxResponseHeaderBytes: 64 << 10,
		},
	}
	resp, err := client.Do(req)
	if err != nil {
		return Outcome{Failure: failureOf(err, connected.Load())}
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, 512)) // the status counts, even if the body is cut off
	return outcomeOf(resp.StatusCode, body)
}

// dial also resolves names below .local, which a static Go program does not do by itself.
func dial(ctx context.Context, address string) (conn net.Conn, err error) {
	var dialer net.Dialer
	host, port, err := net.SplitHostPort(address)
	if err != nil || !discovery.IsMulticastName(host) {
		return dialer.DialContext(ctx, "tcp", address)
	}
	found, err := discovery.Lookup(ctx, host)
	for _, ip := range found {
		if conn, err = dialer.DialContext(ctx, "tcp", net.JoinHostPort(ip.String(), port)); err == nil {
			break
		}
	}
	return conn, err
}

func failureOf(err error, connected bool) failure {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case errors.As(err, new(*net.DNSError)):
		return noName
	case !connected:
		return noConnection
	case errors.Is(err, context.DeadlineExceeded):
		return noAnswer
	case isInvalid && invalid.Reason == x509.Expired:
		return certificateTime
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return certificateTrust
	}
	return notHTTP
}

func outcomeOf(status int, body []byte) Outcome {
	// Healthchecks answers with 200 even if it has not counted the ping.
	switch body := string(bytes.TrimSpace(body)); {
	case status < 200 || status > 299:
		return Outcome{Failure: badStatus, Status: status}
	case body == "OK (not found)":
		return Outcome{Failure: unknownCheck}
	case body == "OK (rate limited)":
		return Outcome{Failure: badStatus, Status: http.StatusTooManyRequests}
	case isWebPage(body):
		return Outcome{Failure: webPage}
	}
	return Outcome{}
}

// isWebPage recognizes the page with which a web application, a login or a captive portal answers any path. The header
// Content-Type would not do, because PHP and Express send even "OK" as text/html.
func isWebPage(body string) bool {
	return strings.HasPrefix(http.DetectContentType([]byte(strings.TrimPrefix(body, "\ufeff"))), "text/html")
}
