// Package recovery has the scenarios in which data comes back: a cluster is recovered after it has lost its quorum or
// its cards, and keys are restored into one that runs.
package recovery
