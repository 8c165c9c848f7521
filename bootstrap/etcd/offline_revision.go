package etcd

import "muster/bootstrap/etcd/internal/datafile"

// StoredRevision returns the revision of the last change in the database of a data directory; 0: there is none. The log
// may have later ones. It takes no lock, so it also works beside a server that waits for a quorum and answers nothing.
func StoredRevision(dir string) (int64, error) { return datafile.StoredRevision(DatabasePath(dir)) }
