package etcd

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestUtlLeavesItsInput runs every verb of the built-in etcdutl that reads a snapshot. The last one restores it: a
// changed one would be refused.
func TestUtlLeavesItsInput(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs[0])
	if _, err := c.c.Put(soon(t), "key", "value"); err != nil {
		t.Fatal(err)
	}
	path, s := saved(t, c)
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "restored")
	for _, args := range [][]string{{"hashkv", path, "-w", "json"}, {"snapshot", "status", path, "-w", "json"},
		{"snapshot", "restore", path, "--data-dir", dir}} {
		cmd := exec.Command(ownBinary(), append([]string{"as-etcdutl"}, args...)...)
		out, err := cmd.Output()
		after, rerr := os.ReadFile(path)
		if err != nil || rerr != nil || !bytes.Equal(before, after) {
			t.Fatalf("%s: %v, %v, changed its input: %t\n%s", args[0], err, rerr, !bytes.Equal(before, after), out)
		}
		var said struct {
			Hash     uint32
			Revision int64
		}
		if args[0] == "hashkv" && (json.Unmarshal(out, &said) != nil || said.Hash != s.Hash) {
			t.Errorf("hashkv says %s, the hash is %d", out, s.Hash)
		}
	}
	if _, err := os.Stat(DatabasePath(dir)); err != nil {
		t.Error(err)
	}
	if exec.Command(ownBinary(), "as-etcdutl", "hashkv", path+"-gone").Run() == nil {
		t.Error("the hash of a file that is not there")
	}
}
