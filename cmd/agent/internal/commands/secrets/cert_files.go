package secrets

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/quote"
)

// checkCertificateDir accepts a directory without a certificate, or with one that this fleet has issued for the same
// name. The fleet's list decides that, because the authority changes with the secret, and two fleets may have one name.
// A renewal inherits the kind and the lifetime of the old certificate.
func (g *Group) checkCertificateDir(ctx context.Context, app *control.Application) error {
	occupied := applications.CheckOut(app.Dir)
	if occupied == nil {
		return nil
	}
	const elsewhere = "choose another directory, or move the existing files away"
	old, err := applications.ReadExported(app.Dir)
	block, _ := pem.Decode(old.Cert.Content)
	if _, unfit := quote.Env(app.Dir); unfit != nil {
		return exit.Usage("choose another directory", "%w", unfit)
	} else if err != nil || block == nil {
		return exit.Usage(elsewhere, "%w, and the directory does not hold a complete certificate to renew", occupied)
	}
	issued, err := g.Client().Certificates(ctx)
	if err != nil {
		return err
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	i := slices.IndexFunc(issued, func(c control.Certificate) bool {
		return err == nil && c.Name == app.Name && c.Serial == cert.SerialNumber.Text(16)
	})
	if i < 0 {
		return exit.Usage(elsewhere, "%s holds a certificate that this fleet has not issued for %s", app.Dir, app.Name)
	}
	if c := issued[i]; c.Until != nil && app.Days == 0 {
		app.Days = max(1, int(math.Round(c.Until.Sub(c.Issued).Hours()/24)))
	}
	app.Gateway = app.Gateway || old.User != ""
	return nil
}

// certificateToDir writes the files of a certificate for the user who called the command.
func (g *Group) certificateToDir(dir string, files map[string][]byte) error {
	var paths []string
	for name := range files {
		paths = append(paths, filepath.Join(dir, filepath.Base(name)))
	}
	give := sudo.ForCaller(g.App, paths...)
	if err := applications.PutOut(dir, files); err != nil {
		return err
	}
	give()
	return nil
}

// certificateToStdout writes the files of a certificate as a tar archive. It has no entry for the directory, whose
// mode tar would apply to the one that it unpacks into.
func (g *Group) certificateToStdout(ctx context.Context, files map[string][]byte) error {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		err := w.WriteHeader(&tar.Header{Name: filepath.Base(name), Mode: 0o600, Size: int64(len(files[name])),
			ModTime: g.Now().Truncate(time.Second)})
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
	ctx, stop := cli.UntilSignal(ctx) // a closed pipe must be reported: the certificate is issued
	defer stop()
	if _, err := archive.WriteTo(cli.ContextWriter(ctx, g.Stdout)); err != nil {
		return fmt.Errorf("cannot write the certificate to standard output: %w", err)
	}
	return nil
}
