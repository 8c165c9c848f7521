package etcd

import (
	"crypto/tls"
	"os"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.uber.org/zap"
)

func TestStartWaitsForTheCertificateOfANewKey(t *testing.T) {
	pair := func() transport.TLSInfo {
		info, err := transport.SelfCert(zap.NewNop(), t.TempDir(), []string{"127.0.0.1:0"}, 1)
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	old, next := pair(), pair()
	files := TLSFiles{Cert: old.CertFile, Key: next.KeyFile}
	renamed := make(chan error, 1)
	time.AfterFunc(200*time.Millisecond, func() { renamed <- os.Rename(next.CertFile, files.Cert) })
	awaitKeyPair(t.Context(), files)
	if _, err := tls.LoadX509KeyPair(files.Cert, files.Key); err != nil {
		t.Errorf("etcd would start with: %v", err)
	}
	if err := <-renamed; err != nil {
		t.Fatal(err)
	}
}
