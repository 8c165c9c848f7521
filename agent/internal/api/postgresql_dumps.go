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

// StartDump implements [control.Dumper].
func (s *Server) StartDump(_ context.Context, id string) error {
	v, err := s.databaseView()
	if err != nil {
		return err
	}
	return s.dumps.Start(v.DatabaseWatch, id, v.Dir, s.Transfers())
}

// DumpProgress implements [control.Dumper].
func (s *Server) DumpProgress(ctx context.Context, id string, part int) (control.DumpProgress, error) {
	return s.dumps.Progress(ctx, id, part)
}

// EndDump implements [control.Dumper].
func (s *Server) EndDump(id string) { s.dumps.End(id) }

// Load implements [control.Dumper].
func (s *Server) Load(ctx context.Context, l control.Loading) (control.LoadState, error) {
	v, err := s.databaseView()
	if err != nil {
		return control.LoadState{}, err
	}
	if l.Upload == "" {
		return s.loader.State(ctx, v.DatabaseWatch, l)
	}
	file, err := s.Transfers().Open(l.Upload)
	if err != nil {
		return control.LoadState{}, err
	}
	return s.loader.Start(func() *databasewatch.Watch { return s.Current().DatabaseWatch }, l, file)
}

// ForgetLoad implements [control.Dumper].
func (s *Server) ForgetLoad(checksum string) { s.loader.Forget(checksum) }

// NoteDumpExport implements [control.Dumper].
func (s *Server) NoteDumpExport(_ context.Context, e control.DumpExport) error {
	v, err := s.databaseView()
	if err != nil {
		return err
	}
	return v.Backups.NoteDumpExport(e)
}
