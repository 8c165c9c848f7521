// Package soak has the scenarios in which random faults strike a fleet that nobody looks after.
package soak
