// Package laptop has the scenarios in which the operator runs commands on a computer that is not part of the fleet.
package laptop
