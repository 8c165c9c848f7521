package snapshots

import (
	"context"
	"time"

	"muster/agent/control"
)

// previewLife is how long a preview takes room on the disk while the owner decides.
const previewLife = 10 * time.Minute

// preview is the finished comparison of a check, kept for the restore that follows it. It is only a cache: any other
// work in the store drops it, and the restore then compares again. Age does not make it unsafe, because each planned
// write names the revision that its key must still have.
type preview struct {
	*restorer
	cluster string
	expiry  *time.Timer
}

// keepPreview takes over the files of x. The caller holds the lock, as for the other methods here.
func (s *Store) keepPreview(x *restorer, cluster string) {
	p := &preview{restorer: x, cluster: cluster}
	s.preview = p
	p.expiry = time.AfterFunc(previewLife, func() {
		if s.lock(context.Background()) == nil {
			defer s.unlock()
			if s.preview == p {
				s.dropPreview()
			}
		}
	})
}

// takePreview returns the comparison that a request confirms, or nil.
func (s *Store) takePreview(request control.Restoring, cluster string) *restorer {
	p := s.preview
	if p == nil || p.cluster != cluster {
		return nil
	}
	confirmed := p.Request
	confirmed.Check, confirmed.Since, confirmed.TellLeft = false, p.done.Revision, request.TellLeft
	if request != confirmed {
		return nil
	}
	p.expiry.Stop()
	s.preview = nil
	return p.restorer
}

func (s *Store) dropPreview() {
	if p := s.preview; p != nil {
		p.expiry.Stop()
		p.close()
		s.preview = nil
	}
}
