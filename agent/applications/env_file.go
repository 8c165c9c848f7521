package applications

import (
	"bytes"
	"crypto/tls"
	"os"
	"strings"

	"muster/internal/quote"
	"muster/internal/wholefile"
)

// The files of a certificate. Their names and that of the directory are a promise to applications.
const (
	caFile   = "ca.pem"
	certFile = "cert.pem"
	keyFile  = "key.pem"
	envFile  = "env"
)

// forReader is the mode of the files. Its group bits apply to the directory's group, or to the user that its ACL names.
const forReader = 0o640

// environment is what a client needs to know, as systemd (EnvironmentFile=) and a shell read it.
func environment(dir string, endpoints []string, name, password string) []byte {
	var b strings.Builder
	line := func(key, value string) {
		// CheckOut refuses such a directory before a certificate is issued, but a state directory is not checked.
		if quoted, err := quote.Env(value); err != nil {
			b.WriteString("# ETCDCTL_" + key + " is left out: " + err.Error() + "\n")
		} else {
			b.WriteString("ETCDCTL_" + key + "=" + quoted + "\n")
		}
	}
	line("ENDPOINTS", strings.Join(endpoints, ","))
	line("CACERT", dir+"/"+caFile)
	line("CERT", dir+"/"+certFile)
	line("KEY", dir+"/"+keyFile)
	if password != "" {
		line("USER", name)
		line("PASSWORD", password)
	}
	return []byte(b.String())
}

// parseEnvironment reads the values of an env file that do not depend on its directory.
func parseEnvironment(text []byte) (endpoints []string, name, password string) {
	for line := range strings.Lines(string(text)) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "ETCDCTL_ENDPOINTS":
			endpoints = strings.Split(quote.ParseEnv(value), ",")
		case "ETCDCTL_USER":
			name = quote.ParseEnv(value)
		case "ETCDCTL_PASSWORD":
			password = quote.ParseEnv(value)
		}
	}
	return endpoints, name, password
}

// writeChanged writes a file unless it is there and the same.
func writeChanged(path string, content []byte) error {
	if now, err := os.ReadFile(path); err == nil && bytes.Equal(now, content) {
		return nil
	}
	return wholefile.Write(path, content, forReader)
}

// serialOf is the serial number of a certificate whose key is there too, in hex.
func serialOf(cert, key string) (string, error) {
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		return "", err
	}
	return pair.Leaf.SerialNumber.Text(16), nil
}
