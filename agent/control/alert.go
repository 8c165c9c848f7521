package control

// Alert says how the pings of alert.ping are going.
type Alert struct {
	URL string `json:"url"` // only the scheme and the host
	// Age is the seconds since the service last accepted a ping, or nil if this agent has not heard of one.
	Age *int64 `json:"age_seconds"`
	// Stopped says why the leader does not ping now, in a clause that can follow "because". It is "" if it does.
	Stopped string `json:"stopped"`
	// Error says why the last attempt failed. It is "" if that succeeded, or if there was none.
	Error string `json:"error"`
}
