package snapshots

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap/etcd"
)

func TestTake_OutlastsARestart(t *testing.T) {
	var config etcd.Config
	from, c, _, kill := member(t, func(c *etcd.Config) { config = *c })
	b := &busyCluster{t: t, c: c}
	b.fill("k/", 320, 16, 100_000) // more than the connection buffers
	from.Rate = 16 << 20
	path, ended := filepath.Join(t.TempDir(), "file"), make(chan error, 1)
	go func() {
		_, err := Take(t.Context(), from, path)
		ended <- err
	}()
	for tick := time.Tick(time.Millisecond); len(ended) == 0; <-tick {
		if file, err := os.Stat(path); err == nil && file.Size() > 0 {
			break
		}
	}
	kill()
	again, err := etcd.Spawn(child(t), config, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { again.Kill(); <-again.Done() }()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
