package api

import (
	"context"

	"muster/agent/control"
	"muster/agent/internal/databasewatch"
	"muster/internal/problem"
)

// databaseView returns a view that has a database watch.
func (s *Server) databaseView() (*View, error) {
	v, err := s.awaitView()
	if err == nil && v.DatabaseWatch == nil {
		return nil, problem.StatusSaysWhy.Err("this board is not using a profile yet")
	}
	return v, err
}

// StartDump handles [control.StartDump].
func (s *Server) StartDump(_ context.Context, id string) error {
	v, err := s.databaseView()
	if err != nil {
		return err
	}
	return s.dumps.Start(v.DatabaseWatch, id, v.Dir, &s.transfers)
}

// DumpProgress handles [control.GetDumpProgress].
func (s *Server) DumpProgress(ctx context.Context, part control.DumpPart) (control.DumpProgress, error) {
	return s.dumps.Progress(ctx, part.ID, part.Number)
}

// EndDump handles [control.EndDump].
func (s *Server) EndDump(_ context.Context, id string) error {
	s.dumps.End(id)
	return nil
}

// Load handles [control.GetLoadState] and [control.StartLoad]. It only checks, unless the request names an upload.
func (s *Server) Load(ctx context.Context, l control.Loading) (control.LoadState, error) {
	v, err := s.databaseView()
	if err != nil {
		return control.LoadState{}, err
	}
	if l.Upload == "" {
		return s.loader.State(ctx, v.DatabaseWatch, l)
	}
	file, err := s.transfers.Open(l.Upload)
	if err != nil {
		return control.LoadState{}, err
	}
	return s.loader.Start(func() *databasewatch.Watch { return s.Current().DatabaseWatch }, l, file)
}

// ForgetLoad handles [control.ForgetLoad].
func (s *Server) ForgetLoad(_ context.Context, checksum string) error {
	s.loader.Forget(checksum)
	return nil
}

// NoteDumpExport handles [control.NoteDumpExport].
func (s *Server) NoteDumpExport(_ context.Context, e control.DumpExport) error {
	v, err := s.databaseView()
	if err != nil {
		return err
	}
	return v.Backups.NoteDumpExport(e)
}
