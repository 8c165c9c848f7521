package agent

import (
	"time"

	"muster/agent/internal/etcdconfig"
	"muster/bootstrap/etcd"
	"muster/profiles"
)

// certificates are the files by which this board is known to etcd and its clients.
type certificates struct {
	authority  *profiles.Authority
	files      profiles.Files // zero with tls: false, or while there is no address
	comparedAt time.Time      // with the addresses of this board
	trouble    string         // why they could not be renewed; "" they are up to date
}

// client returns what this board's agent, and its owner, call etcd with.
func (c *certificates) client() etcd.TLSFiles {
	return etcd.TLSFiles{CA: c.files.CA, Cert: c.files.Client, Key: c.files.ClientKey}
}

// node returns the files for calling both ports of etcd: a peer port takes only the certificate of a board.
func (c *certificates) node() etcd.TLSFiles {
	return etcd.TLSFiles{CA: c.files.CA, Cert: c.files.Node, Key: c.files.NodeKey}
}

// server is what any etcd on this board is configured with: its certificates and its share of the board's memory.
func (c *certificates) server(memory int64) etcd.Config {
	s := etcdconfig.Secured(c.files)
	s.BoardMemory = memory
	_, s.MemoryLimit = memoryShares(memory)
	return s
}
