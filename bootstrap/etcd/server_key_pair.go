package etcd

import (
	"context"
	"crypto/tls"
	"strings"
	"time"
)

// awaitKeyPair waits briefly while the key does not belong to the certificate. After a change of the fleet's secret the
// agent replaces one after the other, and etcd would end if it started in between. Any other fault is etcd's to report.
func awaitKeyPair(ctx context.Context, f TLSFiles) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for {
		// Package tls has no value for this error.
		if _, err := tls.LoadX509KeyPair(f.Cert, f.Key); err == nil || !strings.Contains(err.Error(), "does not match") {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(20 * time.Millisecond):
		}
	}
}
