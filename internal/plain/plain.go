// Package plain rewords the errors of Go and gRPC so that users can understand them. It also formats counts,
// lists and durations for messages.
//
// It works on text, because errors reach the command line as text: over the socket, from other boards, and from stored
// events. etcd's own errors are left unchanged, because clients show the same ones and the manual lists them.
package plain

import "regexp"

// Error returns the text of an error without the jargon of its libraries. The operation, the address and every unknown
// cause stay.
func Error(text string) string {
	for _, r := range [][2]string{
		{`rpc error: code = \w+ desc = `, ``},
		{`(latest balancer error|last connection error): `, ``},
		{`connection error: desc = "((?:[^"\\]|\\.)*)"`, `$1`},
		{`transport: (Error while dialing:? )?`, ``},
		{`authentication handshake failed`, `the TLS handshake failed`},
		{`received context error while waiting for new LB policy update: `, ``},
		{` while waiting for connections to become ready| \(Client\.Timeout [^)]*\)`, ``},
		{`dial tcp[46]? (\S+): connect: connection refused`, "$1 refused the connection"},
		{`dial tcp[46]? (\S+): connect: (no route to host|network is unreachable)`, `there is no route to $1`},
		{`dial tcp[46]? (\S+): i/o timeout`, "$1 does not respond"},
		{`(error reading from server: )?(read|write) tcp[46]? \S+->(\S+): (read|write): ` +
			`(connection reset by peer|broken pipe)`, `$3 closed the connection`},
		{`error reading from server: EOF`, `the server closed the connection`},
		{`context deadline exceeded|i/o timeout`, `timed out`},
		{`context canceled`, `interrupted`},
	} {
		text = regexp.MustCompile(r[0]).ReplaceAllString(text, r[1])
	}
	return text
}
