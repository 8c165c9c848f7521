package control

// Alert is the state of the pings that the leader sends to the monitoring service in alert.ping.
type Alert struct {
	URL string `json:"url"` // only the scheme and the host
	// Age is the number of seconds since the service last accepted a ping. It is nil if this agent has not heard of
	// one.
	Age *int64 `json:"age_seconds"`
	// Stopped says why the leader is not sending pings, in a clause that can follow "because". It is "" while pings are
	// being sent.
	Stopped string `json:"stopped"`
	// Error says why the last attempt failed. It is "" if that succeeded, or if there was none in the last minutes.
	Error string `json:"error"`
}
