// Package alert tells a monitoring service that the fleet is healthy, by requesting the URL of alert.ping about once a
// minute. The service raises the alarm when the pings stop, so the fleet needs neither power nor a network to be missed.
//
// Only the leader pings. A minority has no leader, and a majority sees the boards that are offline, so two sides of a
// split network never both report health. Nothing is sent for a failure, because the services spell that differently,
// and no delay is added, because the service has its own.
//
// Whoever has the fleet's secret can choose the URL. So nothing that the other end says is passed on: an attempt is
// reduced to one of a few fixed outcomes, and the HTTP status code.
package alert
