// Package page serves the dashboard and the Prometheus metrics, both built from a board's status. It is read-only by
// design. Commands need the control socket, so neither a stolen token nor a bug in this package can change the cluster.
//
// # Rendering
//
// The server renders the HTML and pushes each change as a server-sent event, which a script inserts. A browser without
// JavaScript gets the same page without updates. A browser application that reads JSON would duplicate all wording, and
// its dependencies would need maintenance for as long as the boards run.
//
// The script treats the page as stale unless the server has confirmed it within the last seconds, because a board that
// loses power does not close its connections. The server confirms only after it has read a new status.
//
// # Access
//
// By default the server listens only on loopback. A request must name the host by IP address or as localhost, which
// defeats DNS rebinding. On other addresses the server uses TLS, and requires either the token that `agent page` prints
// or a certificate of the fleet. The token moves into a cookie at the first visit, so that copied URLs do not contain
// it. Plain HTTP over loopback keeps working, even on a port that it shares with TLS.
//
// [ServePrivate] is for a laptop, whose other users must not read the fleet. It serves only the dashboard, on loopback,
// below a random path that is new at each start.
//
// # Load
//
// All requests within a second share one status, because each status is a read through the quorum. At most 64
// connections are open at a time.
//
// # Metrics
//
// An unknown value is omitted, because a zero would raise or hide an alert. If the dashboard is open to the network,
// /sd lists all boards for Prometheus. Its configuration then needs only one address, and does not change with the
// fleet. An offline board stays in that list, so that it raises an alert. A board that has left the fleet on command is
// removed.
package page
