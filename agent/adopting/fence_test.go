package adopting

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// TestFence: from whatever state a power cut leaves, the fence can be raised and removed, and the data stays whole.
func TestFence(t *testing.T) {
	member := func(s Server) string { return filepath.Join(s.Data, memberName) }
	for name, cutOff := range map[string]func(Server) error{
		"before anything": func(Server) error { return nil },
		"prepared":        Server.prepareFence,
		"raised":          Server.raiseFence,
		"between two renames, where the file system cannot swap": func(s Server) error {
			return os.Rename(member(s), s.Kept())
		},
	} {
		for _, raise := range []bool{true, false} {
			s := Server{Data: t.TempDir()}
			err := errors.Join(os.MkdirAll(s.stock().Snap, 0o700), os.WriteFile(s.stock().Database(), []byte("keys"), 0o600),
				cutOff(s))
			if err != nil {
				t.Fatal(err)
			}
			if raise {
				err := s.raiseFence()
				if text, _ := os.ReadFile(member(s)); err != nil || string(text) != fenceText {
					t.Errorf("%s: the fence is %q, %v", name, text, err)
				}
				if keys, err := os.ReadFile(s.stock().Database()); string(keys) != "keys" {
					t.Errorf("%s: the kept database: %v", name, err)
				}
			}
			if err := errors.Join(s.removeFence(), s.removeFence()); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			keys, _ := os.ReadFile(filepath.Join(member(s), "snap", "db"))
			if left, _ := os.ReadDir(s.Data); string(keys) != "keys" || len(left) != 1 {
				t.Errorf("%s, raised %t: afterwards %q in %v", name, raise, keys, left)
			}
		}
	}
}
