package control

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync/atomic"

	"muster/internal/problem"
)

// Fetch writes a file that the board has offered, and then releases it. After a gap in the connection it continues with
// the next byte. What it has written is complete and verified only if it returns nil.
func (c *Client) Fetch(ctx context.Context, t Transfer, to io.Writer) error {
	defer c.Send(ctx, ReleaseTransfer, t.ID)
	sum, received := sha256.New(), int64(0)
	err := c.resume(ctx, func() int64 { return received }, func(ctx context.Context) error {
		if received == t.Size {
			return nil
		}
		n, err := c.fetchFrom(ctx, t, received, io.MultiWriter(to, sum))
		received += n
		return err
	})
	if err != nil {
		return fmt.Errorf("the download stopped after %d of %d bytes: %w", received, t.Size, err)
	}
	if hex.EncodeToString(sum.Sum(nil)) != t.SHA256 {
		return problem.TransferFailed.Err("the downloaded file does not match its checksum")
	}
	return nil
}

func (c *Client) fetchFrom(ctx context.Context, t Transfer, offset int64, to io.Writer) (int64, error) {
	req, err := downloadFile.newRequest(ctx, byName.write(t.ID), nil)
	if err != nil {
		return 0, err
	}
	req.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	resp, err := c.do(downloadFile, req, http.StatusPartialContent)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	return io.CopyN(to, resp.Body, t.Size-offset)
}

// Upload sends a file to the board, and returns the ID by which a later request can name it for [Transfers.Open]. After
// a gap in the connection it continues with the first byte that the board lacks. The caller ends the transfer with
// [ReleaseTransfer], unless Upload fails.
func (c *Client) Upload(ctx context.Context, file io.ReaderAt, size int64) (id string, err error) {
	t, err := describeTransfer(rand.Text(), io.NewSectionReader(file, 0, size))
	if err != nil {
		return "", err
	}
	if err := c.AcrossGaps(ctx, func(ctx context.Context) error {
		_, err := c.Call(ctx, beginUpload, t)
		return err
	}); err != nil {
		return "", err
	}
	source, confirmed := &readMark{ReaderAt: file}, int64(0)
	// The board confirms bytes only at the start of an attempt, so reading further than before is progress too.
	progress := func() int64 { return confirmed + source.furthest.Load() }
	err = c.resume(ctx, progress, func(ctx context.Context) error {
		board, err := c.Call(ctx, getUpload, t.ID)
		if err != nil {
			return err
		}
		if confirmed = board.Received; confirmed == t.Size {
			return nil
		}
		at := url.Values{"name": {t.ID}, "offset": {strconv.FormatInt(confirmed, 10)}}
		board, err = c.exchange[uploadProgress](ctx, uploadFile, at, io.NewSectionReader(source, confirmed, t.Size-confirmed))
		if err == nil && board.Received != t.Size {
			return problem.TransferFailed.Err("the file has become shorter during the upload")
		}
		return err
	})
	if err != nil {
		c.Send(ctx, ReleaseTransfer, t.ID)
		return "", fmt.Errorf("the upload did not finish: %w", err)
	}
	return t.ID, nil
}

// readMark records how far a file has been read.
type readMark struct {
	io.ReaderAt
	furthest atomic.Int64
}

func (m *readMark) ReadAt(p []byte, offset int64) (int, error) {
	m.furthest.Store(max(m.furthest.Load(), offset))
	return m.ReaderAt.ReadAt(p, offset)
}
