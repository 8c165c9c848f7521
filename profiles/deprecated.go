package profiles

import "crypto/x509"

// Pool trusts the certificates of [Authority.Cert] and nothing else.
//
// Deprecated: Add [Authority.Cert] to a pool of your own.
func (a *Authority) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(a.Cert())
	return pool
}
