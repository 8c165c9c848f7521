// Package etcd is Muster's only interface to etcd. It runs a member, talks to the cluster, and works on the data of a
// stopped member. It never decides whether a member should start, join or leave: package bootstrap does that.
//
// There are three entry points:
//
//   - [Spawn] runs a member as a [Child] process, in which [Serve] runs etcd's embedded server.
//   - [Dial] returns a [Client] for the membership, keys, users, locks and maintenance.
//   - [Subprocess] runs offline jobs, such as inspecting a data directory or recovering from a snapshot.
//
// The server needs its own process because etcd exits on faults such as a damaged database or a full disk, from
// goroutines that the embedding program does not control. A server that hangs also cannot be closed or started again.
//
// The parent writes a [Config] to the child's standard input and keeps that pipe open, so end of file means that the
// parent is gone. The child writes events to standard output and log lines to standard error. Its exit code says why it
// ended: see [ExitKind].
//
// Member and cluster IDs are always lower-case hexadecimal without padding, as etcdctl prints them.
// [muster/bootstrap.FormatID] makes one from a number. DESIGN.md explains the layout and the hooks inside the server.
package etcd
