// Package snapshots has the scenarios in which boards take, keep and export snapshots.
package snapshots
