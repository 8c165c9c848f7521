package admission

import (
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.uber.org/zap"
)

// replacingServer answers its nth request for the database with a function.
type replacingServer struct {
	asked  atomic.Int64
	answer func(n int64) backend.Backend
}

func (s *replacingServer) Backend() backend.Backend { return s.answer(s.asked.Add(1)) }

func fileWith(t *testing.T, value string) backend.Backend {
	file := backend.NewDefaultBackend(zap.NewNop(), filepath.Join(t.TempDir(), "db"))
	tx := file.BatchTx()
	tx.LockOutsideApply()
	tx.UnsafeCreateBucket(schema.Meta)
	tx.UnsafePut(schema.Meta, []byte("k"), []byte(value))
	tx.Unlock()
	file.ForceCommit()
	return file
}

func wantValue(t *testing.T, s Server, want string) {
	t.Helper()
	var got string
	err := View(s, func(tx backend.UnsafeReader) error {
		_, values := tx.UnsafeRange(schema.Meta, []byte("k"), nil, 0)
		got = string(values[0])
		return nil
	})
	if err != nil || got != want {
		t.Errorf("read %q, %v; want %q", got, err, want)
	}
}

func TestViewWhileADatabaseIsReceived(t *testing.T) {
	old, received := fileWith(t, "old"), fileWith(t, "received")
	defer received.Close()
	wantValue(t, &replacingServer{answer: func(n int64) backend.Backend {
		if n > 1 {
			return received
		}
		_ = old.Close()
		return old
	}}, "received")
}

// A defragmentation keeps the server from naming its database, and waits for all open transactions.
func TestViewLetsADefragmentationPass(t *testing.T) {
	file := fileWith(t, "kept")
	defer file.Close()
	defragment := sync.OnceValue(file.Defrag)
	wantValue(t, &replacingServer{answer: func(n int64) backend.Backend {
		if n > 1 {
			_ = defragment()
		}
		return file
	}}, "kept")
	if err := defragment(); err != nil {
		t.Error(err)
	}
}
