// Package control defines the API through which the command line talks to the agent: the JSON types, the routes and the
// status codes. Each [Route] is declared once, in routes.go, with its types and with who may use it. A command passes
// it to [Client.Call], and the daemon to [Server.Handle]. The package makes no decisions. Those are left to the daemon.
//
// # Two sockets
//
// Root and the agent's group may open agent.sock, which accepts all commands and reveals the dashboard's token. Every
// user may open status.sock, which is read-only and reveals no secrets. With two sockets, the kernel enforces the
// difference through file modes. With only one, a bug in a permission check would let every user control the cluster.
//
// Neither socket is reachable from the network. `agent doctor` and `agent events --fleet` ask the local agent, which
// asks the other boards over encrypted gossip. A [RemoteServer] offers the fleet-wide routes to other computers that
// have the fleet's secret. A new route is closed to them unless its declaration says otherwise.
//
// # Large files
//
// A file crosses a poor link as a [Transfer]. The board holds it in [Transfers], and [Client.Fetch] and [Client.Upload]
// continue at the missing byte after each gap. [Client.AcrossGaps] repeats the short requests around a transfer.
//
// # Compatibility
//
// Users' programs rely on the JSON keys, the exit codes and the names of the states. You may add new ones, but must not
// change existing ones. An unknown value in the status is null, because a script could not tell a zero from a real one.
//
// # Commands are asynchronous
//
// A command for the reconcile loop, such as [Leave], returns as soon as the loop has accepted it, or refused it with a
// reason. The outcome appears in the status, because a request that waited for it would break when its terminal closes.
// Snapshots, restores and deletions are the exception, and do wait.
package control
