package etcdlog

import (
	"strings"
	"testing"
)

func TestStack(t *testing.T) {
	const report = `panic: bad key "a.go:1"
[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x9a1f]

goroutine 412 [running]:
go.etcd.io/bbolt.(*Tx).Bucket(...)
	go.etcd.io/bbolt@v1.4.3/tx.go:112
backend.(*batchTx).unsafePut(0xc0001, {0x1a2b, 0xc0002}, {0x6b6579, 0x3, 0x3})
	/src/backend/batch_tx.go:149 +0x5b fp=0xc1 sp=0xc2 pc=0x47
created by grpc.(*Server).serveStreams.func2 in goroutine 77
	grpc@v1/server.go:1076 +0x11d

goroutine 1 [select]:
main.main()
	main.go:3 +0x1
`
	const want = "go.etcd.io/bbolt.(*Tx).Bucket tx.go:112\nbackend.(*batchTx).unsafePut batch_tx.go:149\n" +
		"created by grpc.(*Server).serveStreams.func2 server.go:1076"
	var s stack
	for line := range strings.Lines(report) {
		s.read(line)
	}
	if s.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &s, want)
	}
	var deep stack
	for line := range strings.Lines("goroutine 1 [running]:\n" + strings.Repeat("main.f()\n\tmain.go:3 +0x1\n", 1000)) {
		deep.read(line)
	}
	if n := len(deep.String()); n < maxStack || n > maxStack+100 {
		t.Errorf("a deep stack has %d bytes", n)
	}
}
