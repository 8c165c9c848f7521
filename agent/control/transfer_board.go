package control

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"sync"
	"time"

	"muster/internal/linux"
	"muster/internal/problem"
)

// transferLife is how long a board keeps a file that nobody uses. It outlasts every gap that a client waits for, and
// the minutes that a slow link needs for the megabytes in the buffers along the way.
const transferLife = gapPatience + 10*time.Minute

var errNoTransfer = problem.TransferFailed.Err("the board no longer has the file that was being transferred, because " +
	"its agent has restarted or the connection was lost for too long")

// Transfers holds the files that a board offers to clients or receives from them. A file is closed when its client
// releases it, or has not used it for some minutes. Uploads have no name on the disk, so an agent that is killed leaves
// nothing behind either. Transfers is safe for concurrent use.
type Transfers struct {
	// Stage returns the directory for an upload, or an error if that has no room for it.
	Stage func(size int64) (dir string, err error)

	mu           sync.Mutex
	files        map[string]*heldFile    // by ID
	preparations map[string]*preparation // by the ID of the file that each will offer
}

// heldFile is the board's end of one transfer.
type heldFile struct {
	Transfer
	users         int         // guarded by Transfers.mu
	expiry        *time.Timer // runs while there are no users
	cancelRequest func()      // see supersede; may be nil

	mu       sync.Mutex
	file     io.ReadSeekCloser
	upload   io.Writer // appends to file and to sum; nil for an offer
	sum      hash.Hash
	received int64
	failure  error // of the disk or the checksum; it ends the transfer
}

// Offer makes a finished file available to [Client.Fetch]. It reads the whole file once for the checksum. The file
// belongs to t from now on, and is closed even if Offer fails.
func (t *Transfers) Offer(file io.ReadSeekCloser) (Transfer, error) {
	return t.offer(rand.Text(), file)
}

func (t *Transfers) offer(id string, file io.ReadSeekCloser) (offered Transfer, err error) {
	if _, err = file.Seek(0, io.SeekStart); err == nil {
		offered, err = describeTransfer(id, file)
	}
	if err != nil {
		return Transfer{}, errors.Join(fmt.Errorf("cannot read the file that is to be sent: %w", err), file.Close())
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.add(&heldFile{Transfer: offered, file: file, received: offered.Size})
	return offered, nil
}

// Open returns a file that [Client.Upload] has sent, if it is complete and matches its checksum. The file stays
// readable until it is closed, even if it is released meanwhile.
func (t *Transfers) Open(id string) (io.ReadSeekCloser, error) {
	file, err := t.use(id)
	if err != nil {
		return nil, err
	}
	if received := file.progress().Received; received < file.Size {
		t.done(file)
		return nil, fmt.Errorf("the upload is incomplete: the board has received %d of %d bytes", received, file.Size)
	}
	return openUpload{io.NewSectionReader(file, 0, file.Size), sync.OnceFunc(func() { t.done(file) })}, nil
}

type openUpload struct {
	*io.SectionReader
	done func()
}

func (u openUpload) Close() error {
	u.done()
	return nil
}

// Release ends a transfer, if it exists.
func (t *Transfers) Release(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endPreparation(id)
	if file := t.files[id]; file != nil {
		delete(t.files, id)
		t.settle(file)
	}
}

// expect reserves the room for an upload. A client may repeat the request.
func (t *Transfers) expect(upload Transfer) error {
	if upload.ID == "" || upload.Size < 0 || upload.Size > maxUpload {
		return fmt.Errorf("cannot accept an upload of %d bytes with the ID %q", upload.Size, upload.ID)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.files[upload.ID] != nil {
		return nil
	}
	file, err := t.reserve(upload.Size)
	if err != nil {
		return fmt.Errorf("cannot store the upload: %w", err)
	}
	sum := sha256.New()
	t.add(&heldFile{Transfer: upload, file: file, upload: io.MultiWriter(io.NewOffsetWriter(file, 0), sum), sum: sum})
	return nil
}

// reserve allocates a file's blocks at once, so that everything else that checks for room takes them into account.
func (t *Transfers) reserve(size int64) (*os.File, error) {
	dir, err := t.Stage(size)
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(dir, ".upload-")
	if err != nil {
		return nil, err
	}
	if err = os.Remove(file.Name()); err == nil && size > 0 {
		err = linux.Allocate(file, size)
	}
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// add begins a transfer. The caller holds t.mu.
func (t *Transfers) add(file *heldFile) {
	if t.files == nil {
		t.files = map[string]*heldFile{}
	}
	t.files[file.ID] = file
	file.expiry = time.AfterFunc(transferLife, func() { t.Release(file.ID) })
}

// use keeps a file open until done is called.
func (t *Transfers) use(id string) (*heldFile, error) {
	t.mu.Lock()
	file := t.files[id]
	if file == nil {
		t.mu.Unlock()
		return nil, errNoTransfer
	}
	file.users++
	file.expiry.Stop()
	t.mu.Unlock()
	if err := file.err(); err != nil {
		t.done(file)
		return nil, err
	}
	return file, nil
}

func (t *Transfers) done(file *heldFile) {
	t.mu.Lock()
	defer t.mu.Unlock()
	file.users--
	t.settle(file)
}

// settle closes a file without users if it was released, and otherwise starts its expiry. The caller holds t.mu.
func (t *Transfers) settle(file *heldFile) {
	switch {
	case file.users > 0:
	case t.files[file.ID] == file:
		file.expiry.Reset(transferLife)
	default:
		file.expiry.Stop()
		go file.file.Close() // freeing a large file takes a while on an SD card
	}
}

func (f *heldFile) err() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failure
}

func (f *heldFile) progress() uploadProgress {
	f.mu.Lock()
	defer f.mu.Unlock()
	return uploadProgress{Received: f.received}
}

// ReadAt serves several requests at a time, because the board may not have noticed yet that an earlier one is dead.
func (f *heldFile) ReadAt(p []byte, offset int64) (n int, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, err = f.file.Seek(offset, io.SeekStart); err == nil {
		n, err = io.ReadFull(f.file, p)
	}
	if err != nil {
		f.failure = fmt.Errorf("the board cannot read the file that is being transferred: %w", err)
		return n, f.failure
	}
	return n, nil
}

// WriteAt skips the bytes that have already arrived, because a connection that the client has given up may still
// deliver some.
func (f *heldFile) WriteAt(p []byte, offset int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	end := offset + int64(len(p))
	switch {
	case f.failure != nil:
		return 0, f.failure
	case f.upload == nil || offset < 0 || offset > f.received || end > f.Size:
		return 0, fmt.Errorf("bytes %d to %d do not continue the upload", offset, end)
	case end <= f.received:
		return len(p), nil
	}
	if _, err := f.upload.Write(p[f.received-offset:]); err != nil {
		f.failure = fmt.Errorf("cannot store the upload: %w", err)
		return 0, f.failure
	}
	if end == f.Size && hex.EncodeToString(f.sum.Sum(nil)) != f.SHA256 {
		f.failure = problem.TransferFailed.Err("the uploaded file does not match its checksum")
		return 0, f.failure
	}
	f.received = end
	return len(p), nil
}
