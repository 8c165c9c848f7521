// Package offline repairs the data of a stopped member, and verifies and restores snapshot files. It makes the changes
// that cannot go through raft, such as recovering from a lost quorum or correcting all peer addresses at once.
//
// A damaged database can crash the process that reads it. The agent therefore runs this work in a child process, either
// as a job of etcd.Subprocess or just before the server starts.
package offline
