// Package login keeps a client logged in when its member restarts or it moves to another member.
//
// etcd stores login tokens only in memory. [Sessions] therefore gives the client a ticket instead, which contains the
// encrypted password. Any member can open the ticket and log in again for the client. etcd still checks the password
// and the roles, and changing the password invalidates the ticket.
package login
