package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
)

// takeFile writes a new snapshot to a new file, and checks it. A laptop fetches it from a board, because that is
// compressed and can resume. Copying it from etcd needs no room on any board, so that remains for a fleet in trouble.
func (g *Group) takeFile(ctx context.Context, path string) (control.Snapshot, error) {
	if g.Laptop.Fleet == nil {
		return g.copyFromEtcd(ctx, path)
	}
	offer, err := g.Client().OfferSnapshot(ctx, "")
	if err == nil {
		return offer.Snapshot, g.fetchOffer(ctx, offer, path)
	}
	if ctx.Err() != nil || isUnreachable(err) {
		return control.Snapshot{}, err
	}
	if s, unknown := g.Client().Status(ctx); unknown == nil && s.Cluster.Quorum != nil && !*s.Cluster.Quorum {
		return control.Snapshot{}, errNoQuorum()
	}
	why := problem.Of(err).Fault
	if problem.Refused(err).Remedy.Cause == problem.RemoteNoChanges.Code {
		why = "the board's version of Muster cannot prepare a download"
	}
	g.Note(why + ". Copying the snapshot directly from etcd, which starts again if the connection is lost")
	return g.copyFromEtcd(ctx, path)
}

// isUnreachable reports whether a request has failed without an answer from the board.
func isUnreachable(err error) bool {
	return errors.Is(err, control.ErrNoAgent) || errors.Is(err, control.ErrLost) || errors.Is(err, remote.ErrSecret)
}

// fetchStored writes a snapshot of this board to a new file, and checks that it is still what was verified.
func (g *Group) fetchStored(ctx context.Context, s control.Snapshot, path string) error {
	offer, err := g.Client().OfferSnapshot(ctx, s.Name)
	if err == nil {
		return g.fetchOffer(ctx, control.SnapshotOffer{Snapshot: s, File: offer.File}, path)
	}
	if isUnreachable(err) {
		return err
	}
	// Boards up to 0.6.0 send a snapshot only in one piece.
	return g.download(ctx, s, path, func(to io.Writer) error { return g.Client().ReadSnapshot(ctx, s.Name, to) })
}

func (g *Group) fetchOffer(ctx context.Context, offer control.SnapshotOffer, path string) error {
	if err := snapshots.Room(filepath.Dir(path), offer.Snapshot.Size); err != nil {
		g.Client().Send(ctx, control.ReleaseTransfer, offer.File.ID)
		return err
	}
	return g.download(ctx, offer.Snapshot, path, func(to io.Writer) error { return g.Client().Fetch(ctx, offer.File, to) })
}

// download writes a snapshot to a new file, in etcd's own format, and checks that it is the one that the board has
// described. If it fails, nothing is left behind.
func (g *Group) download(ctx context.Context, s control.Snapshot, path string, fetch func(to io.Writer) error) error {
	if err := snapshots.Receive(ctx, path, fetch); err != nil {
		return err
	}
	if err := g.checkDownload(ctx, s, path); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

func (g *Group) checkDownload(ctx context.Context, s control.Snapshot, path string) error {
	reader, err := host.DatabaseReader(g.App)
	if err != nil {
		return err
	}
	read, err := reader.ReadSnapshot(ctx, path)
	if err == nil && read.SHA256 != s.SHA256 {
		err = fmt.Errorf("%w: %s", snapshots.ErrChanged, cmp.Or(s.Name, "the downloaded file"))
	}
	return err
}

// sendCompressed hands a snapshot to send as a compressed temporary file. An upload can then continue at any byte, even
// if the snapshot came from a pipe.
func (g *Group) sendCompressed(ctx context.Context, snapshot io.Reader,
	send func(context.Context, io.Reader) (control.Snapshot, error)) (none control.Snapshot, err error) {
	f, err := os.CreateTemp(g.ScratchDir(), "muster-snapshot-")
	if err != nil {
		return none, exit.New(exit.Failed, fmt.Errorf("cannot create a temporary copy of the snapshot: %w", err),
			"set TMPDIR to a writable directory with free space for the snapshot")
	}
	defer f.Close()
	if err := os.Remove(f.Name()); err != nil { // at once, so that nothing stays behind if the command is killed
		return none, err
	}
	if err := snapshots.Compress(f, snapshot); err != nil {
		return none, fmt.Errorf("cannot import snapshot: %w", err)
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err != nil {
		return none, err
	}
	return send(ctx, io.NewSectionReader(f, 0, size))
}
