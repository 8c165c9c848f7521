// Package discovery finds the other boards of a fleet, and chooses the address that this board advertises. All boards
// share one profile and their addresses may change, so both have to be found out at run time.
//
// Boards first meet through seeds, remembered addresses or mDNS beacons. They then stay in touch by gossip
// (hashicorp/memberlist), in which each board publishes its [Metadata]. The board's own addresses are read and
// watched through netlink. DESIGN.md explains the choice of an address and the detection of failures.
//
// Gossip is not reliable. A board that appears online may have died, and one that appears offline may be running behind
// a broken cable. The package therefore makes no decisions about the cluster, and callers must not base a destructive
// action on it.
package discovery
