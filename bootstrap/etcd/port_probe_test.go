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
	knock := func(url string, files TLSFiles) error {
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		return Knock(ctx, url, files)
	}
	files := certificates(t)
	if err := knock("https://"+mute.Addr().String(), files); !errors.Is(err, ErrStalled) {
		t.Errorf("a handshake without an answer: %v", err)
	}
	if err := knock("http://"+mute.Addr().String(), TLSFiles{}); err != nil {
		t.Errorf("a connection without TLS: %v", err)
	}
	if err := knock("https://"+closed.String(), files); err == nil || errors.Is(err, ErrStalled) {
		t.Errorf("a closed port: %v", err)
	}
}
