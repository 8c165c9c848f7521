// Package endpoint gives the programs on a board one fixed address for etcd (local_endpoint), although the voters
// change over time. It is a TCP proxy that only forwards bytes, so TLS stays end to end.
//
// The proxy runs on every board, and serves clients even while the local etcd is down. The agent tells it which members
// are healthy ([Proxy.Aim]). `agent proxy` runs it on computers outside the fleet.
//
// # Choosing a member
//
// The board's own member is preferred if it is healthy. Otherwise the proxy picks two healthy members at random, and
// uses the one with the lower latency. Always using the fastest would send all standbys to the same member. Members
// that wait for the restart lock are used only if there are no others. If no healthy member accepts a connection, the
// proxy tries the running voters that have no leader, and then the members that were serving until a moment ago. A
// voter without a leader still answers serializable reads and sends snapshots, and serves as soon as the quorum is back.
//
// An address is dropped as soon as gossip shows a member of another cluster there. A board with an old SD card of the
// same fleet has a certificate that clients trust, and would accept their writes.
//
// A member whose access control locks the agent out counts as healthy, because the operator must get through to fix
// that. The agent cannot ask such a member whether it has a leader, so its clients do not fail over when it loses one.
//
// # Failover
//
// The proxy moves a client to another member by closing its connection. It does so:
//
//   - at once, if the member's board is in another cluster;
//   - as soon as any member accepts connections, if the member's board is dead, or the connection uses an address that
//     this board no longer has;
//   - when its member has been unhealthy for three election timeouts and a healthy member accepts connections, so
//     that an election alone closes nothing;
//   - when its member is about to be removed, or to restart without TLS (with TLS, the member sends its clients away);
//   - when this board's own member has been healthy again for ten seconds.
//
// A member whose board has been silent is tried last for ten seconds, because gossip shows it healthy for a while.
//
// While no member is healthy, connections stay open: no other member would answer, and theirs may regain its leader. If
// time permits, a connection is drained: it is closed once it seems idle, so that the client rarely loses a response.
// A new connection first gets 200 ms for the request that follows its handshake.
//
// The proxy cannot read the encrypted requests, so it considers a connection idle when the member has sent the last
// message. That is wrong if it was an event of a watch or the response to another request, or if the client begins a
// request at that very moment. The request then fails with Unavailable.
//
// # Dead boards
//
// A short TCP timeout cannot tell a dead board from a poor link, because it rests on one or two packets. The proxy
// reads the kernel's state of its connections instead. If a board is quiet while an acknowledgement or a response is
// due, the proxy probes it with ten TCP handshakes over one election timeout: one to two seconds, and at least four
// round trips. The board counts as dead if it answers nothing meanwhile, while another member's board does.
//
// Otherwise the member is given up after three unanswered retransmissions, or after eight seconds of silence.
//
// # Outages
//
// gRPC backs off further after each connection that fails, up to two minutes. If the proxy turned clients away during
// an outage, they would still be asleep long after it. So the proxy behaves like the dead network behind it:
//
//   - When a member's board goes silent, the client's connection stays open until any member accepts connections, for
//     up to 15 minutes. The client then reconnects without a back-off. What it sent meanwhile is discarded.
//   - A new connection waits for a member until the client gives up, for up to 150 s.
//
// A client does back off if it has to connect during the outage, as when its keep-alives have ended its connection or
// its member has closed it. It then spends at least half of its time in an attempt that succeeds as soon as a member is
// back.
//
// # Agent restarts
//
// systemd holds the listening socket in its file descriptor store ([Slot]), so clients queue in the kernel until the
// next agent serves them. That agent reuses the socket only if it listens at the profile's address; otherwise systemd
// closes it, as it does on `systemctl stop`. A .socket unit would work too, but would repeat the address outside the
// profile. Without systemd, clients are refused during a restart.
//
// # Connection limit
//
// The proxy accepts at most 2,048 connections, and uses at most half of the agent's file descriptors. When it is full,
// it evicts a connection of the user who has the most, preferring one whose handshake is unfinished.
//
// # Why not etcd's proxies
//
// etcd's gateway has a fixed member list and does not know which members have a leader. Its grpc-proxy terminates TLS,
// so all clients would reach etcd with the board's certificate, and its cache answers serializable reads with data of
// any age.
package endpoint
