package api

import (
	"context"
	"io"
	"sync"

	"muster/agent/control"
)

// uploads are the snapshots that were sent for a recovery which has not been requested yet.
type uploads struct {
	mu      sync.Mutex
	waiting map[string]bool // by name
}

// claim keeps a snapshot, whatever becomes of its sender.
func (u *uploads) claim(name string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.waiting, name)
}

// PrepareUpload handles [control.PrepareUpload].
func (s *Server) PrepareUpload(ctx context.Context, u control.Upload) (control.UploadEffects, error) {
	backups, err := s.backups()
	if err != nil {
		return control.UploadEffects{}, err
	}
	return backups.PrepareUpload(ctx, u)
}

// HoldForRecovery handles [control.Client.HoldForRecovery].
func (s *Server) HoldForRecovery(ctx context.Context, file io.Reader) (control.Snapshot, error) {
	backups, err := s.backups()
	if err != nil {
		return control.Snapshot{}, err
	}
	held, err := backups.Import(ctx, file)
	if err != nil {
		return held, err
	}
	u := &s.uploads
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.waiting == nil {
		u.waiting = map[string]bool{}
	}
	u.waiting[held.Name] = true
	context.AfterFunc(ctx, func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		// The sender may have removed the file, and a later snapshot have taken its name.
		if now, _ := backups.Find(held.Name); u.waiting[held.Name] && now.Taken.Equal(held.Taken) {
			delete(u.waiting, held.Name)
			_ = backups.Remove(context.WithoutCancel(ctx), held.Name) // "agent snapshot list" shows what is left
		}
	})
	return held, nil
}
