package snapshots

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"muster/bootstrap/etcd"
)

func TestCompressAndReceive(t *testing.T) {
	plain := make([]byte, 1<<20)
	binary.NativeEndian.PutUint32(plain[boltMagicAt:], boltMagic)
	packed := func(content []byte) []byte {
		var b bytes.Buffer
		if err := compress(&b, bytes.NewReader(content), quickly); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	for name, c := range map[string]struct {
		file  []byte
		sound bool
	}{
		"plain":                   {plain, true},
		"compressed":              {packed(plain), true},
		"empty":                   {nil, false},
		"another file":            {plain[1:], false},
		"another compressed file": {packed(plain[1:]), false},
		"compressed and cut off":  {packed(plain)[:100], false},
	} {
		var sent bytes.Buffer
		err := Compress(&sent, bytes.NewReader(c.file))
		if !c.sound {
			if !errors.Is(err, etcd.ErrUnsound) {
				t.Errorf("%s: got %v", name, err)
			}
			continue
		}
		if err != nil || sent.Len() > len(plain)/10 {
			t.Fatalf("%s: compressed to %d bytes: %v", name, sent.Len(), err)
		}
		// A download's checksum fails only after its last byte.
		for _, failure := range []error{nil, errors.New("wrong checksum")} {
			path := filepath.Join(t.TempDir(), "lab.db")
			err := Receive(t.Context(), path, func(to io.Writer) error {
				_, err := to.Write(sent.Bytes())
				return errors.Join(err, failure)
			})
			got, missing := os.ReadFile(path)
			if !errors.Is(err, failure) || (missing != nil) != (failure != nil) || failure == nil && !bytes.Equal(got, plain) {
				t.Errorf("%s, %v: the file has %d bytes: %v", name, failure, len(got), err)
			}
		}
	}
}
