// Package secrets has the scenarios in which the fleet's secret is rotated, a board is expelled, or certificates and
// access control limit applications.
package secrets
