// Package seats has the scenarios in which the fleet decides which boards vote: seats are added, promoted, replaced and
// spread over zones, and boards leave or are forgotten.
package seats
