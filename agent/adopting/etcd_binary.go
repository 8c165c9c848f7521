package adopting

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"
)

// entryPoint ends the name of the function that starts a stock server. Go keeps the names of functions, each followed
// by a zero byte, also in a stripped program. Programs that embed etcd, and its clients, lack this one. Go's build
// information would not do: a build without modules may have none, and debug/buildinfo links five file formats.
// It is joined at run time, or the agent would find the name in its own file.
var entryPoint = fmt.Appendf(nil, "/etcdmain.%s\x00", "startEtcdOrProxyV2")

const (
	largestServer = 128 << 20 // several times the size of any etcd
	searchBlock   = 64 << 10
)

type fileVersion struct {
	device, inode uint64
	size, changed int64
}

// knownPrograms holds the answers of isEtcd by fileVersion, because a takeover asks again while writes pause.
var knownPrograms sync.Map

// isEtcd reports whether a file is etcd's server program. It only reads the file, which any user may have started.
func isEtcd(path string) (bool, error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.Size() > largestServer {
		return false, err
	}
	stat := info.Sys().(*syscall.Stat_t)
	version := fileVersion{uint64(stat.Dev), stat.Ino, info.Size(), info.ModTime().UnixNano()}
	if is, known := knownPrograms.Load(version); known {
		return is.(bool), nil
	}
	is, err := contains(file, entryPoint)
	if err == nil {
		knownPrograms.Store(version, is)
	}
	return is, err
}

func contains(file io.ReaderAt, text []byte) (bool, error) {
	block := make([]byte, searchBlock+len(text))
	for at := int64(0); ; at += searchBlock {
		switch n, err := file.ReadAt(block, at); {
		case bytes.Contains(block[:n], text):
			return true, nil
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil:
			return false, err
		}
	}
}
