package main

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"muster/agent/applications"
)

// certificateToDir writes the files of a certificate for the user who called the command.
func (a *app) certificateToDir(dir string, files map[string][]byte) error {
	var paths []string
	for name := range files {
		paths = append(paths, filepath.Join(dir, filepath.Base(name)))
	}
	give := a.forCaller(paths...)
	if err := applications.PutOut(dir, files); err != nil {
		return err
	}
	give()
	return nil
}

// certificateToStdout writes the files of a certificate as a tar archive. It has no entry for the directory, whose
// mode tar would apply to the one that it unpacks into.
func (a *app) certificateToStdout(ctx context.Context, files map[string][]byte) error {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		err := w.WriteHeader(&tar.Header{Name: filepath.Base(name), Mode: 0o600, Size: int64(len(files[name])),
			ModTime: a.now().Truncate(time.Second)})
		if err == nil {
			_, err = w.Write(files[name])
		}
		if err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	ctx, stop := untilSignal(ctx) // a closed pipe must be reported: the certificate is issued
	defer stop()
	if _, err := archive.WriteTo(contextWriter{ctx, a.stdout}); err != nil {
		return fmt.Errorf("write the certificate to standard output: %w", err)
	}
	return nil
}
