// Package postgresql is the service that looks after the PostgreSQL which Muster sets up, and the client of its socket.
//
// Patroni runs PostgreSQL and does the failovers. This service does what Patroni leaves to an operator: it creates the
// first database, follows addresses and passwords, repairs replicas, guards the disk, and saves dumps. Each pass gathers
// facts, has package decision make a plan, and carries that out. It runs as the user postgres, and never as root.
// DESIGN.md has the rules and their reasons.
package postgresql
