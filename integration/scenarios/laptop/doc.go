// Package laptop has the scenarios in which the owner asks and gives orders from a machine that is not part of the
// fleet.
package laptop
