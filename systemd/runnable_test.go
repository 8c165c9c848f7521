package systemd

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/internal/problem"
)

// folderInView makes a folder that a service would see, unlike those of t.TempDir.
func folderInView(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/opt", "muster-test-")
	if errors.Is(err, fs.ErrPermission) {
		boards.Refuse(t, "only root can put a program where a service sees it")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // its leftovers do no harm
	return dir
}

func TestRefusalsHaveCauses(t *testing.T) {
	for want, err := range map[*problem.Cause]error{
		problem.ProgramMisplaced: Runnable("/home/pi/agent"),
		problem.UnitMasked:       unitFile{name: "muster", load: "masked"}.refuse(),
		problem.UnitOfPackage:    unitFile{name: "muster", vendor: "/usr/lib/systemd/system/muster.service"}.refuse(),
		problem.UnitOfOthers:     unitFile{name: "muster", fragment: "/run/systemd/system/muster.service"}.refuse(),
		problem.UnitInTheWay:     unitFile{name: "muster", there: true}.refuse(),
	} {
		if r, ok := errors.AsType[*RefusedError](err); !ok || r.Cause != want.Code || r.Hint != want.Remedy("muster").String() {
			t.Errorf("got %#v, want the cause %s", err, want.Code)
		}
	}
}

// TestRunnableRefusesWhatAnyUserCanReplace: the service reads the fleet's secret.
func TestRunnableRefusesWhatAnyUserCanReplace(t *testing.T) {
	dir := folderInView(t)
	bin := filepath.Join(dir, "agent")
	if err := errors.Join(os.Chmod(dir, 0o755), os.WriteFile(bin, nil, 0o755), os.Chmod(bin, 0o755)); err != nil {
		t.Fatal(err)
	}
	if err := Runnable(bin); err != nil {
		t.Fatalf("a program in its place: %v", err)
	}
	for _, path := range []string{bin, dir} {
		if err := os.Chmod(path, 0o777); err != nil {
			t.Fatal(err)
		}
		refused := (*RefusedError)(nil)
		if err := Runnable(bin); !errors.As(err, &refused) || !strings.Contains(err.Error(), path+":") {
			t.Errorf("%s can be written by all: %v", path, err)
		}
		if err := os.Chmod(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}
