// Package control defines the API of the agent's unix sockets: the JSON of status, explanation and reports, the orders,
// and their paths and codes. Client and handlers are side by side, so a new field or order has one place. The daemon
// implements [Agent]. The package decides nothing.
//
// # Two sockets
//
// Root and the agent's group may open agent.sock, which accepts every order and reveals the page's token. Every user
// may open status.sock, which reveals no secret and accepts no orders. With two sockets the kernel enforces the
// distinction by file mode; with one, a bug in a permission check would let everybody give orders.
//
// Neither socket is reachable from the network. `agent doctor` and `agent events --fleet` ask the local agent, which
// asks the other boards over encrypted gossip. A [RemoteServer] offers the routes that concern the fleet to machines
// with its secret; a new route is closed to them until remoteRoutes lists it.
//
// # Compatibility
//
// Owners' programs rely on the JSON keys, the exit codes and the names of the states. These may be added to, but not
// changed. An unknown value in the status is null, never zero, because a script could not tell that zero from a real
// one.
//
// # Orders are asynchronous
//
// An order to the decision loop returns as soon as the loop has accepted it, or refused it with a reason. The status
// shows the outcome. A request that waited for the outcome would break when its terminal closes. Snapshots and restores
// are the exception: their commands wait.
package control
