package secrets

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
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
func (g *Group) checkCertificateDir(ctx context.Context, app *issueOptions) error {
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
	issued, err := g.Client().Ask(ctx, control.GetCertificates)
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
	app.inherit(old, issued[i])
	return nil
}

// inheritFromRoom is for an application on this board. Its certificate has no expiry, so the files have all its settings.
func (g *Group) inheritFromRoom(o *issueOptions) error {
	old, err := applications.ReadExported(applications.Room(g.Global.StateDir, o.Name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("no certificate was issued, because the settings of the present one could not be read: %w", err)
	}
	o.inherit(old, control.Certificate{})
	return nil
}

// inherit gives a reissue every setting of the old certificate that the command does not name.
func (o *issueOptions) inherit(old applications.Exported, listed control.Certificate) {
	if listed.Until != nil && !o.namesDays {
		o.Days = max(1, int(math.Round(listed.Until.Sub(listed.Issued).Hours()/24)))
	}
	if !o.namesGateway {
		o.Gateway = old.User != ""
	}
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
