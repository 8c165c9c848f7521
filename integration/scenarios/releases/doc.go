// Package releases has the scenarios in which the agent meets the data or the agents of other releases, or another
// version of etcd.
package releases
