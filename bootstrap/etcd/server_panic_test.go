package etcd

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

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

func TestStackOfAPanicInARequestedStop(t *testing.T) {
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
			const frame = "etcd.followNil server_panic_test.go:"
			if !strings.Contains(ch.Exit().Stack, frame) || !strings.Contains(l.String(), frame) {
				t.Errorf("it ended as %v with the stack\n%s\nand the log\n%s", ch.Exit(), ch.Exit().Stack, l)
			}
		})
	}
}
