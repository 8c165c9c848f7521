// Package seats has the scenarios in which voters are added, promoted, replaced and spread over zones, and boards leave
// or are forgotten.
package seats
