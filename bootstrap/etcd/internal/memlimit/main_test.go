package memlimit

import (
	"os"
	"testing"

	"muster/bootstrap/etcd/internal/etcdtest"
)

func TestMain(m *testing.M) { os.Exit(etcdtest.RunWithoutLeaks(m)) }
