// Package addresses has the scenarios in which boards choose an address, share one, or move to another.
package addresses
