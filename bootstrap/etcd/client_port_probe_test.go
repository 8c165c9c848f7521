package etcd

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"muster/internal/testport"
)

// TestKnock tells a port that is closed from one that accepts and never answers, as where large packets are lost.
func TestKnock(t *testing.T) {
	mute, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts for it
	if err != nil {
		t.Fatal(err)
	}
	defer mute.Close()
	closed := testport.Next()
	files := certificates(t)
	// On a busy machine the time may be up before the handshake begins.
	eventually(t, "a handshake without an answer counts as stalled", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		return errors.Is(Knock(ctx, "https://"+mute.Addr().String(), files), ErrStalled)
	})
	if err := Knock(soon(t), "http://"+mute.Addr().String(), TLSFiles{}); err != nil {
		t.Errorf("a connection without TLS: %v", err)
	}
	if err := Knock(soon(t), "https://"+closed.String(), files); err == nil || errors.Is(err, ErrStalled) {
		t.Errorf("a closed port: %v", err)
	}
}
