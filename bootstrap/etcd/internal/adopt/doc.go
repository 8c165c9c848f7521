// Package adopt converts the data of a stock etcd member, version 3.4 or later, so that the built-in etcd can start
// from it.
//
// Before 3.6, etcd kept the authoritative member list in its v2 store and wrote v2 requests to the raft log. etcd 3.7
// reads neither. [Convert] therefore rebuilds the member list and empties those requests. It writes a copy, so the
// adoption can be rolled back until [Source.Overtaken] reports that the copy has taken part in raft.
package adopt
