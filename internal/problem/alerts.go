package problem

// Problems of alert.ping. They are weak, because a broken one would itself stop the pings.
var (
	PingFails = warning(Kind{ID: "alert/ping", Grade: Weak, Scope: OfCluster,
		Brief:   "the pings to the monitoring service fail",
		Meaning: "the last three [pings](../operate/monitoring.md#alarms) did not reach the monitoring service",
		Remedy:  "check that the monitoring service is running"})

	PingServiceFails = cause("alert/service", "check that the monitoring service is running. Muster keeps trying")
	PingUnreachable  = cause("alert/unreachable", "check that the service is running, and that the boards have a "+
		"route to it and a DNS server. Muster does not use an HTTP proxy")
	PingWrongURL = cause("alert/url", "copy the URL from the monitoring service again, and run "+
		"`agent profile set alert.ping=URL`")
	PingClock = cause("alert/clock", "check that the boards get the time by NTP, and that the service has renewed its "+
		"certificate")
	PingUntrusted = cause("alert/untrusted", "check that the URL has the host name of the service's certificate. Every "+
		"board also needs the package ca-certificates, and your own certificate authority if you use one\n"+
		"[there] after installing those, run `agent service restart` on that board")
)
