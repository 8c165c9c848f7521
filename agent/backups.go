package agent

import (
	"muster/agent/internal/backup"
	"muster/agent/internal/peer"
)

// backupsRecord has no replica, because its ages grow between two changes.
const backupsRecord peer.Record[backup.Summary] = "backups"

// spreadBackups offers the ages of the fleet's backups in gossip's state exchange, and sends this board's news to live
// peers at once.
func (f *fleet) spreadBackups() {
	summary, renewed, news := f.backups.Outgoing()
	if renewed {
		f.router.Offer(backupsRecord, summary)
	}
	if news {
		f.router.Announce(backupsRecord, summary, f.peers.list())
	}
}
