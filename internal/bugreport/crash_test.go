package bugreport

import (
	"strings"
	"testing"
)

// crashReport has a panic whose message looks like a stack.
const crashReport = `panic: bad key "MARKED.go:1" with mst1-SECRETsecret at https://example.org/ping/SECRET
	goroutine 9 [MARKED]:
	MARKED.go:2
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

func TestStack(t *testing.T) {
	const want = "go.etcd.io/bbolt.(*Tx).Bucket tx.go:112\nbackend.(*batchTx).unsafePut batch_tx.go:149\n" +
		"created by grpc.(*Server).serveStreams.func2 server.go:1076"
	for _, output := range []string{crashReport, CrashForOwner(crashReport)} {
		var whole, byLine Stack
		whole.Add(output)
		for line := range strings.Lines(output) {
			byLine.Add(line)
		}
		if whole.String() != want || byLine.String() != want {
			t.Errorf("got\n%s\nand\n%s\nwant\n%s", &whole, &byLine, want)
		}
	}
}

func TestCrashKeepsNoSecretOrUserData(t *testing.T) {
	own, shared := CrashForOwner(crashReport), CrashOutput(crashReport)
	for _, text := range []string{own, shared} {
		if strings.Contains(text, "SECRET") || strings.Contains(text, "0x") || !strings.Contains(text, "main.go:3") {
			t.Errorf("got\n%s", text)
		}
	}
	if !strings.Contains(own, "bad key") || strings.Contains(shared, "MARKED") {
		t.Errorf("the owner gets\n%s\nand a report gets\n%s", own, shared)
	}
	const ofRuntime = "panic: runtime error: index out of range [3] with length 2\n"
	if got := CrashOutput(ofRuntime); got != ofRuntime {
		t.Errorf("got %q", got)
	}
}

func TestCrashIsBounded(t *testing.T) {
	deep := "goroutine 1 [running]:\n" + strings.Repeat("main.f()\n\tmain.go:3 +0x1\n", 5000)
	var stack Stack
	stack.Add(deep)
	for bound, text := range map[int]string{maxFrames: stack.String(), maxSharedCrash: CrashOutput(deep),
		MaxCrash: CrashForOwner(deep)} {
		if len(text) < bound-100 || len(text) > bound+100 {
			t.Errorf("%d bytes are kept, want about %d", len(text), bound)
		}
	}
}

func TestBeginsCrash(t *testing.T) {
	for line, want := range map[string]struct {
		signal string
		crash  bool
	}{
		"panic: SIGABRT: no":           {"", true},
		"fatal error: out of memory":   {"", true},
		"unexpected fault address 0x1": {"", true},
		"SIGABRT: abort":               {"SIGABRT", true},
		"exec: no such file":           {},
	} {
		if signal, crash := BeginsCrash(line); signal != want.signal || crash != want.crash {
			t.Errorf("%s: got %q, %t", line, signal, crash)
		}
	}
}
