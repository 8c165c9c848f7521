package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"syscall"
	"time"

	"muster/bootstrap"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// errHangs means that a write has not returned. It may still reach the disk, like any write whose sync has failed.
var errHangs = errors.New("the disk is not responding")

const (
	// probeEvery is how often a disk that has refused a write is tried again.
	probeEvery = 3 * time.Second
	// probeBytes is more than an agent writes at its start, so that it is not restarted into the same failure.
	probeBytes = 256 << 10
	probeFile  = "probe"
	hangLook   = 250 * time.Millisecond
)

// writes keeps an agent from waiting for a disk that hangs, and remembers why the disk takes no writes.
type writes struct {
	stat    string // see deviceStat
	probing sync.Mutex

	mu       sync.Mutex
	failure  error // of the last write that the disk refused; nil once a probe has passed
	overdue  int   // writes that were given up and have not returned; no other begins meanwhile, so none overtakes
	probedAt time.Time
	etcd     wait // for which the etcd child reports a waiting thread

	// Of an agent that could not write at its start:
	barred   bool // it writes nothing, because it may lack the lock, and its record is not on the disk
	mended   bool
	readOnly bool // the file system itself was seen read-only
}

// OpenWatched is OpenUnchecked for the agent. A write to a disk that hangs returns an error after some seconds, and
// Health tells why writes fail. If the disk takes no writes, the directory is returned all the same, as after Bar.
func OpenWatched(path string) (*Dir, error) {
	d := &Dir{path: path, writes: &writes{stat: deviceStat(path)}}
	err := d.guarded(func() error {
		lock, err := openLock(path)
		if err == nil {
			err = lock.Close()
		}
		return err
	})
	if d.Bar(err) {
		return d, nil
	}
	locked, err := OpenUnchecked(path)
	if err != nil {
		return nil, err
	}
	locked.writes = &writes{stat: deviceStat(path)}
	return locked, nil
}

// Bar reports whether err says that the disk takes no writes. If so, all writes of this Dir fail from now on, and
// Health tells when a new agent could start.
func (d *Dir) Bar(err error) bool {
	w := d.writes
	if w == nil || !refused(err) {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.barred {
		w.barred, w.failure = true, err
	}
	return true
}

// Health is whether the state directory takes writes. The zero value means that no fault is known.
type Health struct {
	Fault bootstrap.Fault // FaultFull, FaultReadOnly or FaultIO
	Error string          // of the write that met Fault
	Hangs bool
	// Mended says that the fault which barred this Dir has gone. The other fields still show that fault.
	Mended bool
}

// Writable reports whether no fault is known.
func (h Health) Writable() bool { return h.Fault == bootstrap.FaultNone && !h.Hangs }

// Health never waits for the disk. While a fault is known it probes in the background; a sound disk is left alone.
// etcdWaits says that a thread of the etcd child waits for the disk.
func (d *Dir) Health(now time.Time, etcdWaits bool) Health {
	w := d.writes
	if w == nil {
		return Health{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	h := Health{Fault: faultOf(w.failure), Hangs: errors.Is(w.failure, errHangs), Mended: w.mended}
	if h.Fault != bootstrap.FaultNone {
		h.Error = w.failure.Error()
	}
	if !etcdWaits {
		w.etcd = wait{}
	} else if w.etcd.hangs(now, completed(w.stat)) {
		h.Hangs = true
	}
	if w.failure != nil && w.overdue == 0 && now.Sub(w.probedAt) >= probeEvery {
		w.probedAt = now
		go d.Probe()
	}
	return h
}

// Hangs probes the disk, and reports whether it hangs. That takes seconds if it does.
func (d *Dir) Hangs() bool {
	d.Probe()
	return d.Health(time.Now(), false).Hangs
}

// Probe tries a write, unless another probe is under way, and leaves the result for Health.
func (d *Dir) Probe() {
	w := d.writes
	if w == nil || !w.probing.TryLock() {
		return
	}
	defer w.probing.Unlock()
	err := w.run(func() error {
		if err := durable.MkdirAll(d.path, 0o700); err != nil {
			return err
		}
		// Spare a full card the attempt.
		if _, full := Full(d.path); full {
			return &fs.PathError{Op: "write", Path: d.path, Err: syscall.ENOSPC}
		}
		if err := wholefile.Write(d.Path(probeFile), make([]byte, probeBytes), 0o600); err != nil {
			return err
		}
		return os.Remove(d.Path(probeFile))
	})
	readOnly, known := false, false
	if errors.Is(err, syscall.EROFS) {
		readOnly, known = superblockReadOnly(d.path)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	// A service has its own copy of the mount, which stays read-only when the file system is remounted for writing.
	// Only the next start of the service sees that.
	remounted := w.readOnly && known && !readOnly
	w.readOnly = w.readOnly || readOnly
	switch {
	case w.barred && (!refused(err) || remounted):
		w.mended = true
	case !refused(err):
		w.failure = nil
	case faultOf(err) != faultOf(w.failure) || w.failure == nil:
		w.failure = err
	}
}

// WriteFile is wholefile.Write for a file in the state directory.
func (d *Dir) WriteFile(path string, data []byte, mode fs.FileMode) error {
	return d.guarded(func() error { return wholefile.Write(path, data, mode) })
}

// MakeDir makes a private directory in the state directory, unless it exists.
func (d *Dir) MakeDir(name string) error {
	if wholefile.Exists(d.Path(name)) {
		return nil
	}
	return d.guarded(func() error { return durable.MkdirAll(d.Path(name), 0o700) })
}

// guarded runs a write. The write may outlive the call, so it must share no memory with the caller.
func (d *Dir) guarded(write func() error) error {
	w := d.writes
	if w == nil {
		return write()
	}
	w.mu.Lock()
	barred, failure := w.barred, w.failure
	w.mu.Unlock()
	if barred {
		return failure
	}
	err := w.run(write)
	w.mu.Lock()
	defer w.mu.Unlock()
	if refused(err) && (w.failure == nil || faultOf(err) != faultOf(w.failure)) {
		w.failure = err
	}
	return err
}

// run waits for a write until it returns or the disk counts as hanging.
func (w *writes) run(write func() error) error {
	hangs := fmt.Errorf("cannot write to the state directory: %w", errHangs)
	w.mu.Lock()
	overdue := w.overdue
	w.mu.Unlock()
	if overdue > 0 {
		return hangs
	}
	done := make(chan error, 1)
	go func() { done <- write() }()
	tick := time.NewTicker(hangLook)
	defer tick.Stop()
	// Time is counted in looks, so that a process that was stopped does not blame the disk.
	for waited, at := (wait{}), time.Now(); ; at = at.Add(hangLook) {
		select {
		case err := <-done:
			return err
		case <-tick.C:
		}
		if waited.hangs(at, completed(w.stat)) {
			break
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.overdue++
	go func() {
		<-done
		w.mu.Lock()
		defer w.mu.Unlock()
		w.overdue--
	}()
	return hangs
}

// refused reports whether a write failed because of the disk, and not because of permissions or the like.
func refused(err error) bool { return errors.Is(err, errHangs) || faultOf(err) != bootstrap.FaultNone }

func faultOf(err error) bootstrap.Fault {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT), errors.Is(err, syscall.EFBIG):
		return bootstrap.FaultFull
	case errors.Is(err, syscall.EROFS):
		return bootstrap.FaultReadOnly
	case errors.Is(err, syscall.EIO):
		return bootstrap.FaultIO
	}
	return bootstrap.FaultNone
}
