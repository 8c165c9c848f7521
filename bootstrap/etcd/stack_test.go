package etcd

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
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

// startToPanic starts a server that follows a nil pointer while it stops. how says what becomes of the panic: etcd's
// scheduler recovers it and logs at level panic, its defragmentation at level fatal.
func startToPanic(how string) starter {
	return func(c *embed.Config) (*embed.Etcd, error) {
		e, err := embed.StartEtcd(c)
		if err != nil {
			return nil, err
		}
		e.Server.GoAttach(func() {
			<-e.Server.StoppingNotify()
			if how == "crash" {
				go followNil(nil)
				select {} // the stop must not end the process first
			}
			levels := map[string]func(string, ...zap.Field){"panic": e.GetLogger().Panic, "fatal": e.GetLogger().Fatal}
			defer func() { levels[how]("execute job failed", zap.Any("panic", recover())) }()
			followNil(nil)
		})
		return e, nil
	}
}

func followNil(p *int) { *p = 1 }

func TestStackOfAPanicInAnOrderedStop(t *testing.T) {
	for _, how := range []string{"crash", "panic", "fatal"} {
		t.Run(how, func(t *testing.T) {
			l := &logs{}
			ch, err := Spawn([]string{ownBinary(), "as-panicking-child", how}, members(t, 1, TLSFiles{})[0],
				zerolog.New(l).Level(zerolog.InfoLevel))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(ch.Kill)
			next(t, ch, EventStarted)
			next(t, ch, EventReady)
			if err := ch.Stop(soon(t)); err != nil {
				t.Fatal(err)
			}
			const frame = "etcd.followNil stack_test.go:"
			if !strings.Contains(ch.Exit().Stack, frame) || !strings.Contains(l.String(), frame) {
				t.Errorf("it ended as %v with the stack\n%s\nand the log\n%s", ch.Exit(), ch.Exit().Stack, l)
			}
		})
	}
}
