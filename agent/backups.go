package agent

import "muster/agent/internal/backup"

// backupsMessage tells a peer of a new snapshot or copy. Older versions ignore a recall message of a kind that they do
// not know, and would take a message without that key for a founding message.
type backupsMessage struct {
	Recall  string       `json:"recall"` // "backups"
	Backups backup.Marks `json:"backups"`
}

// spreadBackups offers the ages of the fleet's backups in gossip's state exchange, and sends this board's news to live
// peers at once.
func (f *fleet) spreadBackups() {
	marks, renewed, news := f.backups.Outgoing()
	if !renewed {
		return
	}
	f.agree.backups = marks
	f.agree.share(f.peers.gossip)
	if !news {
		return
	}
	for _, p := range f.peers.list() {
		if p.Alive && !p.FirstRelease() {
			f.send(p.ID, backupsMessage{Recall: "backups", Backups: marks}, "backups")
		}
	}
}
