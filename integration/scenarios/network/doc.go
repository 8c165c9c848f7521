// Package network has the scenarios in which firewalls, taken ports, NAT or a slow link stand between boards.
package network
