package alert

import (
	"fmt"
	"net/http"

	"muster/internal/problem"
)

// Outcome is all that is kept of an attempt. The zero value is a ping that the service has accepted.
type Outcome struct {
	Failure failure `json:"failure,omitempty"`
	Status  int     `json:"status,omitempty"` // of HTTP, with badStatus
}

// failure is sent to other boards, so the values must stay.
type failure string

const (
	noName           failure = "name"
	noConnection     failure = "connection"
	noAnswer         failure = "timeout"
	certificateTime  failure = "certificate-time"
	certificateTrust failure = "certificate-trust"
	notHTTP          failure = "protocol"
	badStatus        failure = "status"
	unknownCheck     failure = "unknown-check"
	webPage          failure = "web-page"
)

// explain says why an attempt failed, and what would help.
func (o Outcome) explain() (why string, remedy *problem.Cause) {
	switch o.Failure {
	case noName:
		return "cannot resolve the service's host name", problem.PingUnreachable
	case noConnection:
		return "cannot connect to the service", problem.PingUnreachable
	case noAnswer:
		return "the service did not respond in time", problem.PingServiceFails
	case certificateTime:
		return "the service's certificate has expired or is not valid yet, by the board's clock", problem.PingClock
	case certificateTrust:
		return "cannot verify the service's certificate", problem.PingUntrusted
	case notHTTP:
		return "the service closed the connection, or does not use the protocol that the URL names", problem.PingWrongURL
	case unknownCheck:
		return "the service has no check with this URL", problem.PingWrongURL
	case webPage:
		return "the URL leads to a web page instead of a check", problem.PingWrongURL
	case badStatus:
		return o.explainStatus()
	}
	return "the reason is not known to this version of Muster", problem.PingServiceFails
}

func (o Outcome) explainStatus() (why string, remedy *problem.Cause) {
	why = fmt.Sprintf("the service responded with HTTP status %d", o.Status)
	switch {
	case o.Status == http.StatusTooManyRequests:
		return "the service is getting too many pings, perhaps from another fleet with the same URL", problem.PingWrongURL
	case o.Status >= 500:
		return why, problem.PingServiceFails
	case o.Status >= 300 && o.Status < 400:
		return why + ", and Muster does not follow redirects", problem.PingWrongURL
	}
	return why, problem.PingWrongURL
}
